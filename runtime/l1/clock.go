package l1

import (
	"cmp"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/rueidis"
)

// clock estimates the Redis server's clock: the last time that it told plus
// what has passed here since, by the monotonic clock. It feeds not-after only;
// nothing that decides correctness compares it with anything but the server's
// own clock.
type clock struct {
	mu     sync.Mutex
	server int64     // guarded by mu; ms, 0: never told
	heard  time.Time // guarded by mu; when server was told
}

func (c *clock) learn(server int64) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.server, c.heard = server, now
}

// after is the server's time a duration from now, in ms.
func (c *clock) after(d time.Duration) int64 {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.server + (now.Sub(c.heard) + d).Milliseconds()
}

// clocks are those of a cluster's servers, which each go by their own, kept by slot. Where a
// slot's has not been told yet that of the slowest counts: a command may begin too late by its
// server's clock, and is then sent again, but never after its caller gave up.
type clocks struct {
	began time.Time
	ahead [slots]atomic.Int64 // ns that the server was ahead of began; 0: never told
	least atomic.Int64
}

func (c *clocks) learn(slot int, server int64) {
	ahead := int64(time.Duration(server)*time.Millisecond - time.Since(c.began))
	c.ahead[slot].Store(ahead)
	for {
		least := c.least.Load()
		if least != 0 && least <= ahead || c.least.CompareAndSwap(least, ahead) {
			return
		}
	}
}

// after is the time of a slot's server a duration from now, in ms; known is false before any
// server told its own.
func (c *clocks) after(slot int, d time.Duration) (ms int64, known bool) {
	ahead := cmp.Or(c.ahead[slot].Load(), c.least.Load())
	return (time.Duration(ahead) + time.Since(c.began) + d).Milliseconds(), ahead != 0
}

// learn notes the time that a key's server told.
func (c *Client) learn(conn *connection, key string, server int64) {
	if conn.clocks != nil {
		conn.clocks.learn(slotOf(key), server)
		return
	}
	c.clock.learn(server)
}

// latest tells when a call may begin at the latest, by its server's clock.
type latest func(call) string

// notAfter is a deadline for calls. The millisecond in which it falls is too late already.
func (c *Client) notAfter(conn *connection, deadline time.Time) latest {
	if conn.clocks == nil {
		one := strconv.FormatInt(c.clock.after(time.Until(deadline))-1, 10)
		return func(call) string { return one }
	}
	return func(call call) string {
		return strconv.FormatInt(c.after(conn, call.key(), time.Until(deadline))-1, 10)
	}
}

// after is the time of a key's server a duration from now, in ms.
func (c *Client) after(conn *connection, key string, d time.Duration) int64 {
	if conn != nil && conn.clocks != nil {
		if ms, known := conn.clocks.after(slotOf(key), d); known {
			return ms
		}
	}
	return c.clock.after(d)
}

// readTime reads an answer like that of TIME, in ms.
func readTime(r rueidis.RedisResult) (int64, error) {
	t, err := r.AsIntSlice()
	if err != nil {
		return 0, err
	}
	if len(t) != 2 {
		return 0, fmt.Errorf("unexpected TIME reply: %v", t)
	}
	return t[0]*1000 + t[1]/1000, nil
}
