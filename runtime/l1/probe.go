package l1

import (
	"context"
	"errors"
	"fmt"
)

// Probe stores something by a script, on every master, which is what readiness means: a server
// may answer PING and refuse scripts, or have no memory left for what is new. Trouble puts its
// errors into words for everybody.
func (c *Client) Probe(ctx context.Context) error {
	conn := c.conn.Load()
	if why := c.absent(conn); why != nil {
		return why
	}
	if conn.cluster {
		return c.probeMasters(ctx, conn)
	}
	return c.run(ctx, conn, storeScript)
}

// errNotWhole: some of a cluster's slots have no master that answers.
var errNotWhole = errors.New(troubles[faultCluster])

func (c *Client) probeMasters(ctx context.Context, conn *connection) error {
	if c.silence.slots.Load() != nil {
		return errNotWhole
	}
	all, err := c.shards(ctx, conn)
	if err != nil {
		return fmt.Errorf("ask for slots: %w", err)
	}
	for master, err := range c.tryEach(ctx, conn, storeScript, c.probes(all)) {
		if unanswered(err) {
			c.search(err)
			err = fmt.Errorf("%w: %w", errNotWhole, err)
		}
		if err != nil {
			return fmt.Errorf("run a script on %s: %w", master, err)
		}
	}
	return nil
}

// Scripts that tell the time. The first writes without a change, which a replica refuses.
const (
	clockScript = `local t = redis.call('TIME') redis.call('DEL', KEYS[1]) return {t[1], t[2]}`
	storeScript = `local t = redis.call('TIME') redis.call('SET', KEYS[1], '', 'PX', 1000) return {t[1], t[2]}`
)

// probeKey is nobody's.
func (c *Client) probeKey() string { return c.opts.KeyPrefix + "!probe:{a}" }

// probe asks whether conn leads to a master that answers.
func (c *Client) probe(ctx context.Context, conn *connection) error {
	return c.run(ctx, conn, clockScript)
}

func (c *Client) run(ctx context.Context, conn *connection, script string) error {
	ctx, cancel := context.WithTimeout(ctx, c.opts.CommandTimeout)
	defer cancel()
	now, err := readTime(conn.Do(ctx, conn.B().Eval().Script(script).Numkeys(1).Key(c.probeKey()).Build()))
	if err != nil {
		return fmt.Errorf("run a script: %w", err)
	}
	c.clock.learn(now)
	return nil
}
