package process

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/prereq"
)

func friendly() Spec {
	return Spec{Name: "plugin-go", Path: filepath.Join(programs, "plugin-go"), AutoMTLS: true, Timeout: 10 * time.Second}
}

func TestWhatAProcessSees(t *testing.T) {
	t.Setenv("SECRET_OF_THE_HOST", "1")
	s := friendly()
	const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	s.Trace = func(context.Context) (string, string) { return parent, "a=1" }
	s.Capabilities = capability.Set{Namespace: "ns", Secrets: map[string]string{"key": "s3cret"}}
	l := mustOpen(t, s)
	if got := mustLoad(t, l, "secret/key"); got != "s3cret" {
		t.Errorf("secret = %q", got)
	}
	if got := mustLoad(t, l, "trace"); got != parent+" a=1" {
		t.Errorf("traceparent and tracestate = %q", got)
	}
	env := mustLoad(t, l, "env")
	if strings.Contains(env, "SECRET_OF_THE_HOST") || strings.Contains(env, "PATH=") || !strings.Contains(env, "COCACHE_LOADER=") {
		t.Errorf("environment: %s", env)
	}
}

func TestPanic(t *testing.T) {
	l := mustOpen(t, friendly())
	mustFail(t, l, "panic", loader.Failed, "panic: out of luck")
	mustLoad(t, l, "echo/k")
}

func TestLargeBatch(t *testing.T) {
	s := friendly()
	s.MaxOutput = 100 << 10
	l := mustOpen(t, s).(loader.BatchLoader)
	// Each value may be, all together may not; and the keys are two requests.
	reqs := make([]loader.Request, 12)
	for i := range reqs {
		reqs[i].Key = fmt.Sprintf("size/%d", 90<<10+i)
	}
	reqs[5].Key = fmt.Sprintf("size/%d", 200<<10)
	for range 11 {
		reqs = append(reqs, loader.Request{Key: "echo/" + strings.Repeat("k", 99<<10)})
	}
	out, err := l.LoadAll(t.Context(), reqs)
	if err != nil || len(out) != len(reqs) {
		t.Fatalf("%d outcomes, %v", len(out), err)
	}
	for i, o := range out {
		var failed *loader.Error
		switch {
		case i == 5:
			if !errors.As(o.Err, &failed) || failed.Limit != loader.LimitOutput || failed.Value != "100KiB" {
				t.Errorf("outcome 5: %v, want the limit of the output", o.Err)
			}
		case o.Err != nil:
			t.Errorf("outcome %d: %v", i, o.Err)
		case i < 12 && len(o.Result.Value) != 90<<10+i:
			t.Errorf("outcome %d has %d bytes", i, len(o.Result.Value))
		}
	}
}

func TestBatchRequest(t *testing.T) {
	key := strings.Repeat("k", maxRequest/4)
	for _, c := range []struct{ keys, want int }{{1, 1}, {3, 3}, {4, 3}, {9, 3}} {
		reqs := make([]loader.Request, c.keys)
		for i := range reqs {
			reqs[i].Key = key
		}
		if r, n := batchRequest(reqs); n != c.want || len(r.Loads) != n {
			t.Errorf("%d keys: %d fit, want %d", c.keys, n, c.want)
		}
	}
	if _, n := batchRequest([]loader.Request{{Key: strings.Repeat(key, 5)}, {Key: "k"}}); n != 1 {
		t.Errorf("a key over the limit goes with %d", n)
	}
}

