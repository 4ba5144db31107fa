package l2

// Look is Get for people: it leaves no trace in what gives way for room.
func (t *Tier) Look(key string) (*Copy, Instant, bool) {
	filters := t.filters.Load() // first, as in Get
	copies := t.copies.cache.Load()
	if copies == nil {
		return nil, 0, false
	}
	e, ok := copies.GetEntryQuietly(key)
	if !ok {
		return nil, 0, false
	}
	now := t.Now()
	return e.Value, now, e.Value.live(now) && filters.pass(key, e.Value)
}

// RefreshAt is when a hit should start a refresh; ok is false when none should.
func (c *Copy) RefreshAt() (at Instant, ok bool) {
	at = Instant(c.refreshAt.Load())
	return at, at != 0
}
