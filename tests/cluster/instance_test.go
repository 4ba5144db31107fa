package cluster

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/capture"
	"github.com/cocache/cocache/tests/redistest"
)

// soon is far above what a machine under load needs.
const soon = 30 * time.Second

const configuration = `
version: 1
listen: { http: { address: %q } }
redis: { mode: cluster, addresses: [%q], broadcast: %s, username: %s, password: secret, heartbeat: 1s }
defaults: { local: { degraded-max-age: 1s } }
namespaces:
  copies:
    type: cache
    loader:
      js: { file: ask.js, isolation: trusted }
      settings: { origin: %q }
      allow: { http: ["http://%[5]s"], networks: ["127.0.0.0/8"] }
  steps: { type: store }
  versions: { type: versioned-store }
  sets: { type: set-store }
`

// instance is a process of the binary.
type instance struct {
	addr string
	cmd  *exec.Cmd
	log  *capture.Buffer
}

func start(t testing.TB, redis, broadcast, user, origin string) *instance {
	t.Helper()
	i := &instance{addr: "127.0.0.1:" + strconv.Itoa(redistest.FreePort(t)), log: &capture.Buffer{}}
	dir := t.TempDir()
	script, err := os.ReadFile("testdata/ask.js")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "config.yaml")
	for name, text := range map[string]string{file: fmt.Sprintf(configuration, i.addr, redis, broadcast, user, origin), filepath.Join(dir, "ask.js"): string(script)} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	i.cmd = exec.Command(binary, file)
	i.cmd.Stdout, i.cmd.Stderr = i.log, i.log
	if err := i.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan error, 1)
	go func() { exited <- i.cmd.Wait() }()
	t.Cleanup(func() { i.end(t, exited) })
	return i
}

func (i *instance) end(t testing.TB, exited chan error) {
	i.cmd.Process.Signal(os.Interrupt) // fails only when it has exited
	select {
	case err := <-exited:
		if err != nil {
			t.Errorf("an instance ended with %v", err)
		}
	case <-time.After(soon):
		i.cmd.Process.Kill()
		<-exited
		t.Error("an instance did not end")
	}
	if t.Failed() {
		t.Logf("log:\n%.10000s", i.log)
	}
}

// ready is nil when the instance serves with all that it needs.
func (i *instance) ready(client *http.Client) error {
	resp, err := client.Get("http://" + i.addr + "/readyz")
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if said, err := io.ReadAll(resp.Body); !bytes.Contains(said, []byte(`"ready"`)) {
		return fmt.Errorf("%s, %v", said, err)
	}
	return nil
}

// stop keeps a process from running for a while.
func stop(t testing.TB, p interface{ Signal(testing.TB, os.Signal) }, long time.Duration) {
	p.Signal(t, syscall.SIGSTOP)
	time.Sleep(long)
	p.Signal(t, syscall.SIGCONT)
}

// Signal sends the process a signal.
func (i *instance) Signal(t testing.TB, signal os.Signal) {
	if err := i.cmd.Process.Signal(signal); err != nil {
		t.Fatal(err)
	}
}