func TestChangedFile(t *testing.T) {
	program, err := os.ReadFile(filepath.Join(programs, "hostile"))
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(program)
	s := hostile("none")
	s.Path = filepath.Join(t.TempDir(), "program")
	s.SHA256 = hex.EncodeToString(sum[:])
	if err := os.WriteFile(s.Path, program, 0o700); err != nil {
		t.Fatal(err)
	}
	s.Timeout = 2 * time.Second // a load waits this long for a restart
	l := mustOpen(t, s)
	replace(t, s.Path, append(program, 0))
	mustLoad(t, l, "third")
	mustLoad(t, l, "third")
	mustFail(t, l, "third", loader.Failed, "exit status 3")
	eventually(func() bool { return l.Figures().Restarts > 1 }) // the first restart has failed
	mustFail(t, l, "k", loader.Retry, "does not match loader.process.sha256")
	replace(t, s.Path, program)
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		if _, err := l.Load(t.Context(), loader.Request{Key: "k"}); err == nil {
			break
		} else if time.Since(began) > 20*time.Second {
			t.Fatalf("the right file is back, but: %v", err)
		}
	}
}

// A program that fails at first may be started again, though whether it takes batches is not
// known then.
func TestLateProgram(t *testing.T) {
	s, database := hostile("early"), filepath.Join(t.TempDir(), "database")
	s.Args = append(s.Args, database)
	s.startGrace = time.Minute
	var late error
	s.Late = func(err error) { late = err }
	l := mustOpen(t, s).(loader.BatchLoader)
	if late == nil || !strings.Contains(late.Error(), "no database yet") {
		t.Errorf("it is late because of %v", late)
	}
	if err := os.WriteFile(database, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		out, err := l.LoadAll(t.Context(), []loader.Request{{Key: "a"}, {Key: "b"}})
		if err == nil && string(out[0].Result.Value) == "a" && string(out[1].Result.Value) == "b" {
			break
		} else if time.Since(began) > 20*time.Second {
			t.Fatalf("it can run, but: %v, %v", out, err)
		}
	}
	if _, err := l.LoadAll(t.Context(), []loader.Request{{Key: "a", MaxWait: time.Second}}); !errors.Is(err, loader.ErrNotStarted) {
		t.Errorf("a batch that the caller can split: %v", err)
	}

	late = nil
	for want, broken := range map[string]func(*Spec){
		"no such file":                         func(s *Spec) { s.Path += ".gone" },
		"does not match loader.process.sha256": func(s *Spec) { s.SHA256 = strings.Repeat("00", sha256.Size) },
		"permission denied":                    func(s *Spec) { s.Path = database },
	} {
		never := s
		broken(&never)
		if _, err := Open(t.Context(), never); err == nil || !strings.Contains(err.Error(), want) || late != nil {
			t.Errorf("%s: %v, and late: %v", want, err, late)
		}
	}
}

// replace puts another file in the place of one that runs.
func replace(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path+".new", content, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
}

func TestPause(t *testing.T) {
	s := hostile("none")
	s.Timeout = 5 * time.Second
	pauses := make(chan time.Duration, 2)
	pauses <- 200 * time.Millisecond
	pauses <- time.Hour
	l, err := open(t.Context(), s, func(time.Duration) time.Duration { return <-pauses })
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	crash(t, l)
	mustLoad(t, l, "k") // waits: its time allows
	crash(t, l)
	began := time.Now()
	failed := mustFail(t, l, "k", loader.Retry, "exit status 3")
	if time.Since(began) > 4*time.Second || failed.After < 50*time.Minute || failed.After > time.Hour {
		t.Errorf("after %v: retry after %v", time.Since(began), failed.After)
	}
}

func TestCrashFailsCallsInFlight(t *testing.T) {
	l := mustOpen(t, friendly())
	var wg sync.WaitGroup
	began := time.Now()
	for range 3 {
		wg.Go(func() {
			_, err := l.Load(t.Context(), loader.Request{Key: "sleep/600000"})
			var failed *loader.Error
			if !errors.As(err, &failed) || failed.Kind != loader.Failed || !strings.Contains(err.Error(), "panic: out of all luck") {
				t.Errorf("error = %v, want the end of the process", err)
			}
		})
	}
	underWay(t, l, 3)
	mustFail(t, l, "crash", loader.Failed, "exit status 2; output: panic: out of all luck")
	wg.Wait()
	if took := time.Since(began); took > 5*time.Second {
		t.Errorf("the calls ended after %v", took)
	}
}

