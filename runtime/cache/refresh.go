package cache

import (
	"context"
	"errors"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/loader"
)

// startRefresh renews a copy whose refresh point has passed, in the background;
// the hit that found it is answered from the copy all the same.
func (c *Cache) startRefresh(reader context.Context, key string, copy *l2.Copy) {
	ctx := c.life
	if c.caused != nil {
		ctx = c.caused(ctx, reader)
	}
	c.start(func() { c.refresh(ctx, key, copy) }) // a closed cache refreshes nothing
}

// refresh reads L1 asking for the refresh token: the one instance of the
// cluster that gets it loads, the others take over what L1 holds. Should the copy still be
// there in the end, because that failed or the stripe was bumped, a hit looks again.
func (c *Cache) refresh(ctx context.Context, key string, copy *l2.Copy) {
	defer func() {
		now := c.l2.Now()
		copy.SetRefresh(c.nextLook(now, copy.L1Until.Sub(now)))
	}()
	r := read{Cache: c, source: c.loader, ctx: ctx, key: key, noted: c.stamps.Note(key)}
	if c.pending.Find(key) != nil {
		return // L1 may hold what was invalidated
	}
	sent := c.l2.Now()
	reading, err := c.l1.Read(c.life, key, c.askRefresh(c.policy.RefreshWindow))
	switch {
	case err != nil:
		c.refreshFailed(err)
	case c.understood(reading) != l1.Hit: // expired or invalidated: the next read loads
		if reading.Granted() { // for a value of another codec
			r.giveBack(reading.Token)
		}
		c.counts.refreshes[refreshGone].Add(1)
		c.l2.Drop(key, r.noted)
	case reading.Granted():
		if err := r.renew(reading); err != nil {
			c.refreshFailed(err)
		}
	default:
		c.counts.refreshes[refreshFollowed].Add(1)
		r.follow(reading, sent)
	}
}

// Why what a refresh loaded is not stored.
var (
	errOutdated = errors.New("the loader returned an older version than the cached one")
	errNoStore  = errors.New("the loader returned a value marked no-store")
)

// renew loads under the refresh token, in a place that is free right now. After a
// failure no instance tries again before the pause is over.
func (r *read) renew(reading l1.Reading) error {
	if err := r.places.takeFree(); err != nil {
		r.giveBack(reading.Token)
		return err
	}
	defer r.places.free()
	r.floor = reading.Entry.Version // whatever becomes of the fill
	asked := r.l2.Now()
	postpone := func() { r.postpone(reading.Token, r.pauseAfter(reading.Left-r.l2.Now().Sub(asked))) }
	loaded, err := r.run(loader.Request{Key: r.key, PreviousVersion: reading.Entry.Version, Background: true}, postpone)
	switch {
	case loaded.late, errors.Is(err, errOverdue): // its token was given back when it became overdue
		return &LoadTimeoutError{r.policy.Loads.Timeout}
	case err == nil && loaded.NoStore:
		err = errNoStore
	case err == nil:
		err = r.refill(reading.Token, loaded)
	}
	if err != nil {
		postpone()
	}
	return err
}

// refill replaces the value, unless the source lags behind it or somebody has written
// meanwhile.
func (r *read) refill(token entry.Token, loaded loaded) error {
	sent := r.l2.Now()
	done, err := r.l1.Fill(r.afterwards(), r.key, token, loaded.Fill)
	r.filled(token, loaded, sent, done, err)
	switch {
	case done.Outdated:
		return errOutdated
	case done.Stored:
		r.counts.refreshes[refreshLoaded].Add(1)
	case err == nil:
		r.counts.refreshes[refreshGone].Add(1)
	}
	return err
}

func (r *read) postpone(token entry.Token, pause time.Duration) {
	r.givenBack(r.l1.Postpone(r.afterwards(), r.key, token, r.policy.LeaseTTL, pause))
}

// follow takes over what L1 holds while another instance refreshes, and looks
// again when that one has had time to fill and before the value ends.
func (r *read) follow(reading l1.Reading, sent l2.Instant) {
	copy := r.copyFor(r.lookupOf(reading), sent)
	if reading.Left <= r.policy.RefreshWindow {
		copy.SetRefresh(r.nextLook(sent, reading.Left))
	}
	r.store(copy)
}

// refreshPause is the least time between two tries to refresh.
func (c *Cache) refreshPause() time.Duration { return max(c.policy.LeaseWait, 100*time.Millisecond) }

// pauseAfter is how long to wait after a try that failed with so much of the value's
// life left. It doubles with each try, whoever made it: it is as long as the window
// has been open.
func (c *Cache) pauseAfter(left time.Duration) time.Duration {
	return max(c.policy.RefreshWindow-left, c.refreshPause())
}

// refreshFailed leaves the copy to expire as it would have; whether the next look may
// load is up to the token.
func (c *Cache) refreshFailed(err error) {
	if c.life.Err() != nil {
		return // it was cut short by the end of the cache
	}
	c.counts.refreshes[refreshFailed].Add(1)
	if c.notices.unrefreshed.Due() {
		c.log.Warn("refresh failed; serving the cached value until it expires", "error", err)
	}
}

// nextLook is when to look again at a value with so much of its life left: when
// whoever refreshes it had time to, and before it ends.
func (c *Cache) nextLook(now l2.Instant, left time.Duration) l2.Instant {
	return now.Add(min(c.refreshPause(), left/2))
}
