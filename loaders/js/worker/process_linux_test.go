package worker

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/js/worker/wire"
	"github.com/cocache/cocache/runtime/loader"
)

// pretend is a worker in hostile hands: it gets ready as it should and answers
// the first call with what it likes. With no answer it is never ready.
func pretend(answer func(*wire.Conn, *os.File) error) error {
	socket := os.NewFile(socketFD, "host")
	conn := wire.NewConn(socket)
	if _, err := conn.Receive(); err != nil {
		return err
	}
	if answer == nil {
		return stay()
	}
	if err := conn.Send(&wire.Ready{Data: 1 << 30}); err != nil {
		return err
	}
	if _, err := conn.Receive(); err != nil {
		return err
	}
	return answer(conn, socket)
}

// beFree is a worker on a system that does not confine it.
func beFree() error {
	conn := wire.NewConn(os.NewFile(socketFD, "host"))
	if _, err := conn.Receive(); err != nil {
		return err
	}
	if err := conn.Send(&wire.Ready{Data: 1 << 30, Unconfined: "no filter here"}); err != nil {
		return err
	}
	return stay()
}

// stay does not end by itself, nor is it a deadlock for the runtime.
func stay() error {
	time.Sleep(time.Hour)
	return nil
}

func say(b []byte) func(*wire.Conn, *os.File) error {
	return func(_ *wire.Conn, socket *os.File) error {
		if _, err := socket.Write(b); err != nil {
			return err
		}
		return stay()
	}
}

func send(messages ...wire.Message) func(*wire.Conn, *os.File) error {
	return func(conn *wire.Conn, _ *os.File) error {
		for _, m := range messages {
			if err := conn.Send(m); err != nil {
				return err
			}
		}
		return stay()
	}
}

// beClosing closes the socket and lives on.
func beClosing(_ *wire.Conn, socket *os.File) error {
	if err := socket.Close(); err != nil {
		return err
	}
	return stay()
}

// manyQuestions is how many beAsking asks without waiting for a reply.
const manyQuestions = 1000

func beAsking(conn *wire.Conn, _ *os.File) error {
	go func() {
		for id := range uint64(manyQuestions) {
			if err := conn.Send(&wire.Get{ID: id}); err != nil {
				panic(err)
			}
		}
	}()
	for range manyQuestions {
		if _, err := conn.Receive(); err != nil {
			return err
		}
	}
	return send(&wire.Result{Outcomes: make([]loader.Outcome, 1)})(conn, nil)
}

// counting is a host that counts.
type counting struct{ now, most, all atomic.Int64 }

func (*counting) Fetch(context.Context, capability.FetchRequest) (capability.FetchResponse, error) {
	return capability.FetchResponse{}, nil
}

func (h *counting) Get(context.Context, string, string) (capability.Read, bool, error) {
	h.all.Add(1)
	h.most.Store(max(h.most.Load(), h.now.Add(1)))
	defer h.now.Add(-1)
	time.Sleep(100 * time.Microsecond)
	return capability.Read{}, false, nil
}

func (h *counting) Log(_ context.Context, _ slog.Level, line string) {
	if line != loader.Clean(line) {
		panic("a line that is not clean: " + line)
	}
	h.all.Add(1)
}

func start(t *testing.T, role string) *Process {
	t.Helper()
	p, err := startLoaded(t.Context(), []string{"/proc/self/exe", role}, &Spec{
		Name: "a.js", Source: []byte(`function load(key) { for (; key === "spin";) {} return 1 }`),
		Script: guest.Script{Codec: "json", MaxOutput: 1 << 20}, MaxMemory: 64 << 20,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

func run(ctx context.Context, p *Process, h guest.Host) error {
	_, err := p.Run(ctx, h, guest.Call{Requests: []loader.Request{{Key: "k"}}})
	return err
}

func TestRun(t *testing.T) {
	p := start(t, "worker")
	for range 3 {
		if err := run(t.Context(), p, &counting{}); err != nil || p.Ended() {
			t.Fatalf("error = %v, ended: %v", err, p.Ended())
		}
	}
	if p.Unconfined != nil {
		t.Errorf("the worker is not confined: %v", p.Unconfined)
	}
}

func TestUnconfinedIsTold(t *testing.T) {
	if p := start(t, "free"); p.Unconfined == nil || p.Unconfined.Error() != "no filter here" {
		t.Errorf("unconfined: %v", p.Unconfined)
	}
}

// TestHostileWorker: whatever a worker does, the host answers with a tenant's
// failure and gets rid of the process.
func TestHostileWorker(t *testing.T) {
	for role, want := range map[string]string{
		"garbage": "malformed", "claims": "malformed", "lists": "malformed", "more": "malformed", "long": "malformed", "none": "malformed", "backward": "malformed",
		"closing": "ended", "talking": "last  words",
	} {
		t.Run(role, func(t *testing.T) {
			p := start(t, role)
			err := run(t.Context(), p, &counting{})
			var e *loader.Error
			if !errors.As(err, &e) || e.Kind != loader.Failed || !strings.Contains(e.Message, want) {
				t.Errorf("error = %v, want a failure with %q", err, want)
			}
			if !p.Ended() || !p.Crashed() {
				t.Errorf("ended: %v, crashed: %v", p.Ended(), p.Crashed())
			}
		})
	}
}

func TestDirtyWords(t *testing.T) {
	h := &counting{}
	if err := run(t.Context(), start(t, "dirty"), h); err == nil || h.all.Load() != 1 {
		t.Errorf("error = %v after %d lines", err, h.all.Load())
	}
}

func TestQuestionsAreBounded(t *testing.T) {
	h := &counting{}
	if err := run(t.Context(), start(t, "asking"), h); err != nil {
		t.Fatal(err)
	}
	if h.all.Load() != manyQuestions || h.most.Load() > maxQuestions {
		t.Errorf("%d questions, %d at once", h.all.Load(), h.most.Load())
	}
}

// TestDeaf: a worker that does not stop is killed, and not one for which the
// caller has gone.
func TestDeaf(t *testing.T) {
	p := start(t, "deaf")
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := run(ctx, p, &counting{}); !errors.Is(err, context.DeadlineExceeded) || !p.Ended() || p.Crashed() {
		t.Errorf("error = %v, ended: %v, crashed: %v", err, p.Ended(), p.Crashed())
	}
}

// TestEndsWithItsHost: a worker ends when the socket is closed, as it is when its
// host has died, even in the middle of a call.
func TestEndsWithItsHost(t *testing.T) {
	p := start(t, "worker")
	if err := p.conn.Send(&wire.Call{Call: guest.Call{Requests: []loader.Request{{Key: "spin"}}}}); err != nil {
		t.Fatal(err)
	}
	time.Sleep(10 * time.Millisecond) // it may have begun
	if err := p.socket.Close(); err != nil {
		t.Fatal(err)
	}
	select {
	case <-p.exited:
	case <-time.After(10 * time.Second):
		t.Error("it lives on")
	}
}

func TestNeverReady(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := startLoaded(ctx, []string{"/proc/self/exe", "silent"}, &Spec{}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("error = %v", err)
	}
	if _, err := startLoaded(t.Context(), []string{t.TempDir() + "/missing"}, &Spec{}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("error = %v", err)
	}
}

// startLoaded starts a process and has it compile the script.
func startLoaded(ctx context.Context, command []string, spec *Spec) (*Process, error) {
	return startAnd(command, func(p *Process) error { return p.Load(ctx, spec) })
}
