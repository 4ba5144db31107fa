package l1

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/internal/backoff"
)

// orphan is a lease that may be in Redis and that nobody will fill: the answer that granted it was
// lost, or so was its fill or release. The key's readers would wait until it ends, on every instance
// and long after Redis answers again. To give it back does no harm, since that compares its token (I5).
type orphan struct {
	release call
	since   time.Time
}

// Orphans beyond these bounds end by themselves.
const (
	mostOrphans = 10_000
	orphanAge   = time.Minute
)

type orphans struct {
	mu      sync.Mutex
	waiting []orphan // guarded by mu; while there are any, somebody is about to take them
}

// orphaned is the token that a failed call may have left under its key; "": none.
func orphaned(c call, err error) string {
	switch unknown := outcomeUnknown(err); {
	case c.script == readScript && unknown, c.script == fillScript && unknown:
		return c.args[0]
	case c.script == reclaimScript && unknown:
		return c.args[1]
	case c.script == releaseScript && c.args[1] == forGood && unreached(err):
		return c.args[0]
	}
	return ""
}

// noteOrphans has what failed calls may have left given back.
func (c *Client) noteOrphans(calls []call, errs []error) {
	for i, err := range errs {
		if err == nil {
			continue
		}
		if token := orphaned(calls[i], err); token != "" {
			c.adopt(orphan{call{releaseScript, calls[i].keys, []string{token, forGood}}, time.Now()})
		}
	}
}

func (c *Client) adopt(o orphan) {
	c.orphans.mu.Lock()
	defer c.orphans.mu.Unlock()
	if len(c.orphans.waiting) == mostOrphans || time.Since(o.since) > orphanAge {
		return
	}
	if c.orphans.waiting = append(c.orphans.waiting, o); len(c.orphans.waiting) == 1 {
		c.redis.Go(c.releaseOrphans)
	}
}

// releaseOrphans gives back those that wait, after a command's time. One that is younger is given
// back once more: what takes its lease may still be on the way.
func (c *Client) releaseOrphans(ctx context.Context) {
	if !backoff.Sleep(ctx, c.opts.CommandTimeout) {
		return
	}
	c.orphans.mu.Lock()
	all, began := c.orphans.waiting, time.Now()
	c.orphans.waiting = nil
	c.orphans.mu.Unlock()
	for some := range slices.Chunk(all, keysPerTrip) {
		calls := make([]call, len(some))
		for i, o := range some {
			calls[i] = o.release
		}
		_, errs := c.do(ctx, size(calls), calls...)
		for i, o := range some {
			if unreached(errs[i]) || began.Sub(o.since) < c.opts.CommandTimeout {
				c.adopt(o)
			}
		}
	}
}
