package httpcache

// This file tells the failure of one client's request from that of the origin. The load of a plain request
// decides: only its failure reaches other clients, backs the key off, and counts for the circuit breaker.

import (
	"context"

	"github.com/cocache/cocache/internal/caller"
	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/runtime/cache"
)

// maxPlainReads limits the attempts of a waiter, each of which may join the load of yet another failing
// client. After them, it asks the origin itself.
const maxPlainReads = 3

// afterOwnFailure continues a read whose load has failed with some client's request. The client that
// has sent it keeps the error. Any other gets the result of a plain request, which all of them share.
func (p *Proxy) afterOwnFailure(ctx context.Context, r *httploader.Request, want cache.Want, isVariant bool, m *match, failure error) error {
	plain, key := httploader.Plain(r), m.key
	want.Anew = false
	readPlain := func(ctx context.Context) (cache.Lookup, error) {
		fill, ctx := p.newFill(ctx, plain, key, isVariant)
		found, err := p.cache.Read(ctx, key, want)
		if resp := fill.Finish(); resp != nil {
			resp.Close()
		}
		return found, err
	}
	if m.forwarded || m.receiver.isStreaming() {
		go func() { _, _ = readPlain(context.WithoutCancel(ctx)) }() // it ends with the load, which Close of the cache waits for
		return failure
	}
	for range maxPlainReads {
		found, err := readPlain(ctx)
		if !caller.IsOwnFailure(err) {
			m.found = found
			m.found.Joined = true // it is not the response to this request
			return err
		}
	}
	return httploader.ErrOutdated
}
