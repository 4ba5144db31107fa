// Package worker runs scripts in a process that can be killed, and that can
// do nothing but compute and ask its host.
//
// Serve is the worker's end: it gives up files, network and other processes
// before it reads a script. Process is the host's end: it holds one script or
// many, runs many calls at once, answers what they ask for, and ends the process
// when a call does not stop, when memory runs out, or when the worker breaks the
// protocol. How many workers there are and which scripts they hold is up to
// their owner.
package worker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/net/rawsocket"
	"github.com/cocache/cocache/internal/recovery"
	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/js/worker/wire"
	"github.com/cocache/cocache/loaders/sched"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// startTime bounds the start of a process and the compiling of its script.
	startTime = 30 * time.Second
	// endTime is what a process may take to end, and its standard error to
	// close, once it was killed.
	endTime = time.Second
	// margin is what a process may need for itself as it grows.
	margin = 16 << 20
	// maxQueued is how many messages may wait to be written to a worker.
	maxQueued = 64
)

// checkLimit is replaced by the test of a kernel that ignores memory limits.
var checkLimit = child.CheckLimit

// Spec is what a process runs.
type Spec struct {
	// Name and Source are those of guest.Compile.
	Name   string
	Source []byte
	// Script is what goes with it; its Program is not used. If Pooled is set, the
	// worker keeps a pooled state of its own.
	Script guest.Script
	// MaxMemory is what the script may use beyond what the process needs.
	MaxMemory int64
	// Sharing is nil if the process serves only this script. Otherwise all its scripts must
	// have a Sharing, and the same MaxMemory.
	Sharing *Sharing
}

// Process is a worker. It is safe for concurrent use, except for Load.
type Process struct {
	cmd    *exec.Cmd
	socket net.Conn
	conn   *wire.Conn
	stderr *lastWords
	outbox chan wire.Message
	script *Script // that of Load
	reaped sync.Once
	wg     sync.WaitGroup

	backlog     *backlog
	largeValues chan *wire.Reply // see reply

	exited    chan struct{}   // closed once the process has been waited for
	failed    chan struct{}   // closed once exit is set
	exit      SharedExitError // why the connection ended
	limited   sync.Once       // sets the memory limit and Unconfined
	ended     atomic.Bool     // it takes no more calls
	killed    atomic.Bool     // by us
	overLimit atomic.Bool     // killed for its resident memory
	exhausted atomic.Bool     // it ran out of memory
	crashed   atomic.Bool
	grown     atomic.Bool
	stopBegan atomic.Int64 // wire.Grow.StoppedAt until EndStop, otherwise 0
	stopTime  atomic.Int64 // of the stops that have ended, in nanoseconds

	callTable

	// Unconfined says why the kernel does not hold the process back; nil when
	// it does.
	Unconfined error
}

// callTable holds the scripts and calls that a worker is running.
type callTable struct {
	mu         sync.Mutex // guards the following fields
	maxMemory  int64
	shared     bool
	footprint  int64 // of the scripts
	dataLimit  int64 // the highest RLIMIT_DATA so far, for a shared worker
	nextScript uint64
	loading    map[uint64]chan *wire.Ready // by script
	calls      map[uint64]*call
	stopping   map[uint64]*stoppingCall
	nextID     uint64
	stuck      int         // calls and compilations that did not stop
	limits     wire.Limits // sufficient for the largest call so far
	askForRoom func()      // see OnGrowth
}

// StartSpare starts a process without a script and warms it up, so that Load is fast.
// command is the program and its arguments; it calls Serve.
func StartSpare(ctx context.Context, command []string) (*Process, error) {
	return startAnd(command, func(p *Process) error {
		_, err := p.prepare(ctx, 0, &wire.Warm{}, "start worker", startTime)
		return err
	})
}

