package capability

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/cocache/cocache/runtime/diagnosis/outbound"
	"github.com/cocache/cocache/runtime/loader"
)

// FetchCounts are a Fetcher's requests since it was made. Only Forward counts each redirect as one.
type FetchCounts struct {
	OK     uint64 // there was a response; for Forward, one with a status below 500 that did not break off
	Denied uint64 // the configuration does not allow it
	Failed uint64 // all others
	// Of those that failed: how many the limits ended.
	OverRequests, OverBytes uint64
}

type fetchCounts struct{ ok, denied, failed, overRequests, overBytes atomic.Uint64 }

func (c *fetchCounts) add(err error) {
	switch {
	case err == nil:
		c.ok.Add(1)
		return
	case errors.Is(err, ErrDenied):
		c.denied.Add(1)
		return
	}
	c.failed.Add(1)
	var limit *loader.Error
	if !errors.As(err, &limit) {
		return
	}
	switch limit.Limit {
	case loader.LimitHTTPRequests:
		c.overRequests.Add(1)
	case loader.LimitHTTPBytes:
		c.overBytes.Add(1)
	}
}

// begin notes a request under the origin that the configuration allows, because the label that a
// wildcard matches may be a key.
func (f *Fetcher) begin(ctx context.Context, h *hop) *outbound.Request {
	allowed, _ := f.origins.find(h.origin)
	return outbound.Begin(ctx, h.method, allowed.String())
}

// transferError returns err, unless the origin has answered and a limit or a rule has refused the response.
func transferError(status int, err error) error {
	if err == nil || status != 0 && (isRedirect(status) || !errors.As(err, new(*NetworkError))) {
		return nil
	}
	return err
}

// Counts tells them; those of nil are zero.
func (f *Fetcher) Counts() FetchCounts {
	if f == nil {
		return FetchCounts{}
	}
	c, redirected := &f.counts, f.redirectClient.Counts()
	return FetchCounts{OK: c.ok.Load() + redirected.OK, Denied: c.denied.Load() + redirected.Denied, Failed: c.failed.Load() + redirected.Failed,
		OverRequests: c.overRequests.Load(), OverBytes: c.overBytes.Load()}
}
