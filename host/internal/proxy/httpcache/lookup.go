package httpcache

import (
	"context"
	"errors"
	"time"

	"github.com/cocache/cocache/host/internal/proxy/respond"
	"github.com/cocache/cocache/internal/caller"
	"github.com/cocache/cocache/internal/httploader"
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
	found   cache.Lookup
	entry   httploader.Entry
	verdict httploader.Verdict
	// readOnly reports that the request may not fill, so that nothing is loaded for it.
	readOnly bool
	// forwarded is Fill.Forwarded of the last read.
	forwarded bool
	// outdated reports that the request has joined a load whose response it must not get.
	outdated bool
	// private is the origin's response to this very request, which no entry holds. It takes
	// precedence over the other fields and over an error, and must be closed.
	private *httploader.Response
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
	m.key = r.Key()
	m.readOnly = !httploader.MayFill(r)
	for mismatches := 0; ; {
		if err := p.read(ctx, r, want, mismatches > 0, m); err != nil || m.private != nil || m.receiver.isStreaming() {
			return err
		}
		if m.found.Kind != cache.Value || m.outdated {
			m.verdict = httploader.Pass
			return nil
		}
		m.entry, _ = httploader.EntryOf(m.found.Value, m.found.ContentType)
		m.verdict = r.Judge(m.entry)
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
		if m.key = r.VariantKey(m.entry, mismatches); mismatches == maxMismatches || len(m.key) > p.policy.Limits.MaxKeyBytes {
			return nil
		}
	}
}

// isOwnResponse reports whether the result came from the origin's response to all of this request.
func (m *match) isOwnResponse() bool { return m.isOwnLoad() && m.forwarded }

// isOwnLoad reports whether the result came from a load that this request has led.
func (m *match) isOwnLoad() bool { return m.found.Source == cache.FromLoader && !m.found.Joined }

// read reads m.key. If that takes a load which this request leads, the origin gets this request.
func (p *Proxy) read(ctx context.Context, r *httploader.Request, want cache.Want, isVariant bool, m *match) (err error) {
	if m.client != nil && want == (cache.Want{}) && p.readMemory(ctx, r, isVariant, m) {
		return nil
	}
	if m.readOnly {
		want.Held = true
	}
	if m.client != nil {
		ctx = m.client.w.LoadContext()
	}
	began := time.Now()
	fill, reading := p.newFill(ctx, r, m.key, isVariant)
	if m.client != nil {
		m.receiver = &receiver{exchange: m.client, leave: fill.Leave}
		fill.Receiver = m.receiver
	}
	m.found, err = p.cache.Read(reading, m.key, want)
	m.private = fill.Finish()
	m.forwarded = fill.Forwarded()
	if caller.IsOwnFailure(err) {
		err = p.afterOwnFailure(ctx, r, want, isVariant, m, err)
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
func (p *Proxy) readMemory(ctx context.Context, r *httploader.Request, isVariant bool, m *match) (hit bool) {
	if p.policy.RefreshWindow != policy.Off { // a refresh needs a Fill
		var fill *httploader.Fill
		fill, ctx = p.newFill(m.client.w.LoadContext(), r, m.key, isVariant)
		defer fill.Finish()
	}
	if compressed := respond.CompressedSource(m.client.namespace, m.client.r); compressed != nil {
		m.found, hit = compressed.AtHandCompressed(ctx, m.key)
	} else {
		m.found, hit = m.client.cache.AtHand(ctx, m.key)
	}
	return hit
}

// newFill is httploader.NewFill for a read of the cache.
func (p *Proxy) newFill(ctx context.Context, r *httploader.Request, key string, isVariant bool) (*httploader.Fill, context.Context) {
	fill, ctx := httploader.NewFill(ctx, r, key)
	fill.Preview = cache.Preview
	if isVariant {
		url := r.Key()
		// The cache records the read as a dependency, and stores nothing if it fails or finds nothing.
		fill.Depend = func(ctx context.Context) { _, _ = p.cache.Peek(ctx, url) }
	}
	return fill, ctx
}

// joinedTooLate reports whether a read has joined a load whose response had expired before the read began.
func (p *Proxy) joinedTooLate(r *httploader.Request, found *cache.Lookup, began time.Time) bool {
	if found.Source != cache.FromLoader || !found.Joined {
		return false
	}
	entry, isResponse := httploader.EntryOf(found.Value, found.ContentType)
	return isResponse && r.Judge(entry) == httploader.Usable && entry.ExpiredBefore(began, p.loader)
}
