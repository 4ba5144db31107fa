// Package hostcall is what a WebAssembly guest may call in its host: the module
// cocache of ABI version 1, WASI preview 1, the imports of
// AssemblyScript, and the pauses that package gate puts into a guest.
//
// It owns these functions and what a call of a guest holds in its host: time,
// fuel, handles and log lines, all bounded. What a guest hands over is checked
// before it is used, and nothing that a call started outlives the call.
//
// It knows no instances, frames or exports of a guest. A function ends its guest
// by a panic, of which the engine makes an error: a *loader.Error, a
// *sys.ExitError or, when the time is over, one that says less than the Call.
package hostcall

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
)

// Host is what all calls of one loader have in common.
type Host struct {
	// Capabilities are what the guest may use.
	Capabilities capability.Set
	// Timeout bounds a call, without its waits for the CPU and for memory.
	Timeout time.Duration
	// MaxFuel bounds what a call may compute, see package gate; 0 leaves that
	// to Timeout.
	MaxFuel int64
	// MaxStack is in words what bounds the depth of a guest's calls.
	MaxStack Limit

	epoch       time.Time // what the guests' monotonic clock counts from
	environment textList
	handleCount *atomic.Uint32 // see addHandle
}

// NewHost makes a host of what is set in h.
func NewHost(h Host) *Host {
	h.epoch = time.Now()
	h.handleCount = new(atomic.Uint32)
	h.environment = environmentOf(h.Capabilities.Settings)
	if h.Capabilities.Log == nil {
		h.Capabilities.Log = slog.New(slog.DiscardHandler)
	}
	return &h
}

// Limit is a setting as an error names it.
type Limit struct{ Name, Value string }

// Call is what belongs to one call of a guest, or to the start of one, and dies
// with it: its time, its fuel, its handles, its log lines. It is used by one
// goroutine, and is the context that the guest has to run under: host functions
// find it there.
type Call struct {
	host *Host
	// parent is the caller's context.
	parent    context.Context
	deadline  time.Time
	limited   *lazyctx.Context // also ends at the deadline; nil until something waits
	fuel      fuel
	turn      turn
	budget    *capability.FetchBudget // of all requests, once there is one
	queries   capability.Querier      // nil until the first query
	handles   handles
	log       *capability.Log
	stdio     [2]*capability.Output // standard output and error, once used
	streams   *Streams              // nil unless redirected
	resources Resources

	refusals   []refusal
	limit      *loader.Error // see Limit
	crash      []byte        // see noteCrash
	waitingFor string        // empty unless the guest waits, or did so when the call ended

	usedCapabilities bool
}

var _ context.Context = (*Call)(nil)

type callKey struct{}

// Begin starts the time of a call.
func (h *Host) Begin(ctx context.Context) *Call {
	now := time.Now()
	c := &Call{host: h, parent: ctx, resources: unshared{}, turn: turn{began: now}, fuel: fuel{ration: firstRation, since: now}}
	c.setDeadline(now.Add(h.Timeout))
	return c
}

// setDeadline keeps the caller's deadline if that is earlier.
func (c *Call) setDeadline(deadline time.Time) {
	c.deadline = deadline
	if d, ok := c.parent.Deadline(); ok && d.Before(deadline) {
		c.deadline = d
	}
}

// callOf is the call that a host function was called from.
func callOf(ctx context.Context) *Call { return ctx.Value(callKey{}).(*Call) }

// Deadline implements context.Context.
func (c *Call) Deadline() (time.Time, bool) { return c.deadline, true }

// Err implements context.Context.
func (c *Call) Err() error {
	if err := c.parent.Err(); err != nil {
		return err
	}
	if !time.Now().Before(c.deadline) {
		return context.DeadlineExceeded
	}
	return nil
}

