package httpcache

// This file serves readers that have only a key: the key API, Redis clients, joins, other loaders
// and verify. They get the response to a plain GET, and never a marker or another client's variant.

import (
	"context"
	"errors"
	"time"
	"unsafe"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/policy"
)

// Get implements directory.Reader.
func (p *Proxy) Get(ctx context.Context, key string) (cache.Lookup, error) {
	return p.Read(ctx, key, cache.Want{})
}

// Peek implements directory.Reader.
func (p *Proxy) Peek(ctx context.Context, key string) (cache.Lookup, error) {
	return p.Read(ctx, key, cache.Want{Held: true})
}

// GetAll implements directory.Reader. Keys whose entries do not suit a plain GET are read one by one.
func (p *Proxy) GetAll(ctx context.Context, keys []string) []cache.Item {
	items, states := p.readTogether(ctx, keys)
	room := p.policy.Limits.MaxBatchBytes
	for i, key := range keys {
		item := &items[i]
		switch {
		case states[i] == itemFound:
			item.Lookup, item.Err = p.finish(ctx, item.Lookup, httploader.Cacheable, item.Err)
		case room < 0:
		case states[i] == itemOutdated:
			r, _ := p.loader.PlainRequest(key)
			found, err := p.readOrigin(ctx, &r, nil)
			item.Lookup, item.Err = p.finish(ctx, found, httploader.ReasonOutdated, err)
		default:
			item.Lookup, item.Err = p.Get(ctx, key)
			if !buffers.Count(ctx, len(item.Lookup.Value)) {
				room = -1
			}
		}
		room -= int64(len(item.Lookup.Value))
		if room < 0 {
			*item = cache.Item{Err: cache.TooMuch(p.policy.Limits.MaxBatchBytes)}
		}
	}
	return items
}

// itemState is what readTogether has achieved for a key.
type itemState uint8

const (
	itemUnread   itemState = iota // it must be read alone
	itemFound                     // it has its value or its error
	itemOutdated                  // it must be requested from the origin
)

// readTogether returns the results that answer a plain GET. It leaves the other items empty.
func (p *Proxy) readTogether(ctx context.Context, keys []string) (items []cache.Item, states []itemState) {
	items, states = make([]cache.Item, len(keys)), make([]itemState, len(keys))
	var together batch
	for i, key := range keys {
		// The load of a batch has only the key, and would ask the origin for that.
		if r, ok := p.loader.PlainRequest(key); ok && r.IsNormal() && r.IsAnonymous() {
			together.add(i, r.Key())
		}
	}
	began := time.Now()
	for n, item := range p.cache.GetAll(ctx, together.names) {
		i := together.indexes[n]
		m := match{Slot: httploader.Slot{Key: together.names[n]}, found: item.Lookup}
		m.entry, _ = httploader.EntryOf(m.found.Value, m.found.ContentType)
		r, ok := p.loader.PlainRequest(m.Key)
		switch {
		case caller.IsOwnFailure(item.Err), errors.As(item.Err, new(*caller.ForOthersError)), ok && r.HasFailedForOther(item.Err):
		case item.Err != nil:
			states[i] = itemFound
		case !ok || r.JudgeForKey(m.entry) != httploader.Usable:
		case p.joinedTooLate(&r, &m.found, began):
			states[i] = itemOutdated
		default:
			states[i] = itemFound
		}
		if states[i] == itemFound {
			items[i] = cache.Item{Lookup: m.found, Err: item.Err}
		}
	}
	return items, states
}

// Read implements directory.Reader.
func (p *Proxy) Read(ctx context.Context, key string, want cache.Want) (cache.Lookup, error) {
	var reason httploader.Reason
	found, err := p.readPlain(ctx, key, want, &reason)
	return p.finish(ctx, found, reason, err)
}

