package js

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/loaders/internal/budget"
	"github.com/cocache/cocache/loaders/js/worker"
)

const (
	// spareWorkers is how many workers wait for a script.
	spareWorkers = 2
	// refillDelay keeps the start of a new spare from competing with the load that took the last.
	refillDelay = 10 * time.Millisecond
	// refillRetry is the pause after a spare could not be started.
	refillRetry = 5 * time.Second
	// maxSlotTime is how long a script that is slow to compile can delay other namespaces' starts.
	maxSlotTime = time.Second
	// probationMemory limits the workers that have served a single call. A scan over many rarely
	// used namespaces therefore neither fills the budget nor evicts the workers that are in use.
	probationMemory = 192 << 20
	// minWorkerMemory is charged for a worker whose memory cannot be measured.
	minWorkerMemory = 4 << 20
)

// Supervisor manages the workers of all scripts in a process. It keeps spare workers ready,
// limits concurrent starts, and closes idle workers when the memory budget is exceeded.
type Supervisor struct {
	command           []string
	memory, probation *budget.Budget
	starts            chan struct{} // one element per start in progress
	spares            chan *worker.Process

	mu       sync.Mutex
	checkers []*checker // guarded by mu; the idle ones

	ctx       context.Context
	cancel    context.CancelFunc
	spareOnce sync.Once
	wg        sync.WaitGroup
}

// NewSupervisor returns a supervisor for workers with the given command line and a memory
// budget in bytes. The caller must close it after the loaders that use it.
func NewSupervisor(command []string, memory int64) *Supervisor {
	s := &Supervisor{
		command: command, memory: budget.New(memory), probation: budget.New(probationMemory),
		starts: make(chan struct{}, 2*max(2, runtime.GOMAXPROCS(0))), spares: make(chan *worker.Process),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Budget returns the memory budget, which other engines may share. It is nil if s is nil.
func (s *Supervisor) Budget() *budget.Budget {
	if s == nil {
		return nil
	}
	return s.memory
}

// Close ends the workers that belong to no loader.
func (s *Supervisor) Close() {
	s.cancel()
	s.wg.Wait()
	s.CloseCheckers()
	s.memory.Close()
	s.probation.Close()
}

// start returns a worker that has compiled the script. A pool starts one worker at a time, so
// one namespace cannot take all the slots.
func (s *Supervisor) start(ctx context.Context, spec *worker.Spec) (*worker.Process, error) {
	if s == nil {
		return worker.Start(ctx, spec)
	}
	select {
	case s.starts <- struct{}{}:
		release := sync.OnceFunc(func() { <-s.starts })
		defer release()
		defer time.AfterFunc(maxSlotTime, release).Stop()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	p := s.takeSpare()
	if p == nil {
		return worker.Start(ctx, spec)
	}
	if err := p.Load(ctx, spec); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// takeSpare returns nil if no spare is ready.
func (s *Supervisor) takeSpare() *worker.Process {
	for {
		select {
		case p := <-s.spares:
			if !p.Ended() {
				return p
			}
			p.Close()
		default:
			return nil
		}
	}
}

// keepSpares starts the spare workers once a script exists that could need them.
func (s *Supervisor) keepSpares() {
	if s == nil {
		return
	}
	s.spareOnce.Do(func() {
		for range spareWorkers {
			s.wg.Go(s.offerSpares)
		}
	})
}

// offerSpares keeps one spare ready until the supervisor is closed.
func (s *Supervisor) offerSpares() {
	for s.ctx.Err() == nil {
		delay := refillRetry
		if p, err := worker.StartSpare(s.ctx, s.command); err == nil { // a load that finds no spare reports the error
			select {
			case s.spares <- p:
				delay = refillDelay
			case <-s.ctx.Done():
				p.Close()
			}
		}
		select {
		case <-time.After(delay):
		case <-s.ctx.Done():
		}
	}
}

// track charges a worker to the budget, and also to the probation budget if its namespace is cold.
func (s *Supervisor) track(p *worker.Process, cold bool, retire func()) (memory, probation *budget.Entry) {
	if s == nil {
		return nil, nil
	}
	size := func() int64 { return max(child.PrivateMemory(p.PID()), minWorkerMemory) }
	if cold {
		probation = s.probation.Add(size, retire)
	}
	return s.memory.Add(size, retire), probation
}
