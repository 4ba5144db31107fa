package httpcache

// This file serves readers that have only a key: the key API, Redis clients, joins, other loaders
// and verify. They get the response to a plain GET, and never a marker or another client's variant.

import (
	"context"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/runtime/cache"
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
	keys = slices.Clone(keys)
	for i, key := range keys {
		if r, ok := p.loader.PlainRequest(key); ok {
			keys[i] = r.Key()
		}
	}
	items, room := p.cache.GetAll(ctx, keys), p.policy.Limits.MaxBatchBytes
	for i, key := range keys {
		item := &items[i]
		entry, _ := httploader.EntryOf(item.Lookup.Value, item.Lookup.ContentType)
		if r, ok := p.loader.PlainRequest(key); item.Err == nil && (!ok || r.Judge(entry) != httploader.Usable) {
			item.Lookup, item.Err = p.Get(ctx, key)
		} else {
			p.cache.CountRead(&item.Lookup, item.Err)
			p.decode(&item.Lookup)
		}
		if room -= int64(len(item.Lookup.Value)); room < 0 {
			*item = cache.Item{Err: cache.TooMuch(p.policy.Limits.MaxBatchBytes)}
		}
	}
	return items
}

// Read implements directory.Reader.
func (p *Proxy) Read(ctx context.Context, key string, want cache.Want) (cache.Lookup, error) {
	found, err := p.readPlain(ctx, key, want)
	p.cache.CountRead(&found, err)
	p.decode(&found)
	return found, err
}

// decode removes gzip from a response whose origin has only that coding. A Redis client or another
// loader gets no headers, and could not tell that the body has one.
func (p *Proxy) decode(found *cache.Lookup) {
	e, _ := httploader.EntryOf(found.Value, found.ContentType)
	if !strings.Contains(strings.ToLower(e.Get("Content-Encoding")), "gzip") {
		return
	}
	if value, err := httpvalue.Encode(e.Meta, e.Header(), []byte(e.Body), p.policy.Limits.MaxValueBytes); err == nil {
		found.Value, found.Derived, found.LocalTTL = string(value), nil, 0 // it is no longer the copy in memory
	}
}

func (p *Proxy) readPlain(ctx context.Context, key string, want cache.Want) (cache.Lookup, error) {
	r, ok := p.loader.PlainRequest(key)
	if !ok && want.Held {
		return cache.Lookup{Kind: cache.Unpopulated}, nil
	} else if !ok {
		return cache.Lookup{}, &cache.InvalidError{What: "key", Text: p.loader.KeySyntax()}
	}
	var m match
	switch err := p.find(ctx, &r, want, &m); {
	case m.private != nil:
	case err != nil, m.verdict == httploader.Usable, m.found.Kind != cache.Value:
		return m.found, err
	case want.Held:
		return cache.Lookup{Kind: cache.Unpopulated}, nil
	}
	value, err := p.loader.Uncached(ctx, &r, m.private)
	if err != nil {
		return cache.Lookup{}, err
	}
	return cache.Lookup{Kind: cache.Value, Source: cache.FromLoader, Value: string(value), ContentType: httpvalue.ContentType}, nil
}

// Policy implements verify.Cache.
func (p *Proxy) Policy() policy.Policy { return p.policy }

// LoadUncached implements verify.Cache.
func (p *Proxy) LoadUncached(ctx context.Context, key string) (cache.Lookup, error) {
	return p.cache.LoadUncached(ctx, key)
}