// finish counts a read, and removes gzip from a response whose origin has only that coding. A Redis
// client or another loader gets no headers, and could not tell that the body has one.
func (p *Proxy) finish(ctx context.Context, found cache.Lookup, reason httploader.Reason, err error) (cache.Lookup, error) {
	entry, _ := httploader.EntryOf(found.Value, found.ContentType)
	unwrap(&found, entry)
	p.cache.CountReadAs(&found, err, func(c cause.Cause) cause.Cause {
		if c == cause.Unfilled && found.Source == cache.FromLoader { // see lookupOfOwn
			return cause.NotCached.With(reason.String())
		}
		return c
	})
	if err != nil || p.isHandler {
		return found, err
	}
	value, err := p.loader.Decoded(ctx, entry)
	if value != nil {
		found.Value, found.Derived, found.LocalTTL = stringOf(value), nil, 0 // it is no longer the copy in memory
	}
	return found, err
}

// stringOf takes over value, because a copy would count toward no budget.
func stringOf(value []byte) string { return unsafe.String(unsafe.SliceData(value), len(value)) }

// readPlain sets reason for a response that is not stored.
func (p *Proxy) readPlain(ctx context.Context, key string, want cache.Want, reason *httploader.Reason) (cache.Lookup, error) {
	r, ok := p.loader.RequestFor(ctx, key)
	if !ok && want.Held {
		return cache.Lookup{Kind: cache.Unpopulated}, nil
	} else if !ok {
		return cache.Lookup{}, &cache.InvalidError{What: "key", Text: p.loader.KeySyntax()}
	}
	var m match
	err := p.find(ctx, &r, want, &m)
	if err == nil && !want.Held && p.loadsAlone(&m) {
		m = m.next()
		err = p.readAlone(ctx, &r, &m)
	}
	if m.private != nil {
		*reason = m.private.Reason
	} else if m.verdict != httploader.Usable {
		*reason = m.passReason(&r)
	}
	if m.private != nil || m.entry.Flags&httpvalue.FlagValidate != 0 { // the recorded entry is only a marker
		cache.DependOnUnstored(ctx)
	}
	switch {
	case m.private != nil && p.isHandler:
		return lookupOfOwn(m.private.Value), nil
	case m.private != nil, m.outdated:
	case err != nil, m.verdict == httploader.Usable, m.found.Kind != cache.Value && !m.readOnly && m.verdict != httploader.Mismatch:
		return m.found, err
	case want.Held:
		return cache.Lookup{Kind: cache.Unpopulated}, nil
	}
	return p.readOrigin(ctx, &r, m.private)
}

// readOrigin returns the origin's response as a value that is not stored. resp is nil unless it has arrived already.
func (p *Proxy) readOrigin(ctx context.Context, r *httploader.Request, resp *httploader.Response) (cache.Lookup, error) {
	cache.DependOnUnstored(ctx) // also if the request fails, because the loader may then return a fallback
	value, err := p.loader.Uncached(ctx, r, resp)
	if err != nil {
		return cache.Lookup{}, err
	}
	return lookupOfOwn(value), nil
}

// Policy implements verify.Cache.
func (p *Proxy) Policy() policy.Policy { return p.policy }

// LoadUncached implements verify.Cache.
func (p *Proxy) LoadUncached(ctx context.Context, key string) (cache.Lookup, error) {
	if r, ok := p.loader.RequestFor(ctx, key); ok {
		return p.loadUncached(ctx, &r, key)
	}
	return p.cache.LoadUncached(ctx, key)
}

func (p *Proxy) loadUncached(ctx context.Context, r *httploader.Request, key string) (cache.Lookup, error) {
	fill, ctx := httploader.NewFill(ctx, r, key)
	found, err := p.cache.LoadUncached(ctx, key)
	if resp := fill.Finish(); resp != nil {
		resp.Close()
	}
	entry, _ := httploader.EntryOf(found.Value, found.ContentType)
	unwrap(&found, entry)
	return found, err
}
