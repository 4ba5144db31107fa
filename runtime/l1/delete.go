package l1

import (
	"cmp"
	"context"
	"slices"

	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/redis/rueidis"
)

// DeleteKeys deletes the keys that start with KeyPrefix + "{}" + prefix and that match accepts,
// whatever they hold. match and deleted get keys without KeyPrefix + "{}". deleted is called for
// each key that existed.
//
// It publishes no invalidations. If it returns nil, every key that existed throughout is gone, also
// after a slot migration. After an error, call it again.
func (c *Client) DeleteKeys(ctx context.Context, prefix string, match func(key string) bool, deleted func(key string)) error {
	root := c.opts.KeyPrefix + "{}"
	return c.scanner.Scan(ctx, root+prefix, func(rests []string) error {
		var keys []deletion
		for _, rest := range rests {
			if key := prefix + rest; match(key) {
				keys = append(keys, deletion(root+key))
			}
		}
		for batch := range slices.Chunk(keys, transport.BatchCommands) {
			existed, errs := transport.Do(ctx, c.redis, 0, batch, sendDeletions)
			for i, key := range batch {
				if errs[i] == nil && existed[i] {
					deleted(string(key[len(root):]))
				}
			}
			if err := cmp.Or(errs...); err != nil {
				return err
			}
		}
		return nil
	})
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
