package l1

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// silence is what a cluster has for a breaker: the slots whose master does not answer. Their
// commands are not sent, and the others notice nothing.
type silence struct {
	slots     atomic.Pointer[[slots]bool] // nil: all answer
	searching atomic.Bool
}

// of reports whether nobody answers for a key.
func (s *silence) of(key string) bool {
	silent := s.slots.Load()
	return silent != nil && silent[slotOf(key)]
}

// around is a name that somebody answers for, if one is soon found: the given one, or else one
// like it.
func (s *silence) around(name string) string {
	const tries = 64
	other := name
	for n := 0; n < tries && s.of(other); n++ {
		other = name + strconv.Itoa(n)
	}
	return other
}

// spare runs do for the items whose master answers. The others fail, and nothing is sent.
func spare[T interface{ name() string }](c *Client, items []T, key func(T) string, do func(...T) ([]reply, []error)) ([]reply, []error) {
	replies, errs := make([]reply, len(items)), make([]error, len(items))
	var at []int
	for i, item := range items {
		if !c.silence.of(key(item)) {
			at = append(at, i)
			continue
		}
		errs[i] = failure(item.name(), ErrDown)
		c.observeFault(ErrDown)
	}
	if len(at) == 0 {
		return replies, errs
	}
	some, failures := do(pick(items, at)...)
	for j, i := range at {
		replies[i], errs[i] = some[j], failures[j]
	}
	return replies, errs
}

// search asks every master whether it answers, and goes on asking while one does not. It is
// begun by any command without an answer, and ends at once if that says nothing of Redis.
func (c *Client) search(why error) {
	if !c.silence.searching.CompareAndSwap(false, true) {
		return
	}
	c.background(func(ctx context.Context) {
		defer c.silence.searching.Store(false)
		began, told := time.Now(), false
		for pause := firstProbe; ; pause = min(2*pause, lastProbe) {
			silent := c.listen(ctx)
			if ctx.Err() != nil {
				return
			}
			c.silence.slots.Store(silent)
			switch {
			case silent == nil && told:
				c.opts.Logger.Info("all Redis Cluster slots are available again", "after", time.Since(began).Round(time.Millisecond))
				return
			case silent == nil:
				return
			case !told:
				told = true
				c.opts.Logger.Warn("some Redis Cluster slots are unavailable; continuing with the others", "error", why)
			}
			if !wait(ctx, pause) {
				return
			}
		}
	})
}

// listen are the slots whose master does not carry out a script; nil: none.
func (c *Client) listen(ctx context.Context) *[slots]bool {
	conn := c.conn.Load()
	all, err := c.shards(ctx, conn)
	if err != nil {
		c.opts.Logger.Debug("failed to get the slot map from any Redis Cluster node", "error", err)
	}
	silent := new([slots]bool)
	for slot := range silent {
		silent[slot] = true
	}
	probes := c.probes(all)
	errs := c.tryEach(ctx, conn, clockScript, probes)
	for _, s := range all {
		without := unanswered(errs[s.master])
		for slot := s.first; slot <= s.last; slot++ {
			silent[slot] = without
		}
	}
	if !slices.Contains(silent[:], true) {
		return nil
	}
	for master, err := range errs {
		if !unanswered(err) { // any of them
			c.tryKey(ctx, conn, refreshScript, probes[master])
			break
		}
	}
	return silent
}

// tryEach runs a script on all masters at once, each on its key.
func (c *Client) tryEach(ctx context.Context, conn *connection, script string, keys map[string]string) map[string]error {
	var mu sync.Mutex
	errs := map[string]error{} // guarded by mu; by master
	var asking sync.WaitGroup
	for master, key := range keys {
		asking.Go(func() {
			err := c.tryKey(ctx, conn, script, key)
			mu.Lock()
			defer mu.Unlock()
			errs[master] = err
		})
	}
	asking.Wait()
	return errs
}

// refreshScript makes the library look for the masters anew, which it does when a server
// says this, but not when one says nothing.
const refreshScript = `return redis.error_reply('TRYAGAIN the masters may have changed')`

// tryKey runs a script on a key's master, over another connection if one was closed.
func (c *Client) tryKey(ctx context.Context, conn *connection, script, key string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.CommandTimeout)
	defer cancel()
	for range 1 + connections {
		err = conn.Do(ctx, conn.B().Eval().Script(script).Numkeys(1).Key(key).Build()).Error()
		if !cutOff(err) {
			break
		}
	}
	return err
}

// probes are keys of nobody, one for each master.
func (c *Client) probes(all shards) map[string]string {
	masters := map[string]bool{}
	for _, s := range all {
		masters[s.master] = true
	}
	probes := map[string]string{}
	for n := 0; len(probes) < len(masters); n++ {
		key := c.opts.KeyPrefix + "{}!probe:" + strconv.Itoa(n)
		if master := all.master(key); master != "" {
			probes[master] = key
		}
	}
	return probes
}
