package cache

import "slices"

// KeyApartFrom returns a key that shares its stamp with none of the others. The hash has a random seed, so
// any fixed key would share one in about one run of 4,096.
func KeyApartFrom(c *Cache, others ...string) string {
	key := "k"
	sharesStamp := func(other string) bool { return c.stamps.Note(other).Stripe() == c.stamps.Note(key).Stripe() }
	for slices.ContainsFunc(others, sharesStamp) {
		key += "k"
	}
	return key
}

// FillBacklog stands for the results that other namespaces are storing, until undo is called.
func FillBacklog() (undo func()) {
	fillBacklog.Add(maxFillBacklog)
	return func() { fillBacklog.Add(-maxFillBacklog) }
}
