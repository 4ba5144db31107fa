package l1

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/redis/rueidis"
)

// DeleteKeys deletes the keys that start with KeyPrefix + "{}" + prefix and that match accepts,
// whatever they hold. match and deleted get keys without KeyPrefix + "{}". deleted is called for
// each key that existed.
//
// It waits for the fleet's running scan, and then shares one with all pending invalidations. It
// publishes no invalidations. If it returns nil, every key that existed throughout is gone, also
// after a slot migration. After an error, call it again.
func (c *Client) DeleteKeys(ctx context.Context, prefix string, match func(key string) bool, deleted func(key string)) error {
	r := &removal{prefix: prefix, visit: func(keys []string) error {
		keys = slices.DeleteFunc(keys, func(key string) bool { return !match(key) })
		return c.deleteKeys(ctx, keys, deleted)
	}}
	defer c.sweeper.enqueue(r)()
	return c.sweeper.await(ctx, r.result)
}

func (c *Client) deleteKeys(ctx context.Context, keys []string, deleted func(key string)) error {
	for batch := range slices.Chunk(keys, transport.BatchCommands) {
		commands := make([]deletion, len(batch))
		for i, key := range batch {
			commands[i] = deletion(c.opts.KeyPrefix + "{}" + key)
		}
		existed, errs := transport.Do(ctx, c.redis, 0, commands, sendDeletions)
		for i, key := range batch {
			if errs[i] == nil && existed[i] {
				deleted(key)
			}
		}
		if err := cmp.Or(errs...); err != nil {
			return err
		}
	}
	return nil
}

// removal is a call of DeleteKeys that waits for a scan.
type removal struct {
	prefix string
	visit  func(keys []string) error

	mu    sync.Mutex // held during visit, so that nothing is deleted after the call has returned
	ended bool       // guarded by mu
	err   error      // guarded by mu
}

// offer passes on the removal's part of a page, whose keys lack the given prefix.
func (r *removal) offer(prefix string, rests []string) {
	var keys []string
	for _, rest := range rests {
		if strings.HasPrefix(rest, r.prefix[len(prefix):]) {
			keys = append(keys, prefix+rest)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ended {
		r.err = r.visit(keys)
		r.ended = r.err != nil
	}
}

// end sets the result, unless there is one.
func (r *removal) end(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ended {
		r.ended, r.err = true, err
	}
}

func (r *removal) result() (ended bool, _ error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ended, r.err
}

// deletion is the command that deletes one key. In a cluster, the keys of a DEL must share a slot.
type deletion string

func (deletion) Op() string     { return "del" }
func (d deletion) Key() string  { return string(d) }
func (deletion) ReadOnly() bool { return false }

func sendDeletions(ctx context.Context, conn *transport.Conn, keys []deletion) ([]bool, []error) {
	commands := make(rueidis.Commands, len(keys))
	for i, key := range keys {
		commands[i] = conn.B().Del().Key(string(key)).Build()
	}
	existed, errs := make([]bool, len(keys)), make([]error, len(keys))
	for i, reply := range conn.DoMulti(ctx, commands...) {
		existed[i], errs[i] = reply.AsBool()
	}
	return existed, errs
}
