package wasm

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/internal/guestresult"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/loaders/wasm/hostcall"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
)

// single is a module that loads one key a call.
type single struct {
	removals notice.Set
	spec     Spec
	host     *hostcall.Host
	program  *program
	giveBack func() error // the program
	pool     *pool
	holdings holdings
	tally    tally.Tally

	reruns       atomic.Uint64
	rerunWarning notice.Notice
	replacements [discardCauses]notice.Notice
}

// batch is a module that loads several keys a call as well.
type batch struct{ *single }

// Load implements loader.Loader.
func (l *single) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	out, err := l.run(ctx, abi.KindLoad, []loader.Request{req})
	if err != nil {
		return loader.Result{}, err
	}
	return out[0].Result, out[0].Err
}

// LoadAll implements loader.BatchLoader. It calls the guest as often as it
// takes to keep each request under abi.MaxBatch.
func (b *batch) LoadAll(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
	all := make([]loader.Outcome, 0, len(reqs))
	for len(reqs) > 0 {
		n := batchLen(reqs)
		out, err := b.run(ctx, abi.KindLoadAll, reqs[:n])
		if err != nil {
			return nil, err
		}
		all = append(all, out...)
		reqs = reqs[n:]
	}
	return all, nil
}

// batchLen is how many of the first requests fit into one call: at least one,
// since a key is never cut.
func batchLen(reqs []loader.Request) int {
	size := abi.RequestHeader
	for i, r := range reqs {
		size += abi.KeySize(r.Key)
		if size >= abi.MaxBatch && i > 0 {
			return i
		}
	}
	return len(reqs)
}

// Close implements Loader.
func (l *single) Close() error {
	l.pool.close()
	return l.giveBack()
}

// run makes one call of the guest: reqs go in, as many outcomes come out.
func (l *single) run(ctx context.Context, kind abi.Kind, reqs []loader.Request) (out []loader.Outcome, err error) {
	err = l.spec.CPU.Run(ctx, reqs, l.spec.Timeout, func(ctx context.Context) (err error) {
		out, err = l.runInSlot(ctx, kind, reqs)
		return err
	})
	return out, err
}

func (l *single) runInSlot(ctx context.Context, kind abi.Kind, reqs []loader.Request) ([]loader.Outcome, error) {
	slot, err := l.pool.acquireFor(ctx, reqs)
	if err != nil {
		return nil, err
	}
	defer l.pool.release(slot)
	if slot.holder != nil { // only a memory ceiling ends a call from outside
		interruptible := slot.interruptible(ctx)
		defer interruptible.Cancel(nil)
		ctx = interruptible
	}
	hasState := slot.inst != nil && l.spec.Isolation == Pooled
	out, full, err := l.attempt(ctx, slot, kind, reqs)
	if full && hasState && slot.holder.Err() == nil { // what earlier calls have left may be the cause
		l.noteRerun(ctx)
		slot.clear()
		out, _, err = l.attempt(ctx, slot, kind, reqs)
	}
	if ended := slot.holder.Err(); ended != nil { // the module may have handled a request that failed for that reason
		return nil, ended
	}
	return out, err
}

