package worker

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/loaders/internal/guestresult"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/js/worker/wire"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// grace is what a call may take to stop before it counts as stuck.
	grace = 50 * time.Millisecond
	// maxQuestions is how many questions of one call are answered at once; more
	// wait in the worker.
	maxQuestions = 64
	// maxList is how many items a list may have that is no list of results.
	maxList = guestresult.MaxTags
	// aside is what may come with each value: a message, a content type, tags.
	aside = 4<<10 + guestresult.MaxTagListBytes
)

// Inspect is that of the script of Start or Load.
func (p *Process) Inspect(ctx context.Context, h guest.Host, c guest.Call) (guest.Exports, error) {
	return p.script.Inspect(ctx, h, c)
}

// Run is that of the script of Start or Load.
func (p *Process) Run(ctx context.Context, h guest.Host, c guest.Call) ([]loader.Outcome, error) {
	return p.script.Run(ctx, h, c)
}

// Inspect reports what the script exports.
func (s *Script) Inspect(ctx context.Context, h guest.Host, c guest.Call) (guest.Exports, error) {
	r, err := s.process.call(ctx, s, h, &wire.Call{Inspect: true, Call: c})
	if err != nil {
		return guest.Exports{}, err
	}
	if timed, ok := h.(interface{ AddCPUTime(time.Duration) }); ok {
		timed.AddCPUTime(r.CPU)
	}
	return r.Exports, nil
}

// Run is that of guest.Script, but that it returns soon after ctx has ended,
// whatever the script does.
func (s *Script) Run(ctx context.Context, h guest.Host, c guest.Call) ([]loader.Outcome, error) {
	r, err := s.process.call(ctx, s, h, &wire.Call{Call: c})
	if err != nil {
		return nil, err
	}
	return r.Outcomes, nil
}

// SharedExitError reports that a worker exited and that this call is not known to be the
// cause. It matches guest.ErrDisplaced.
type SharedExitError struct {
	Calls int   // how many calls were running
	Cause error // why the worker exited
}

func (e *SharedExitError) Error() string {
	return fmt.Sprintf("the worker exited while running %d calls: %v", e.Calls, e.Cause)
}

func (e *SharedExitError) Unwrap() []error { return []error{guest.ErrDisplaced, e.Cause} }

// queue is implemented by a guest.Host that can tell in a reply whether the call must ask for its turn.
type queue interface {
	IsQueued() bool
	AwaitTurn(context.Context) (waited bool)
}

// call is the host's record of a call that the worker is running.
type call struct {
	ctx       lazyctx.Context
	host      guest.Host
	outcomes  int // how many the result must have
	maxOutput int64
	result    chan *wire.Result
	slots     chan struct{}  // one element per request being performed
	bodySlot  chan struct{}  // the same for a ReadBody or a Turn, which must not wait for those
	users     sync.WaitGroup // goroutines that use host
	// holdsBodies is false for pooled state, where a script may read a response after its call.
	holdsBodies bool
	bodies      heldBodies

	mu       sync.Mutex
	requests []*request // guarded by mu
}

// request is a question of the worker that is being answered.
type request struct {
	ctx   lazyctx.Context
	id    uint64
	reply wire.Reply
}

// check rejects a result that a correct worker would not send.
func (c *call) check(r *wire.Result) error {
	tooLong := func(o loader.Outcome) bool { return int64(len(o.Result.Value)) > c.maxOutput }
	if r.Err == nil && (len(r.Outcomes) != c.outcomes || slices.ContainsFunc(r.Outcomes, tooLong)) {
		return fmt.Errorf("%w: the results do not match the request", wire.ErrMessage)
	}
	return nil
}

func (p *Process) call(ctx context.Context, s *Script, h guest.Host, m *wire.Call) (*wire.Result, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c := &call{host: h, result: make(chan *wire.Result, 1), slots: make(chan struct{}, maxQuestions), bodySlot: make(chan struct{}, 1)}
	ended := make(chan struct{}) // costs less than ctx.Done
	c.ctx.Follow(ctx, func() { close(ended) })
	defer c.users.Wait()
	defer c.ctx.Cancel(nil)
	if !p.register(s, c, m) {
		return nil, guest.ErrDisplaced
	}
	defer p.unregister(m.CallID)
	sharing := s.spec.Sharing
	if !p.send(ctx, m) {
		return nil, ctx.Err() // the worker would never confirm that this call has stopped
	}
	r := p.await(ended, c)
	switch {
	case r != nil && sharing != nil:
		sharing.Charge(r.CPU)
	case r != nil || ctx.Err() == nil:
	case sharing != nil:
		p.abandon(sharing, c, m.CallID)
	default:
		r = p.stop(c, m.CallID)
	}
	switch {
	case ctx.Err() != nil && (r == nil || r.Err == context.Canceled):
		return nil, ctx.Err()
	case r != nil && r.Err == nil:
		return r, c.bodies.complete(r.Outcomes, c.maxOutput)
	case r != nil:
		return r, r.Err
	}
	return nil, p.exitError()
}

// register assigns the call its ID. It returns false if the worker takes no more calls.
func (p *Process) register(s *Script, c *call, m *wire.Call) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Ended() {
		return false
	}
	c.holdsBodies = s.spec.Script.Pooled == nil
	if !m.Inspect {
		c.outcomes, c.maxOutput = len(m.Requests), s.spec.Script.MaxOutput
	}
	m.ScriptID, m.CallID, p.calls[p.nextID] = s.id, p.nextID, c
	p.nextID++
	p.limits = wire.Limits{
		Bytes: max(p.limits.Bytes, wire.MaxQuestion, min(int64(c.outcomes)*(c.maxOutput+aside), p.maxMemory)),
		Items: max(p.limits.Items, c.outcomes, maxList),
	}
	return true
}

// unregister forgets a call. The last call to leave a worker with a stuck call kills it.
func (p *Process) unregister(id uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.calls, id)
	p.killIfDrained()
}

// await returns the call's result, or nil if ended is closed or the worker ends first.
func (p *Process) await(ended <-chan struct{}, c *call) *wire.Result {
	select {
	case r := <-c.result:
		return r
	case <-ended:
	case <-p.failed:
	}
	if len(c.result) > 0 {
		return <-c.result
	}
	return nil
}

// stop asks the worker to end a call. If the call is stuck in native code, the worker takes
// no new calls but finishes the others.
func (p *Process) stop(c *call, id uint64) *wire.Result {
	ctx, cancel := context.WithTimeout(context.Background(), grace)
	defer cancel()
	p.send(ctx, &wire.Stop{CallID: id})
	r := p.await(ctx.Done(), c)
	if r == nil {
		p.drain()
	}
	return r
}
