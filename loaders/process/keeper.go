package process

import (
	"context"
	"sync"
	"time"

	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/runtime/loader"
)

// keeper keeps one process of a program running: when it ends, the next one is
// started after a pause.
type keeper struct {
	spec    *Spec
	loadAll bool // the first process takes batches, or may do so once it runs
	// pause takes how long a process lived, and is asked after each end.
	pause   func(lived time.Duration) time.Duration
	life    context.Context
	end     context.CancelFunc
	stopped chan struct{} // closed when there is no process any more
	tally   tally.Tally
	scale   child.Scale

	mu  sync.Mutex
	now state // guarded by mu
}

// state is what a call finds: a process, or why there is none.
type state struct {
	process *process
	err     error         // that ended the last process
	next    time.Time     // when another one is started
	over    chan struct{} // closed when there is a newer state
}

// keep starts the first process; ctx bounds that alone. With spec.Late, a process
// that is slow to become ready continues to start after keep has returned.
func keep(ctx context.Context, spec *Spec, pause func(time.Duration) time.Duration) (*keeper, error) {
	k := &keeper{spec: spec, loadAll: true, pause: pause, stopped: make(chan struct{}), now: state{over: make(chan struct{})}}
	k.life, k.end = context.WithCancel(context.Background())
	spawned, first, accepted := make(chan struct{}), make(chan state, 1), make(chan struct{})
	go func() {
		defer close(k.stopped)
		p, err := start(k.life, spec, func() { close(spawned) })
		k.set(state{process: p, err: err})
		first <- state{process: p, err: err}
		<-accepted
		k.run(p, err)
	}()
	if err := k.awaitFirst(ctx, spawned, first); err != nil {
		k.end() // before run, which would otherwise log a restart
		close(accepted)
		<-k.stopped
		return nil, err
	}
	close(accepted)
	return k, nil
}

// awaitFirst waits for the result of the first start and returns the error that
// Open must report. The grace period begins once the process exists, so a missing
// file or a wrong checksum is always reported.
func (k *keeper) awaitFirst(ctx context.Context, spawned <-chan struct{}, first <-chan state) error {
	var graceOver <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-spawned:
			if spawned = nil; k.spec.Late != nil {
				graceOver = time.After(k.spec.startGrace)
			}
		case <-graceOver:
			k.spec.Capabilities.Log.Info("the plug-in is not ready yet; it continues to start in the background")
			return nil
		case s := <-first:
			switch {
			case s.err == nil:
				k.loadAll = s.process.loadAll
			case k.spec.Late != nil && tally.Crashed(s.err):
				k.spec.Late(s.err)
			default:
				return s.err
			}
			return nil
		}
	}
}

// run restarts the process until the keeper is closed. err is why there is no first process.
func (k *keeper) run(p *process, err error) {
	if p == nil {
		p = k.restart(err, 0)
	}
	for p != nil {
		err := p.wait()
		p = k.restart(err, time.Since(p.began))
	}
}

// restart tries until a process runs; nil says that the keeper is closed.
func (k *keeper) restart(err error, lived time.Duration) *process {
	for k.rest(err, k.pause(lived)) {
		began := time.Now()
		p, failed := start(k.life, k.spec, func() {})
		if failed == nil {
			k.set(state{process: p})
			return p
		}
		err, lived = failed, time.Since(began)
	}
	return nil
}

// rest waits out a pause; false says that the keeper is closed.
func (k *keeper) rest(err error, pause time.Duration) bool {
	if k.life.Err() != nil {
		return false
	}
	k.tally.Lost(tally.Crashed(err))
	k.spec.Capabilities.Log.Warn("restarting the plug-in process", "after", pause, "error", err)
	k.set(state{err: err, next: time.Now().Add(pause)})
	select {
	case <-k.life.Done():
		return false
	case <-time.After(pause):
		return true
	}
}

func (k *keeper) set(s state) {
	s.over = make(chan struct{})
	k.mu.Lock()
	defer k.mu.Unlock()
	close(k.now.over)
	k.now = s
}

func (k *keeper) state() state {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.now
}

// running is the process to call. Where there is none, a call waits for the next
// one as long as its time allows, because the first pauses are shorter than most
// calls; when it cannot succeed it fails at once, and says when to come back.
func (k *keeper) running(ctx context.Context) (*process, error) {
	deadline, _ := ctx.Deadline()
	for {
		s := k.state()
		if s.process != nil && s.process.runner.life.Err() == nil {
			return s.process, nil
		}
		if s.next.After(deadline) {
			return nil, s.away()
		}
		select {
		case <-s.over:
		case <-ctx.Done():
			return nil, s.away()
		}
	}
}

func (s state) away() error {
	message := "the plug-in process is starting"
	if s.err != nil {
		message = loader.Clean(message + " again: " + s.err.Error())
	}
	return &loader.Error{Kind: loader.Retry, Message: message, After: max(time.Until(s.next), 0)}
}

// holds is what the kernel says of the process; those that it started are not in it.
func (k *keeper) holds() (instances int, memory int64) {
	p := k.state().process
	if p == nil || p.ended() {
		return 0, 0
	}
	return 1, k.scale.Weigh([]int{p.runner.cmd.Process.Pid})
}

// close ends the process and waits until it is gone.
func (k *keeper) close() {
	k.end()
	<-k.stopped
}
