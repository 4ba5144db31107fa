package l1

import "context"

// EachKey calls visit with pages of the keys that the namespace has in Redis, until visit fails or
// ctx ends. visit may remove them. If EachKey returns nil, every key that existed throughout came
// at least once, also during a slot migration or a failover. A primary that does not respond is an
// error once the others are done. Concurrent calls on one Client share scans, so a slow visit
// delays the other callers.
func (n *Namespace) EachKey(ctx context.Context, visit func(keys []string) error) error {
	return n.client.scanner.Scan(ctx, n.prefix, visit)
}