// attempt runs a call in the slot's instance, or in a new one. full reports that it failed after the
// instance had reached its memory limit.
func (l *single) attempt(ctx context.Context, slot *slot, kind abi.Kind, reqs []loader.Request) (out []loader.Outcome, full bool, err error) {
	task, err := l.spec.CPU.Start(ctx, reqs)
	if err != nil {
		return nil, false, err
	}
	// The guest's time starts when it has an instance.
	c := l.begin(ctx, slot)
	c.batch = len(reqs) > 1
	c.SetTask(task)
	defer c.End()
	if err := l.start(c, slot); err != nil {
		return nil, false, err
	}
	out, err = slot.inst.run(c, kind, reqs)
	capability.Spend(ctx, c.Spent(), int64(slot.inst.module.Memory().Size()))
	reported := reportedFailures(out)
	full = (c.memory.exhausted || c.memory.refused && (err != nil || len(reported) > 0)) && c.Err() == nil
	limit := c.handledLimit(out)
	if err != nil && errors.Is(c.Err(), context.DeadlineExceeded) {
		slot.failIfDelayed(l.spec.Timeout)
	}
	// Whatever went wrong may have left the guest's memory half changed or full.
	switch {
	case slot.holder.Err() != nil:
		slot.discard(causeCeiling)
	case err != nil:
		c.overflow = slot.inst.stackOverflow(l.program.gated)
		slot.discard(causeUnfinished)
		return nil, full, l.lost(c.failure(err))
	case l.tally.Loads(out) || full || limit != nil: // its memory may keep an incomplete result
		slot.discard(causeLimit)
		l.tally.Lost(false)
	case l.spec.Isolation == Fresh:
		slot.retire()
	case c.HasPlaceholder():
		slot.discard(causePlaceholder)
	case l.spec.Isolation == Reset && !slot.inst.reset():
		slot.discard(causeNoReset)
	case slot.inst.isLeaking():
		slot.discard(causeLeak)
	}
	for _, e := range reported {
		c.Explain(e, c.batch)
	}
	if limit = cmp.Or(limit, c.Limit()); limit != nil {
		l.tally.Load(limit)
		failAll(out, limit)
	}
	return out, full, nil
}

// failAll makes limit the failure of each key that has no limit of its own.
func failAll(out []loader.Outcome, limit *loader.Error) {
	for i := range out {
		if loader.AsLimit(out[i].Err) == nil {
			out[i] = loader.Outcome{Err: limit}
		}
	}
}

// handledLimit returns a limit in spite of which the guest has returned a result, or nil.
func (c *call) handledLimit(out []loader.Outcome) *loader.Error {
	switch {
	case !slices.ContainsFunc(out, func(o loader.Outcome) bool { return o.Err == nil }):
		return nil
	case c.memory.exhausted:
		return c.outOfMemory()
	}
	return c.Limit()
}

// reportedFailures returns the errors among the outcomes, except those that name a limit.
func reportedFailures(out []loader.Outcome) (failures []*loader.Error) {
	for i := range out {
		if e, ok := errors.AsType[*loader.Error](out[i].Err); ok && e.Limit == "" {
			failures = append(failures, e)
		}
	}
	return failures
}

func (l *single) noteRerun(ctx context.Context) {
	l.reruns.Add(1)
	if l.rerunWarning.Due() {
		l.spec.Capabilities.Log.WarnContext(ctx, "running a call again in a new instance, which repeats its requests: the previous one reached "+
			loader.LimitMemory+" = "+units.SizeText(l.spec.MaxMemory))
	}
}

// lost counts an instance that ended with an error, and what the error says.
func (l *single) lost(err error) error {
	l.tally.Load(err)
	l.tally.Lost(tally.Crashed(err))
	return err
}

// Figures implements Loader.
func (l *single) Figures() tally.Figures {
	f := l.tally.Figures(l.spec.Capabilities.Fetch)
	f.Instances, f.MemoryBytes = int(l.holdings.instances.Load()), l.holdings.bytes.Load()
	if n := l.reruns.Load(); n > 0 {
		f.Reruns = map[string]uint64{loader.LimitMemory: n}
	}
	return f
}

// start gives the slot an instance if it has none.
func (l *single) start(c *call, s *slot) error {
	if s.inst != nil {
		return nil
	}
	l.noteReplacement(c)
	if err := l.program.instantiate(c, s, &l.holdings); err != nil {
		if ended := s.holder.Err(); ended != nil {
			return ended
		}
		return l.lost(c.failure(err))
	}
	return nil
}

// makeRequest is the frame's content. A batch is a background one only when no
// reader waits for any of its keys.
func makeRequest(c *call, kind abi.Kind, reqs []loader.Request) *abi.Request {
	r := &abi.Request{Kind: kind, Background: true, BudgetMS: c.budget(), Keys: make([]abi.Key, len(reqs))}
	for i, q := range reqs {
		r.Background = r.Background && q.Background
		r.Keys[i] = abi.Key{Key: q.Key, Previous: q.PreviousVersion}
	}
	return r
}

