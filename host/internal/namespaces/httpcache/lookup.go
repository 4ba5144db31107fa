package httpcache

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cocache/cocache/host/internal/namespaces/respond"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/policy"
)

// match is the outcome of a lookup.
type match struct {
	client   *exchange // nil for a reader that has only a key
	receiver *receiver // of the last read that could wait for a load

	httploader.Slot // of the last read; its Key may be the URL's
	found           cache.Lookup
	entry           httploader.Entry
	verdict         httploader.Verdict
	// isVariant reports that the request uses the slots of index, which is the entry in the URL's key.
	isVariant        bool
	index            httploader.Entry
	hasIndexInMemory bool
	isIndexOutdated  bool // the lookup must start again, which it does once
	hasRestarted     bool
	// readOnly reports that the request may not fill, so that nothing is loaded for it.
	readOnly bool
	// forwarded is Fill.Forwarded of the last read.
	forwarded bool
	// outdated reports that the request has joined a load whose response it must not get.
	outdated bool
	// private is the origin's response to this very request, which no entry holds. It takes
	// precedence over the other fields and over an error, and must be closed.
	private *httploader.Response

	// For readAlone.
	alone      bool
	marker     string                 // the value that the response may replace, or ""
	validation *httploader.Validation // may be nil
}

// isAnswered reports whether the request has a response that no entry holds.
func (m *match) isAnswered() bool { return m.private != nil || m.receiver.isStreaming() }

// foundMarker reports whether the entry sends the request to the origin because of an earlier response.
func (m *match) foundMarker() bool {
	isMarker := m.verdict == httploader.Validate || m.verdict == httploader.Pass && (!m.entry.Kind.IsResponse() || m.lacksDisk())
	return isMarker && m.found.Kind == cache.Value && !m.readOnly && !m.outdated
}

// lacksDisk reports whether the entry is a descriptor that the reader cannot use. The body may only have been slow, so the
// reader's own response may replace it.
func (m *match) lacksDisk() bool {
	return m.entry.Kind == httpvalue.OnDisk && (m.client == nil || !m.client.loader.HasDisk())
}

// loadsAlone reports whether a lookup must be followed by readAlone. Every call of a handler is a load.
func (p *Proxy) loadsAlone(m *match) bool {
	return m.verdict != httploader.Usable && !m.isAnswered() && (p.isHandler || m.foundMarker())
}

// next returns the match for readAlone.
func (m *match) next() match {
	next := match{client: m.client, Slot: m.Slot, isVariant: m.isVariant, index: m.index, alone: true}
	if m.foundMarker() {
		next.marker = m.found.Value
	}
	return next
}

// validationOf returns what makes a request conditional on the entry that was found.
func validationOf(found cache.Lookup) *httploader.Validation {
	head, _ := httploader.EntryOf(found.Value, found.ContentType)
	return &httploader.Validation{Head: head, Entry: func() httploader.Entry {
		value, _ := found.Derived.Whole(found.Value) // memory may have only its compressed form
		whole, _ := httploader.EntryOf(value, found.ContentType)
		return whole
	}}
}

// readAlone loads m.Key for this request alone. Unless that fails, m has a private response or a usable one.
func (p *Proxy) readAlone(ctx context.Context, r *httploader.Request, m *match) error {
	err := p.read(ctx, r, cache.Want{}, m)
	if r.HasFailedForOther(err) { // the key backs off after that
		slots := slices.Collect(r.Slots(m.index))
		m.Slot, m.marker = slots[len(slots)-1], ""
		err = p.read(ctx, r, cache.Want{}, m)
	}
	if m.isVariant {
		p.updateIndex(ctx, r, m)
	}
	m.entry, _ = httploader.EntryOf(m.found.Value, m.found.ContentType)
	m.verdict = httploader.Usable
	if !m.entry.Kind.IsResponse() && !p.isHandler || m.lacksDisk() {
		m.verdict = httploader.Pass
	}
	return err
}

// passReason returns why the entry that was found last does not answer the request.
func (m *match) passReason(r *httploader.Request) httploader.Reason {
	switch {
	case m.readOnly:
		return httploader.ReasonCredentials
	case m.outdated:
		return httploader.ReasonOutdated
	case m.verdict == httploader.Mismatch:
		return httploader.ReasonTooManyVariants
	case m.found.Kind != cache.Value:
		return httploader.ReasonPassMarker
	case m.lacksDisk():
		return httploader.ReasonTooLarge
	case m.entry.Reason() == httploader.Cacheable && m.entry.IsForOtherRequest(r):
		return httploader.ReasonOwnRequest
	}
	return m.entry.PassReason()
}

// find reads the URL's entry, and then the request's variant if that is another.
func (p *Proxy) find(ctx context.Context, r *httploader.Request, want cache.Want, m *match) error {
	m.Key, m.verdict = r.Key(), httploader.Mismatch
	m.readOnly = !r.MayFill()
	if !r.UsesOnlySlots() {
		if err := p.readEntry(ctx, r, want, m); err != nil || m.verdict != httploader.Mismatch {
			return err
		}
	}
	return p.findVariant(ctx, r, want, m)
}