// underWay waits until so many calls run.
func underWay(t *testing.T, l Loader, calls int) {
	t.Helper()
	for began := time.Now(); len(l.(*batch).slots) < calls; time.Sleep(time.Millisecond) {
		if time.Since(began) > 10*time.Second {
			t.Fatalf("no %d calls run", calls)
		}
	}
}

func TestClose(t *testing.T) {
	s, calling := friendly(), make(chan struct{})
	s.Trace = func(context.Context) (string, string) { // runs just before the call is sent
		close(calling)
		return "", ""
	}
	l, err := Open(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		if r, err := l.Load(t.Context(), loader.Request{Key: "sleep/500"}); err != nil || string(r.Value) != "slept" {
			t.Errorf("a call under way: %q, %v", r.Value, err)
		}
	})
	<-calling
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	wg.Wait()
	if _, err := l.Load(t.Context(), loader.Request{Key: "echo/k"}); !errors.Is(err, errClosed) {
		t.Errorf("error = %v, want errClosed", err)
	}
	if n := running(t, friendly().Path); n > 0 {
		t.Errorf("%d processes are left", n)
	}
}

func TestOpenRefuses(t *testing.T) {
	sockets(t)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	plain := filepath.Join(t.TempDir(), "plain")
	if err := os.WriteFile(plain, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		ctx  context.Context
		spec Spec
		want error
	}{
		"cancelled":      {cancelled, friendly(), context.Canceled},
		"missing":        {t.Context(), Spec{Path: plain + ".missing"}, fs.ErrNotExist},
		"not executable": {t.Context(), Spec{Path: plain}, fs.ErrPermission},
		"to check":       {t.Context(), Spec{Path: plain + ".missing", SHA256: "00"}, fs.ErrNotExist},
	} {
		if _, err := Open(c.ctx, c.spec); !errors.Is(err, c.want) {
			t.Errorf("%s: error = %v, want %v", name, err, c.want)
		}
	}
	for _, s := range []Spec{{Timeout: -1}, {MaxMemory: -1}, {MaxOutput: 1 << 40}, {SHA256: "x"}} {
		if _, err := Open(t.Context(), s); err == nil {
			t.Errorf("%+v: no error", s)
		}
	}
}

// A handler that never returns costs its program.
func TestStuckHandler(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the program's patience to end")
	}
	s := friendly()
	s.Timeout = 100 * time.Millisecond
	l := mustOpen(t, s)
	ended := l.(*batch).keeper.state().process.runner.ended
	// A call that times out before the plug-in has read it starts no handler.
	for range 4 {
		_ = mustFail(t, l, "spin", loader.TimedOut, "")
		select {
		case <-ended:
			return
		case <-time.After(15 * time.Second):
		}
	}
	t.Fatal("the program spins for ever")
}

// A program needs neither Go nor a library of ours.
func TestOtherLanguage(t *testing.T) {
	node := prereq.Node(t)
	script, err := os.ReadFile("testdata/plugin-node/loader.js")
	if err != nil {
		t.Fatal(err)
	}
	s := Spec{Name: "loader.js", Path: filepath.Join(t.TempDir(), "loader.js"), Timeout: 10 * time.Second}
	// The process has no PATH in which env would look for node.
	script = bytes.Replace(script, []byte("/usr/bin/env node"), []byte(node), 1)
	if err := os.WriteFile(s.Path, script, 0o700); err != nil {
		t.Fatal(err)
	}
	l := mustOpen(t, s)
	if got := mustLoad(t, l, "hello"); got != "HELLO" {
		t.Errorf("value = %q", got)
	}
	if _, ok := l.(loader.BatchLoader); ok {
		t.Error("the loader has a batch that the program does not have")
	}
	s.AutoMTLS = true
	if _, err := Open(t.Context(), s); err == nil || !strings.Contains(err.Error(), "auto-mtls: false") {
		t.Errorf("with auto-mtls: error = %v, want one that says how to mend it", err)
	}
}
