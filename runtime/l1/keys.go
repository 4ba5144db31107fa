package l1

import "context"

// EachKey hands out the keys that the namespace has in Redis, some at a time, until
// visit fails or ctx ends. Those that are there all the time come at least once; visit may
// remove them. In a cluster one whose slot moves meanwhile may be missed, and a master that
// does not answer is an error once the others are done.
func (n *Namespace) EachKey(ctx context.Context, visit func(keys []string) error) error {
	return n.client.redis.Scan(ctx, n.prefix, visit)
}