// outcomes turns the guest's answers into results. The values are copied: the
// answers lie in the guest's memory.
func outcomes(c *call, answers []abi.Answer) ([]loader.Outcome, error) {
	out := make([]loader.Outcome, len(answers))
	for i := range answers {
		if i > 0 && c.Err() != nil { // checking a tiny response's coding can take milliseconds
			return nil, c.Err()
		}
		out[i].Result, out[i].Err = result(c, &answers[i])
	}
	return out, nil
}

// warnOfRemoval logs that a response has lost a header, unless the loader has just done so.
func (c *call) warnOfRemoval(message string) {
	if c.removals.Due(message) {
		c.Log(slog.LevelWarn, message)
	}
}

func result(c *call, a *abi.Answer) (loader.Result, error) {
	spec := c.spec
	if a.Status == abi.StatusRetry || a.Status == abi.StatusError {
		return loader.Result{}, reported(a)
	}
	if int64(len(a.Body)) > spec.MaxOutput {
		return loader.Result{}, loader.Limitf(loader.LimitOutput, units.SizeText(spec.MaxOutput), "the value has %d bytes", len(a.Body))
	}
	contentType, err := contentTypeOf(a)
	if err != nil {
		return loader.Result{}, err
	}
	r := loader.Result{Status: loader.Absent, Version: a.Version}
	if r.Tags, err = guestresult.Tags(slices.Values(a.Tags)); err != nil {
		return loader.Result{}, loader.Failf("%v", err)
	}
	if a.Status != abi.StatusAbsent {
		r.Status, r.ContentType = loader.Value, contentType
		r.NoStore = a.Status == abi.StatusNoStore || a.Status == abi.StatusResponseNoStore
	}
	if !r.NoStore {
		if r.TTL, err = ttl(a.TTLMS); err != nil {
			return loader.Result{}, err
		}
	}
	if a.Status == abi.StatusResponse || a.Status == abi.StatusResponseNoStore {
		response, err := guestresult.Parse(a.Body)
		if err != nil {
			return loader.Result{}, err
		}
		if contentType != "" {
			response.Header.Set("Content-Type", contentType)
		}
		response.Flags = httploader.JudgeLoaded(response.Status, response.Header, &r)
		response.Warn = c.warnOfRemoval
		return response.Result(r, spec.MaxOutput)
	}
	if r.Status == loader.Value {
		r.Value = c.Copy(a.Body)
	}
	return r, nil
}

// maxContentType is what the cache keeps of a content type, in bytes.
const maxContentType = 127

func contentTypeOf(a *abi.Answer) (string, error) {
	if len(a.ContentType) > maxContentType {
		return "", loader.Failf("the content type has %d bytes, more than %d", len(a.ContentType), maxContentType)
	}
	for _, b := range a.ContentType {
		if b < ' ' || b > '~' {
			return "", loader.Failf("the content type %q is not printable ASCII", a.ContentType)
		}
	}
	return string(a.ContentType), nil
}

func ttl(ms uint32) (time.Duration, error) {
	switch ms {
	case abi.TTLDefault:
		return 0, nil
	case abi.TTLForever:
		return loader.Forever, nil
	case 0:
		return 0, loader.Failf("the result's ttl is 0; %s", guestresult.NoStoreAdvice("the SDK's noStore (a no-store value, status 4)"))
	}
	return time.Duration(ms) * time.Millisecond, nil
}

// reported is a failure that the guest answered with.
func reported(a *abi.Answer) error {
	e := &loader.Error{Kind: loader.Failed, Message: message(a.Body), Code: code(a.Code)}
	if a.Status == abi.StatusError {
		return e
	}
	after, err := ttl(a.TTLMS)
	if err != nil {
		return err
	}
	if after == loader.Forever {
		return loader.Failf("the retry delay is forever; use a finite delay")
	}
	e.Kind, e.After = loader.Retry, after
	return e
}

func message(b []byte) string {
	// One byte more than is kept, so that Clean sees that it has to cut.
	if m := loader.Clean(string(b[:min(len(b), loader.MaxMessage+1)])); m != "" {
		return m
	}
	return "the loader returned no error message"
}

// maxCode is where an error code is cut, in bytes: it is a word.
const maxCode = 64

func code(b []byte) string { return loader.Clean(string(b[:min(len(b), maxCode)])) }
