package worker

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/js/worker/wire"
)

// beGrowing stops itself once for each script and call. It compiles every script, and never ends a call.
func beGrowing() error {
	conn := wire.NewConn(os.NewFile(socketFD, "host"))
	for {
		m, err := conn.Receive()
		if err != nil {
			return err
		}
		if _, ok := m.(*wire.Stop); !ok {
			stopAfter(func() { err = conn.Send(&wire.Grow{StoppedAt: time.Now().UnixNano()}) })
		}
		if script, ok := m.(*wire.Script); ok && err == nil {
			err = conn.Send(&wire.Ready{ScriptID: script.ScriptID, Data: 1 << 30})
		}
		if err != nil {
			return err
		}
	}
}

// startGrowing returns a worker that runs beGrowing, and a shared script that reports on stuck if it is blamed.
func startGrowing(t *testing.T) (p *Process, spec *Spec, stuck chan struct{}) {
	t.Helper()
	p, err := launch([]string{"/proc/self/exe", "growing"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	stuck = make(chan struct{}, 1)
	sharing := &Sharing{Footprint: 1, Charge: func(time.Duration) {}, Stuck: func() { stuck <- struct{}{} }}
	return p, &Spec{Name: "a.js", MaxMemory: 64 << 20, Sharing: sharing}, stuck
}

func resume(p *Process) {
	p.EndStop()
	p.Continue()
}

func TestAStopDoesNotCountTowardASharedCompilation(t *testing.T) {
	t.Parallel()
	p, spec, stuck := startGrowing(t)
	p.OnGrowth(func() { time.AfterFunc(sharedCompileTime+time.Second, func() { resume(p) }) })
	if _, err := p.Add(t.Context(), spec); err != nil || len(stuck) > 0 {
		t.Errorf("error = %v, blamed: %v", err, len(stuck) > 0)
	}
}

func TestAStopDoesNotCountTowardTheSharedGrace(t *testing.T) {
	t.Parallel()
	p, spec, stuck := startGrowing(t)
	p.OnGrowth(func() { resume(p) })
	script, err := p.Add(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	p.OnGrowth(leave)
	if _, err := script.Run(ctx, &counting{}, guest.Call{}); !errors.Is(err, context.Canceled) {
		t.Fatalf("error = %v", err)
	}
	select {
	case <-stuck:
		t.Fatal("the script is blamed while its worker is stopped")
	case <-time.After(3 * sharedGrace):
	}
	resume(p)
	select {
	case <-stuck:
	case <-time.After(time.Minute):
		t.Error("the script is not blamed, although its call continues in a running worker")
	}
}

func TestStopsAreCreditedOnceAndUpToALimit(t *testing.T) {
	p, _, _ := startGrowing(t)
	report := func(length time.Duration) {
		p.stopBegan.Store(time.Now().Add(-length).UnixNano())
		p.EndStop()
	}
	report(time.Hour)
	stops := p.StopCredit()
	if credit := stops.Take(); credit != 0 {
		t.Errorf("an earlier stop is credited with %v", credit)
	}
	report(time.Second)
	first := stops.Take()
	if again := stops.Take(); first < time.Second || again != 0 {
		t.Errorf("a stop of a second is credited with %v, and then with %v", first, again)
	}
	report(time.Hour)
	if total := first + stops.Take(); total != maxStopCredit {
		t.Errorf("the credit is %v, want %v", total, maxStopCredit)
	}
}

func TestOnlyTheRestOfAStopIsCredited(t *testing.T) {
	p, _, _ := startGrowing(t)
	p.stopBegan.Store(time.Now().Add(-time.Hour).UnixNano())
	began, stops := time.Now(), p.StopCredit()
	p.EndStop()
	if credit := stops.Take(); credit > time.Since(began) {
		t.Errorf("the credit is %v", credit)
	}
}

func TestAStopIsCreditedOnlyUntilItsWaitForMemory(t *testing.T) {
	p, _, _ := startGrowing(t)
	stops, began := p.StopCredit(), time.Now().Add(-5*time.Second)
	p.stopBegan.Store(began.UnixNano())
	p.EndStopAt(began.Add(time.Second))
	p.EndStop()
	if credit := stops.Take(); credit != time.Second {
		t.Errorf("the credit is %v, want 1s", credit)
	}
}

// Otherwise each of a tenant's endless loops would prolong the others.
func TestOnlyAWorkersOwnStopIsCredited(t *testing.T) {
	for signal, want := range map[unix.Signal]time.Duration{unix.SIGTSTP: stopPoll, unix.SIGSTOP: 0} {
		p, _, _ := startGrowing(t)
		if err := errors.Join(unix.Kill(p.PID(), signal), unix.Waitid(unix.P_PID, p.PID(), new(unix.Siginfo), unix.WSTOPPED|unix.WNOWAIT, nil)); err != nil {
			t.Fatal(err)
		}
		stops := p.StopCredit()
		if credit := stops.Take(); credit != want {
			t.Errorf("%v: the credit is %v, want %v", signal, credit, want)
		}
	}
}
