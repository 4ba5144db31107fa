package l1

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/redis/rueidis"
)

// slots is how many a cluster has.
const slots = 16384

// slotOf is where a cluster keeps a name. All of it counts: our keys have an empty tag, and
// our channels none.
func slotOf(name string) int {
	var sum uint16 // CRC-16/XMODEM, half a byte at a time
	for i := range len(name) {
		sum = sum<<4 ^ (sum>>12^uint16(name[i]>>4))*0x1021
		sum = sum<<4 ^ (sum>>12^uint16(name[i]&15))*0x1021
	}
	return int(sum % slots)
}

// shard is a range of slots and their master.
type shard struct {
	first, last int
	master      string // host:port
}

// shards are those of a cluster, as one of its servers said.
type shards []shard

// master is the one of a key or channel; "" when its slot has none that is known.
func (s shards) master(name string) string {
	slot := slotOf(name)
	at := slices.IndexFunc(s, func(s shard) bool { return s.first <= slot && slot <= s.last })
	if at < 0 {
		return ""
	}
	return s[at].master
}

// whole reports whether every slot has a master.
func (s shards) whole() bool {
	owned := 0
	for _, shard := range s {
		owned += shard.last - shard.first + 1
	}
	return owned == slots
}

// shards asks one of the servers who has which slots, and all others if that has not said so in
// a tenth of a command's time.
func (c *Client) shards(ctx context.Context, conn *connection) (shards, error) {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithTimeout(ctx, c.opts.CommandTimeout)
	defer cancel()
	type answer struct {
		shards
		error
	}
	nodes := conn.Nodes()
	answers := make(chan answer, len(nodes))
	var later time.Duration
	for address, node := range nodes {
		pause := later
		later = c.opts.CommandTimeout / 10
		asking.Go(func() {
			if !wait(ctx, pause) {
				answers <- answer{nil, ctx.Err()}
				return
			}
			s, err := readShards(node.Do(ctx, node.B().ClusterSlots().Build()), address)
			answers <- answer{s, err}
		})
	}
	err := errors.New("no cluster node reported any slots")
	for range nodes {
		a := <-answers
		if len(a.shards) > 0 {
			return a.shards, nil
		}
		err = errors.Join(err, a.error)
	}
	return nil, err
}

// readShards reads an answer of CLUSTER SLOTS: per range its first and last slot, and its
// servers from the master on, each with host and port. One that does not know its own host
// is where it was asked.
func readShards(r rueidis.RedisResult, asked string) (all shards, err error) {
	ranges, err := r.ToArray()
	if err != nil {
		return nil, err
	}
	own, _, err := net.SplitHostPort(asked)
	if err != nil {
		return nil, err
	}
	for _, r := range ranges {
		parts, err := r.ToArray()
		if err != nil || len(parts) < 3 {
			return nil, fmt.Errorf("invalid slot range: %d parts, %v", len(parts), err)
		}
		first, err1 := parts[0].AsInt64()
		last, err2 := parts[1].AsInt64()
		master, err3 := parts[2].ToArray()
		if err := errors.Join(err1, err2, err3); err != nil || len(master) < 2 || first < 0 || last >= slots {
			return nil, fmt.Errorf("invalid slot range: %d to %d, %v", first, last, err)
		}
		port, err := master[1].AsInt64()
		if err != nil {
			return nil, fmt.Errorf("invalid cluster node port: %w", err)
		}
		host, err := master[0].ToString()
		if err != nil || host == "" {
			host = own
		}
		all = append(all, shard{int(first), int(last), net.JoinHostPort(host, strconv.FormatInt(port, 10))})
	}
	return all, nil
}

// Owners asks the cluster for the server of each sharded channel, which belongs to a slot as
// a key does: only the slot's own servers pass its messages on. "" is none.
func (c *Client) Owners(ctx context.Context) (server func(channel string) string, err error) {
	conn := c.conn.Load()
	if conn == nil {
		return nil, failure("get cluster slots", c.because(ErrAway))
	}
	s, err := c.shards(ctx, conn)
	if err != nil {
		return nil, failure("get cluster slots", err)
	}
	c.announcer.shards.Store(&s)
	return s.master, nil
}
