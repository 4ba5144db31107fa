package l1

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/frame"
)

// EachKey hands out the keys that the namespace has in Redis, some at a time, until
// visit fails or ctx ends. Those that are there all the time come at least once; visit may
// remove them. In a cluster one whose slot moves meanwhile may be missed, and a master that
// does not answer is an error once the others are done.
func (n *Namespace) EachKey(ctx context.Context, visit func(keys []string) error) error {
	return n.client.redis.Scan(ctx, n.prefix, visit)
}

// TellReset has every instance drop all its copies, this one included.
func (n *Namespace) TellReset(ctx context.Context) error {
	number, _, _, _ := n.sender.Announcement(time.Now())
	return n.client.publish(ctx, n.channel, string(frame.AppendReset(nil, n.node, number)))[0]
}
