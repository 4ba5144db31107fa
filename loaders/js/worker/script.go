package worker

import (
	"context"
	"errors"
	"time"

	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/js/worker/wire"
)

const (
	// MaxFootprint is the most that the footprints of a shared worker's scripts may add up to.
	MaxFootprint = 32 << 20
	// sharedCompileTime bounds a compilation in a shared worker, where others wait for it.
	sharedCompileTime = 3 * time.Second
	// sharedGrace is what a call may take to stop before a shared worker is replaced. It is longer
	// than grace because no caller waits for it, and because all scripts must be compiled again.
	sharedGrace = 500 * time.Millisecond
)

// Sharing describes a script that shares its worker with others. The functions must not block.
type Sharing struct {
	// Footprint is the memory to set aside for the compiled script, in bytes. It must be positive.
	Footprint int64
	// Charge receives the CPU time of each call.
	Charge func(time.Duration)
	// Stuck is called if the worker has to be replaced because the script does not stop.
	Stuck func()
}

// Script is a script that a worker has compiled. It is safe for concurrent use.
type Script struct {
	process *Process
	id      uint64
	spec    *Spec
}

// Load compiles the script that Inspect and Run use from now on. It must not overlap with a call.
// After an error the caller must close the process.
func (p *Process) Load(ctx context.Context, spec *Spec) (err error) {
	if p.script != nil {
		p.script.Unload()
	}
	p.script, err = p.Add(ctx, spec)
	return err
}

// Add compiles a script beside those that the worker has. A worker keeps the memory limit of
// its first script. If the worker is shared, an error that matches guest.ErrDisplaced may be
// the fault of any of its scripts.
func (p *Process) Add(ctx context.Context, spec *Spec) (*Script, error) {
	g, timeout := &spec.Script, startTime
	m := &wire.Script{
		Name: spec.Name, Source: spec.Source, Namespace: g.Namespace, Codec: g.Codec, Settings: g.Settings, Secrets: g.Secrets,
		UnreadableSecrets: g.UnreadableSecrets, MaxOutput: g.MaxOutput, MaxMemory: spec.MaxMemory, Pooled: g.Pooled != nil,
	}
	if spec.Sharing != nil {
		// A compilation cannot be stopped, and one caller's departure must not end the worker.
		ctx, timeout, m.Footprint = context.WithoutCancel(ctx), sharedCompileTime, spec.Sharing.Footprint
	}
	p.mu.Lock()
	m.ScriptID, p.maxMemory, p.shared = p.nextScript, spec.MaxMemory, spec.Sharing != nil
	m.AsksToGrow = p.askForRoom != nil
	p.nextScript++
	p.mu.Unlock()
	ready, err := p.prepare(ctx, m.ScriptID, m, "compile "+spec.Name, timeout)
	if ready == nil && spec.Sharing != nil && !errors.Is(err, guest.ErrDisplaced) { // it timed out
		spec.Sharing.Stuck()
		return nil, errors.Join(guest.ErrDisplaced, err)
	}
	if ready != nil && ready.Data > 0 || err == nil {
		p.applyLimit(ready, m)
	}
	if err != nil {
		return nil, err
	}
	return &Script{process: p, id: m.ScriptID, spec: spec}, nil
}

// applyLimit sets the memory limit, and raises that of a shared worker by each script's
// footprint. It never lowers the limit, because the Go runtime does not unmap memory.
func (p *Process) applyLimit(ready *wire.Ready, m *wire.Script) {
	room := m.MaxMemory + margin
	p.limited.Do(func() {
		if ready.Unconfined != "" {
			p.Unconfined = errors.New(ready.Unconfined)
		}
		hard := room
		if m.Footprint > 0 {
			hard += MaxFootprint
		}
		p.Unconfined = errors.Join(p.Unconfined, p.limit(ready.Data, hard))
	})
	if m.Footprint == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if ready.Err == nil {
		p.footprint += m.Footprint
	}
	if limit := ready.Data + room + p.footprint; limit > p.dataLimit && !p.Ended() {
		p.dataLimit = limit
		setDataLimit(p.PID(), limit)
	}
}

// Unload frees the script in the worker. The script must have no calls, and gets no more.
func (s *Script) Unload() {
	p := s.process
	if sharing := s.spec.Sharing; sharing != nil {
		p.mu.Lock()
		p.footprint -= sharing.Footprint
		p.mu.Unlock()
	}
	if !p.post(&wire.Unload{ScriptID: s.id}) {
		p.drain()
	}
}

// post queues a message. It returns false if the worker has not read any for too long.
func (p *Process) post(m wire.Message) bool {
	ctx, cancel := context.WithTimeout(context.Background(), sharedGrace)
	defer cancel()
	return p.send(ctx, m)
}

// stoppingCall is a call in a shared worker whose caller has left.
type stoppingCall struct {
	sharing *Sharing
	overdue *time.Timer
}

// abandon asks a shared worker to end a call, and does not wait for that.
func (p *Process) abandon(sharing *Sharing, c *call, id uint64) {
	p.mu.Lock()
	delete(p.calls, id)
	p.stopping[id] = &stoppingCall{sharing, p.watchdog(sharedGrace, func() {
		if p.takeStopping(id) != nil && !p.killed.Load() {
			sharing.Charge(sharedGrace)
			sharing.Stuck()
			p.drain()
		}
	})}
	p.mu.Unlock()
	p.post(&wire.Stop{CallID: id}) // if that fails, the call becomes overdue
	c.ctx.Cancel(nil)
	c.users.Wait() // a result that was being delivered has arrived now
	if len(c.result) > 0 {
		p.stopped(id, (<-c.result).CPU)
	}
}

// stopped records the end of an abandoned call.
func (p *Process) stopped(id uint64, cpu time.Duration) {
	if c := p.takeStopping(id); c != nil {
		c.overdue.Stop()
		c.sharing.Charge(cpu)
	}
}

func (p *Process) takeStopping(id uint64) *stoppingCall {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.stopping[id]
	delete(p.stopping, id)
	return c
}