// startAnd launches a process and initializes it. It tries once more if a signal for the whole
// service ended the process before it could ignore that signal.
func startAnd(command []string, initialize func(*Process) error) (*Process, error) {
	for retried := false; ; retried = true {
		p, err := launch(command)
		if err != nil {
			return nil, fmt.Errorf("start worker: %w", child.StartError(err))
		}
		if err = initialize(p); err == nil {
			return p, nil
		}
		if p.Close(); retried || !child.Terminated(p.cmd.ProcessState) {
			return nil, err
		}
	}
}

func launch(command []string) (*Process, error) {
	ours, theirs, err := socketPair()
	if err != nil {
		return nil, err
	}
	defer theirs.Close()
	p := &Process{
		cmd: exec.Command(command[0], command[1:]...), socket: ours, conn: wire.NewConn(rawsocket.Direct(ours)), stderr: &lastWords{},
		outbox: make(chan wire.Message, maxQueued), backlog: new(backlog), largeValues: make(chan *wire.Reply),
		callTable: callTable{loading: map[uint64]chan *wire.Ready{}, calls: map[uint64]*call{}, stopping: map[uint64]*stoppingCall{}},
		exited:    make(chan struct{}), failed: make(chan struct{}),
	}
	p.cmd.ExtraFiles = append(p.cmd.ExtraFiles, theirs)
	p.cmd.Stderr, p.cmd.WaitDelay = p.stderr, endTime
	// The runtime creates threads and caches for each processor before Serve can limit them.
	p.cmd.Env = []string{"GOMAXPROCS=1", "GODEBUG=disablethp=1,memprofilerate=0"}
	child.Confine(p.cmd)
	if err := p.cmd.Start(); err != nil {
		return nil, errors.Join(err, ours.Close())
	}
	p.wg.Go(p.write)
	p.wg.Go(func() { p.fail(recovery.Run(nil, "message of a worker", p.receive)) })
	return p, nil
}

// reap collects the exit status. Waiting occupies a thread of the host, so it begins only when
// the process is about to end.
func (p *Process) reap() {
	p.reaped.Do(func() {
		p.wg.Go(func() {
			_ = p.cmd.Wait() // how it ended is in cmd.ProcessState
			close(p.exited)
		})
	})
}

// prepare sends a message and waits for the Ready that answers it.
func (p *Process) prepare(ctx context.Context, id uint64, m wire.Message, action string, timeout time.Duration) (*wire.Ready, error) {
	answer := make(chan *wire.Ready, 1)
	p.mu.Lock()
	p.loading[id] = answer
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.loading, id)
		p.killIfDrained()
	}()
	late := &loader.Error{Kind: loader.TimedOut, Message: fmt.Sprintf("%s: timed out after %v", action, timeout)}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer p.watchdog(timeout, func() { cancel(late) }).Stop()
	p.send(ctx, m)
	select {
	case ready := <-answer:
		return ready, ready.Err
	case <-p.failed:
		return nil, p.exitError()
	case <-ctx.Done():
		p.drain()
		return nil, context.Cause(ctx)
	}
}

// limit allows the process to grow by room. It returns an error if the kernel does not enforce that.
func (p *Process) limit(data, room int64) error {
	err := checkLimit()
	if err == nil {
		err = child.Limit(p.cmd, data+room)
	}
	if err == nil {
		return nil
	}
	if resident, _, _ := child.Memory(p.PID()); resident > 0 { // 0: it cannot be measured either
		p.wg.Go(func() {
			if child.WatchMemory(p.PID(), resident+room, p.exited) {
				p.overLimit.Store(true)
				p.kill()
			}
		})
	}
	return err
}

// send queues a message, unless ctx or the worker ends first. It returns false if ctx did.
func (p *Process) send(ctx context.Context, m wire.Message) bool {
	select {
	case p.outbox <- m:
		return true
	default: // only a wait is worth what ctx.Done costs
	}
	select {
	case p.outbox <- m:
	case <-ctx.Done():
		return false
	case <-p.failed:
	}
	return true
}

