package bench

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host"
	"github.com/cocache/cocache/host/config"
)

const (
	startName = "start of namespaces with one Go module"
	tenants   = 100
)

// started is how a start went.
type started struct {
	Took time.Duration // from the start of the process until the service is open
	Peak int64         // the most memory that was resident until then, in bytes
}

// startService is the process that is measured: it opens a service, says what memory
// that took and ends.
func startService(file string, out io.Writer) error {
	h, err := openService(file)
	if err != nil {
		return err
	}
	peak, err := peakMemory()
	_, said := fmt.Fprintln(out, peak)
	return errors.Join(err, said, h.Close())
}

func openService(file string) (*host.Host, error) {
	cfg, err := config.Load(file, nil, os.LookupEnv)
	if err != nil {
		return nil, err
	}
	return host.Open(background, cfg, host.Options{Logger: quiet})
}

// peakMemory is the most that this process has had in memory, in bytes.
func peakMemory() (int64, error) {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kilobytes int64
	_, err = fmt.Sscanf(rest, "%d kB", &kilobytes)
	return kilobytes << 10, err
}

// tenantsConfig writes a configuration of n namespaces that all have the module.
func tenantsConfig(t testing.TB, module string, n int) (file string) {
	t.Helper()
	var text strings.Builder
	fmt.Fprintf(&text, "version: 1\nlisten: { http: { address: \"127.0.0.1:0\" } }\nnamespaces:\n")
	for i := range n {
		fmt.Fprintf(&text, "  tenant-%d: { type: cache, loader: { wasm: { file: %q } } }\n", i, module)
	}
	file = filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(file, []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// startOnce starts a process with a service.
func startOnce(t testing.TB, config, cache string) (s started) {
	t.Helper()
	command := self(t, "service", config)
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "XDG_CACHE_HOME="+cache, "CACHE_DIRECTORY="), os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, err = fmt.Fscanln(out, &s.Peak)
	s.Took = time.Since(began)
	if err := errors.Join(err, cmd.Wait()); err != nil {
		t.Fatalf("start a service: %v", err)
	}
	return s
}

// reportStart starts the service with a cold cache of compiled modules once, then
// with a warm one and more and more namespaces.
func reportStart(t *testing.T, w *bytes.Buffer) {
	module, cache := goGuest(t), t.TempDir()
	cold := startOnce(t, tenantsConfig(t, module, 1), cache)
	fmt.Fprintf(w, "## %s\n\n| namespaces | start time | peak memory | target | |\n|---|---|---|---|---|\n", startName)
	fmt.Fprintf(w, "| 1, nothing compiled yet | %s | %d MB | | |\n", duration(float64(cold.Took)), cold.Peak/1e6)
	for _, n := range []int{1, 10, tenants, 1000} {
		config := tenantsConfig(t, module, n)
		var starts []started
		for range *rounds {
			starts = append(starts, startOnce(t, config, cache))
		}
		want, verdict := "", ""
		if n == tenants {
			want, verdict = "≤ 1 s, ≤ 150 MB", verdictOf(medianTime(took(starts)) <= float64(time.Second) && mostMemory(starts) <= 150e6)
		}
		fmt.Fprintf(w, "| %d | %s | %d MB | %s | %s |\n", n, spread(took(starts)), mostMemory(starts)/1e6, want, verdict)
	}
	fmt.Fprintln(w)
}

func took(all []started) []sample {
	samples := make([]sample, len(all))
	for i, s := range all {
		samples[i].time = float64(s.Took)
	}
	return samples
}

func mostMemory(all []started) (most int64) {
	for _, s := range all {
		most = max(most, s.Peak)
	}
	return most
}

// BenchmarkStart is the same in this process, for profiles.
func BenchmarkStart(b *testing.B) {
	config := tenantsConfig(b, goGuest(b), tenants)
	b.Setenv("XDG_CACHE_HOME", b.TempDir())
	b.Setenv("CACHE_DIRECTORY", "")
	start := func() {
		h, err := openService(config)
		if err != nil {
			b.Fatal(err)
		}
		b.StopTimer()
		if err := h.Close(); err != nil {
			b.Fatal(err)
		}
		b.StartTimer()
	}
	start() // compiles
	b.ResetTimer()
	for range b.N {
		start()
	}
}