// Over is nil while the call goes on, and then what ended it: its caller, or the
// limit as a *loader.Error.
func (c *Call) Over() error {
	err := c.Err()
	if d, ok := c.parent.Deadline(); err == nil || c.parent.Err() != nil || ok && d.Equal(c.deadline) {
		return err
	}
	message := "the module timed out while computing"
	if c.waitingFor != "" {
		message = "the module timed out while waiting for " + c.waitingFor
	}
	return &loader.Error{Kind: loader.TimedOut, Limit: loader.LimitTimeout, Value: units.DurationText(c.host.Timeout), Message: message}
}

// Done implements context.Context. Its caller is about to wait, so the
// call gives up its turn until the guest next calls its host or pauses.
func (c *Call) Done() <-chan struct{} {
	c.turn.block()
	return c.waiting().Done()
}

// Value implements context.Context.
func (c *Call) Value(key any) any {
	if key == (callKey{}) {
		return c
	}
	return c.parent.Value(key)
}

// waiting is a context for what the guest waits for. It must not be used once the guest continues.
func (c *Call) waiting() context.Context {
	if c.limited == nil {
		c.limited = new(lazyctx.Context)
		c.limited.Begin(c.parent)
		c.limited.SetDeadline(c.deadline, nil)
	}
	return c.limited
}

// End stops what the guest left running and waits for it.
func (c *Call) End() {
	c.turn.end()
	if c.turn.inBackground {
		c.resources.SetBlocked(false)
	}
	if c.limited != nil {
		c.limited.Close()
	}
	c.handles.closeAll(c.Err())
	for _, o := range c.stdio {
		if o != nil {
			o.Close()
		}
	}
}

// capabilities returns what the namespace grants, and records that the guest asked for it.
func (c *Call) capabilities() *capability.Set {
	c.usedCapabilities = true
	return &c.host.Capabilities
}

// UsedCapabilities reports whether the guest asked for a setting, a secret, a request, a query
// or another namespace. If not, the call would have gone the same way in any namespace.
func (c *Call) UsedCapabilities() bool { return c.usedCapabilities }

// ConfigValue returns a setting or an exposed secret, for a guest that has one function for both. It is empty for
// an unknown name, and ends the call for a secret that the guest may not read.
func (c *Call) ConfigValue(name string) string {
	if text, ok := c.capabilities().Settings[name]; ok {
		return text
	}
	c.checkReadable(name)
	return c.capabilities().Secrets[name]
}

// Fetch performs a request within what one load may ask for.
func (c *Call) Fetch(r capability.FetchRequest) (capability.FetchResponse, error) {
	c.startWaiting("fetch")
	defer c.stopWaiting()
	return c.requests().Do(c.waiting(), r)
}

func (c *Call) requests() *capability.FetchBudget {
	if c.budget == nil {
		c.budget = c.capabilities().Fetch.BeginReserving(c.resources)
		c.budget.Log = c.lines()
	}
	return c.budget
}

// HasPlaceholder reports whether the guest has received a secret placeholder, which its next call must not find.
func (c *Call) HasPlaceholder() bool {
	return c.budget.HasPlaceholder() || c.host.Capabilities.Fetch.KeyHasPlaceholder(c.parent)
}

// Log takes a line.
func (c *Call) Log(level slog.Level, text string) { c.lines().Line(c.parent, level, text) }

func (c *Call) lines() *capability.Log {
	if c.log == nil {
		c.log = capability.NewLog(c.host.Capabilities.Log, 0)
	}
	return c.log
}

// output takes what the guest writes to standard output, 1, or error, 2.
func (c *Call) output(fd uint32, b []byte) {
	if fd == 2 {
		c.noteCrash(b)
	}
	o := &c.stdio[fd-1]
	if *o == nil {
		level := slog.LevelInfo
		if fd == 2 {
			level = slog.LevelWarn
		}
		*o = c.lines().Output(c.parent, level)
	}
	(*o).Write(b) // never fails
}

// sleep waits for d. It is cut short by the end of the call or of a request, and may also return for no reason.
func (c *Call) sleep(d time.Duration, waitingFor string) {
	wakeup := c.handles.wakeups()
	t := time.AfterFunc(d, wakeup.send)
	defer t.Stop()
	await(c, waitingFor, wakeup)
}