// write sends the queued messages, so that no call blocks on a worker that does not read.
func (p *Process) write() {
	for {
		select {
		case m := <-p.outbox:
			if p.isBusy() { // Go runs this goroutine right after the sender, so each message would have its own write
				runtime.Gosched()
			}
			_ = p.conn.SendBatch(m, p.outbox) // receive notices a closed connection
		case r := <-p.largeValues:
			size := 2 * int64(len(r.Read.Value)) // with its encoded copy
			p.backlog.bytes.Add(size)
			_ = p.conn.Send(r)
			p.backlog.bytes.Add(-size)
		case <-p.failed:
			return
		}
	}
}

// isBusy reports whether other calls are likely to have a message soon.
func (p *Process) isBusy() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.calls) > 2
}

// kill ends the process without waiting for its end.
func (p *Process) kill() {
	p.killed.Store(true)
	p.ended.Store(true)
	select {
	case <-p.exited: // its number may be another's by now
	default:
		child.Kill(p.cmd)
	}
	p.reap()
}

// drain is called for work that does not stop. The worker takes no new calls, and is killed when
// its other calls have ended.
func (p *Process) drain() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stuck++
	p.ended.Store(true)
	p.killIfDrained()
}

// killIfDrained requires mu.
func (p *Process) killIfDrained() {
	if p.stuck > 0 && len(p.calls) == 0 && len(p.loading) == 0 {
		p.kill()
	}
}

// exitError is the error of work that the worker's exit cut off.
func (p *Process) exitError() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shared || p.exit.Calls > 1 {
		return &p.exit
	}
	return p.exit.Cause
}

// Ended is true once the process cannot take a call any more.
func (p *Process) Ended() bool { return p.ended.Load() }

// Watch charges the worker's CPU time to an account until the worker exits.
func (p *Process) Watch(account *sched.Account) *sched.Process {
	watched := account.Watch(p.cmd.Process)
	p.wg.Go(func() {
		<-p.exited
		watched.Close(p.cmd.ProcessState)
	})
	return watched
}

// PID is the process's.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Failed is true for a process that has crashed or run out of memory.
func (p *Process) Failed() bool { return p.Crashed() || p.exhausted.Load() }

// Crashed is true for a process that ended for no limit's sake.
func (p *Process) Crashed() bool { return p.crashed.Load() }

// Grown reports whether finished calls have enlarged the heap so much that another may not get all
// of MaxMemory. Their memory is free, but stays mapped, and a larger object cannot reuse it.
func (p *Process) Grown() bool { return p.grown.Load() }

// Close ends the process and waits until it is gone.
func (p *Process) Close() {
	p.kill()
	<-p.exited
	_ = p.socket.Close() // there is nobody left to lose anything
	p.wg.Wait()
}

// fail ends the process after its connection failed with err, and records the reason for the
// calls that were running.
func (p *Process) fail(err error) {
	defer close(p.failed)
	p.mu.Lock()
	p.ended.Store(true)
	p.exit.Calls = len(p.calls) + p.stuck
	maxMemory, starting := p.maxMemory, p.nextID == 0
	p.mu.Unlock()
	p.reap()
	expected := p.killed.Load()
	malformed := errors.Is(err, wire.ErrMessage) || errors.As(err, new(*recovery.Error))
	if !malformed {
		select {
		case <-p.exited:
		case <-time.After(grace): // it has closed its socket and lives
		}
	}
	p.kill()
	<-p.exited
	switch {
	case malformed:
		p.crashed.Store(true)
		p.exit.Cause = loader.Failf("the script's worker was killed: %s", err)
	case starting && p.stderr.threads():
		p.exit.Cause = fmt.Errorf("create a thread in a worker: %w", loader.ErrHostResources)
	case p.overLimit.Load() || p.stderr.memory():
		p.exhausted.Store(true)
		p.exit.Cause = loader.Limitf(loader.LimitMemory, units.SizeText(maxMemory), "the script ran out of memory")
	default:
		p.crashed.Store(!expected)
		p.exit.Cause = loader.Failf("the script's worker ended with %s: %s", p.cmd.ProcessState, p.stderr.reason())
	}
}
