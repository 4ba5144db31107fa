package httpcache

import (
	"context"
	"errors"
	"time"

	"github.com/cocache/cocache/host/internal/proxy/respond"
	"github.com/cocache/cocache/internal/caller"
	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
)

// maxMismatches is how many entries a request tries, the URL's own included, before it goes to the
// origin without being cached.
const maxMismatches = 5

// match is the outcome of a lookup.
type match struct {
	client   *exchange // nil for a reader that has only a key
	receiver *receiver // of the last read that could wait for a load

	key     string
	who     *caller.Caller // that the read of key needs; may be nil
	found   cache.Lookup
	entry   httploader.Entry
	verdict httploader.Verdict
	// isVariant reports that key is not the first that the request has read.
	isVariant bool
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
	isMarker := m.verdict == httploader.Validate || m.verdict == httploader.Pass && m.entry.Kind != httpvalue.Complete
	return isMarker && m.found.Kind == cache.Value && !m.readOnly && !m.outdated
}

// loadsAlone reports whether a lookup must be followed by readAlone. Every call of a handler is a load.
func (p *Proxy) loadsAlone(m *match) bool {
	return m.verdict != httploader.Usable && !m.isAnswered() && (p.isHandler || m.foundMarker())
}

// next returns the match for readAlone.
func (m *match) next() match {
	next := match{client: m.client, key: m.key, who: m.who, isVariant: m.isVariant, alone: true}
	if m.foundMarker() {
		next.marker = m.found.Value
	}
	return next
}

// validationOf returns what makes a request conditional on the entry that was found.
func validationOf(found cache.Lookup) *httploader.Validation {
	head, _ := httploader.EntryOf(found.Value, found.ContentType)
	return &httploader.Validation{ETag: head.Get("Etag"), Entry: func() httploader.Entry {
		value, _ := found.Derived.Whole(found.Value) // memory may have only its compressed form
		whole, _ := httploader.EntryOf(value, found.ContentType)
		return whole
	}}
}

// readAlone loads m.key for this request alone. Unless that fails, m has a private response or a usable one.
func (p *Proxy) readAlone(ctx context.Context, r *httploader.Request, m *match) error {
	err := p.read(ctx, r, cache.Want{}, m)
	if httploader.HasFailedForOther(r, err) { // the key backs off after that
		m.key, m.who = httploader.NextKey(r, m.entry, 1)
		m.marker = ""
		err = p.read(ctx, r, cache.Want{}, m)
	}
	m.entry, _ = httploader.EntryOf(m.found.Value, m.found.ContentType)
	m.verdict = httploader.Usable
	if m.entry.Kind != httpvalue.Complete && !p.isHandler {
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
	case m.entry.Reason() == httploader.Cacheable && httploader.IsForOtherRequest(m.entry, r):
		return httploader.ReasonOwnRequest
	}
	return m.entry.PassReason()
}

// find reads the URL's entry and then its variants, until one applies to the request. Every result
// is judged, because a load that the request joined was made for another client.
func (p *Proxy) find(ctx context.Context, r *httploader.Request, want cache.Want, m *match) error {
	m.key, m.who = httploader.FirstKey(r)
	m.readOnly = !httploader.MayFill(r)
	for mismatches := 0; ; {
		switch err := p.read(ctx, r, want, m); {
		case err != nil && httploader.HasFailedForOther(r, err):
			m.verdict = httploader.Mismatch
		case err != nil || m.isAnswered():
			return err
		case m.found.Kind == cache.Absent && p.isHandler: // another loader or release has stored it
			m.verdict = httploader.Usable
			return nil
		case m.found.Kind != cache.Value || m.outdated:
			m.verdict = httploader.Pass
			return nil
		default:
			m.entry, _ = httploader.EntryOf(m.found.Value, m.found.ContentType)
			m.verdict = r.Judge(m.entry)
		}
		switch invalidated := m.found.Source == cache.FromStale && m.found.Grace == cache.NoGrace; {
		case m.verdict == httploader.Validate && m.isOwnResponse():
			m.verdict = httploader.Usable
			return nil
		case m.verdict == httploader.Usable && m.entry.OnlyIfError() && !m.isOwnResponse() && m.found.Grace == cache.NoGrace:
			m.verdict = httploader.Pass
			return nil
		case invalidated && (m.verdict != httploader.Usable || m.entry.MustRevalidate()) && want.MaxStale != policy.Off:
			want.MaxStale = policy.Off // a copy from stale-ttl will not do, so wait for the load
			continue
		case m.verdict != httploader.Mismatch:
			return nil
		}
		mismatches, want.Anew = mismatches+1, false
		m.key, m.who = httploader.NextKey(r, m.entry, mismatches)
		m.isVariant = true
		if mismatches == maxMismatches || m.who == nil && len(m.key) > p.policy.Limits.MaxKeyBytes {
			return nil
		}
	}
}

// isOwnResponse reports whether the result came from the origin's response to all of this request.
func (m *match) isOwnResponse() bool { return m.isOwnLoad() && m.forwarded }

// isOwnLoad reports whether the result came from a load that this request has led.
func (m *match) isOwnLoad() bool { return m.found.Source == cache.FromLoader && !m.found.Joined }

// read reads m.key. If that takes a load which this request leads, the origin gets this request.
func (p *Proxy) read(ctx context.Context, r *httploader.Request, want cache.Want, m *match) (err error) {
	if m.client != nil && !m.alone && want == (cache.Want{}) && p.readMemory(ctx, r, m) {
		return nil
	}
	if m.readOnly {
		want.Held = true
	}
	if m.client != nil {
		ctx = m.client.w.LoadContext()
	}
	began := time.Now()
	fill, reading := p.newFill(ctx, r, m)
	if m.client != nil && !p.isHandler {
		m.receiver = &receiver{exchange: m.client, leave: fill.Leave}
		fill.Receiver = m.receiver
	}
	if m.alone {
		httploader.Alone(fill, m.validation)
		m.found, err = p.cache.ReadAlone(reading, m.key, m.marker)
	} else {
		m.found, err = p.cache.Read(reading, m.key, want)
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

// readMemory reports whether memory has an entry for the client.
func (p *Proxy) readMemory(ctx context.Context, r *httploader.Request, m *match) (hit bool) {
	if p.policy.RefreshWindow != policy.Off { // a refresh needs a Fill
		var fill *httploader.Fill
		fill, ctx = p.newFill(m.client.w.LoadContext(), r, m)
		defer fill.Finish()
	} else if m.who != nil {
		ctx = caller.With(ctx, m.who)
	}
	if compressed := respond.CompressedSource(m.client.namespace, m.client.r); compressed != nil {
		m.found, hit = compressed.AtHandCompressed(ctx, m.key)
	} else {
		m.found, hit = m.client.cache.AtHand(ctx, m.key)
	}
	return hit
}

// newFill is httploader.NewFill for a read of m.key.
func (p *Proxy) newFill(ctx context.Context, r *httploader.Request, m *match) (*httploader.Fill, context.Context) {
	if m.who != nil { // the cache makes its entry depend on the plain key, and gives that to the loader
		return httploader.NewFill(httploader.WithSpelling(caller.With(ctx, m.who), r, m.key), r, m.who.Key)
	}
	fill, ctx := httploader.NewFill(httploader.WithSpelling(ctx, r, m.key), r, m.key)
	fill.Preview = cache.Preview
	if m.isVariant {
		url := r.Key()
		// The cache records the read as a dependency, and stores nothing if it fails or finds nothing.
		fill.Depend = func(ctx context.Context) { _, _ = p.cache.Peek(ctx, url) }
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