// readEntry reads m.Key. Every result is judged, because a load that the request joined was made for another client.
func (p *Proxy) readEntry(ctx context.Context, r *httploader.Request, want cache.Want, m *match) error {
	m.verdict = httploader.Usable
	err := p.read(ctx, r, want, m)
	switch held, isForOthers := errors.AsType[*caller.ForOthersError](err); {
	case isForOthers:
		m.entry, _ = httploader.EntryOf(held.Value, held.ContentType)
		m.verdict = httploader.Mismatch
	case err != nil && r.HasFailedForOther(err):
		m.verdict = httploader.Mismatch
	case err != nil || m.isAnswered():
		return err
	case m.found.Kind == cache.Absent && p.isHandler: // another loader or release has stored it
	case m.found.Kind != cache.Value || m.outdated:
		m.verdict = httploader.Pass
	default:
		isUsable := m.judge(r) == httploader.Usable && !m.entry.MustRevalidate()
		invalidated := m.found.Source == cache.FromStale && m.found.Grace == cache.NoGrace
		if invalidated && !isUsable && want.MaxStale != policy.Off {
			want.MaxStale = policy.Off // a copy from stale-ttl will not do, so wait for the load
			return p.readEntry(ctx, r, want, m)
		}
	}
	return nil
}

// judge sets the entry and the verdict for the value that was found.
func (m *match) judge(r *httploader.Request) httploader.Verdict {
	m.entry, _ = httploader.EntryOf(m.found.Value, m.found.ContentType)
	m.verdict = r.Judge(m.entry)
	switch {
	case m.lacksDisk():
		m.verdict = r.JudgeForKey(m.entry)
	case m.verdict == httploader.Validate && m.isOwnResponse():
		m.verdict = httploader.Usable
	case m.verdict == httploader.Usable && m.entry.OnlyIfError() && !m.isOwnResponse() && m.found.Grace == cache.NoGrace:
		m.verdict = httploader.Pass
	}
	return m.verdict
}

// isOwnResponse reports whether the result came from the origin's response to all of this request.
func (m *match) isOwnResponse() bool { return m.isOwnLoad() && m.forwarded }

// isOwnLoad reports whether the result came from a load that this request has led.
func (m *match) isOwnLoad() bool { return m.found.Source == cache.FromLoader && !m.found.Joined }

// read reads m.Key. If that takes a load which this request leads, the origin gets this request.
func (p *Proxy) read(ctx context.Context, r *httploader.Request, want cache.Want, m *match) (err error) {
	if m.client != nil && !m.alone && want == (cache.Want{}) && p.readMemory(ctx, r, m) {
		return nil
	}
	if m.readOnly {
		want.Held = true
	}
	if m.client != nil {
		if m.alone {
			err = m.client.w.AdmitForward()
		} else {
			err = m.client.w.Admit()
		}
		if err != nil {
			return err
		}
		ctx = m.client.w.LoadContext()
	}
	began := time.Now()
	fill, reading := p.newFill(ctx, r, m)
	if m.client != nil && !p.isHandler {
		m.receiver = &receiver{exchange: m.client, leave: fill.Leave}
		fill.Receiver = m.receiver
	}
	if want.Anew && m.client == nil { // a reload by key may replace any variant
		fill.ReplaceAny()
	}
	if m.alone {
		fill.PrepareAlone(m.validation)
		m.found, err = p.cache.ReadAlone(reading, m.Key, m.marker)
	} else {
		m.found, err = p.cache.Read(reading, m.Key, want)
	}
	m.private = fill.Finish()
	m.forwarded = fill.Forwarded()
	if caller.IsOwnFailure(err) && !m.alone {
		err = p.afterOwnFailure(ctx, r, want, m, err)
	} else if m.found.Grace == cache.GraceError && m.client != nil && fill.Led() {
		p.checkOrigin(ctx, r)
	}
	if m.private != nil && err == nil && !m.isOwnLoad() {
		m.private.Close() // the origin failed, and the cache has something better
		m.private = nil
	}
	m.outdated = !m.receiver.isStreaming() && p.joinedTooLate(r, &m.found, began)
	switch {
	case m.readOnly && errors.As(err, new(*cache.ReadError)): // the request needs no Redis
	case errors.Is(err, httploader.ErrOutdated):
		m.outdated = true
	case !errors.Is(err, httploader.ErrAnswered):
		return err
	}
	return nil
}

// readMemory reports whether memory has an entry for m.Key.
func (p *Proxy) readMemory(ctx context.Context, r *httploader.Request, m *match) (hit bool) {
	if p.policy.RefreshWindow != policy.Off { // a refresh needs a Fill
		var fill *httploader.Fill
		if m.client != nil {
			ctx = m.client.w.LoadContext()
		}
		fill, ctx = p.newFill(ctx, r, m)
		defer fill.Finish()
	} else if m.Caller != nil {
		ctx = caller.With(ctx, m.Caller)
	}
	if m.client == nil {
		m.found, hit = p.cache.AtHand(ctx, m.Key)
	} else if compressed := respond.CompressedSource(m.client.namespace, m.client.sent); compressed != nil {
		m.found, hit = compressed.AtHandCompressed(ctx, m.Key)
	} else {
		m.found, hit = m.client.cache.AtHand(ctx, m.Key)
	}
	return hit
}

// newFill is httploader.NewFill for a read of m.Key.
func (p *Proxy) newFill(ctx context.Context, r *httploader.Request, m *match) (*httploader.Fill, context.Context) {
	key := m.Key
	if m.Caller != nil { // the cache makes its entry depend on the plain key, and gives that to the loader
		ctx, key = caller.With(ctx, m.Caller), m.Caller.Key
	}
	fill, ctx := httploader.NewFill(r.WithSpelling(ctx, m.Key), r, key)
	if m.isVariant {
		fill.PrepareSlot(r.Key(), m.index)
	}
	return fill, ctx
}

// joinedTooLate reports whether a read has joined a load whose response had expired before the read began.
func (p *Proxy) joinedTooLate(r *httploader.Request, found *cache.Lookup, began time.Time) bool {
	if found.Source != cache.FromLoader || !found.Joined || p.isHandler {
		return false
	}
	entry, isResponse := httploader.EntryOf(found.Value, found.ContentType)
	return isResponse && r.Judge(entry) == httploader.Usable && entry.ExpiredBefore(began, p.loader)
}
