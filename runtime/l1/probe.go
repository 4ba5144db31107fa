package l1

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/redis/rueidis"
)

// Probe stores something by a script, on every master, which is what readiness means: a server
// may answer PING and refuse scripts, or have no memory left for what is new. Trouble puts its
// errors into words for everybody.
func (c *Client) Probe(ctx context.Context) error {
	conn := c.conn.Load()
	if why := c.absent(conn); why != nil {
		return why
	}
	err := c.probeWrite(ctx, conn)
	if err == nil && conn.tells {
		err = c.probePublish(ctx, conn)
	}
	c.logRejection(err)
	return err
}

// probePublish detects that scripts have lost the permission to publish, which fails every write.
func (c *Client) probePublish(ctx context.Context, conn *connection) error {
	ctx, cancel := context.WithTimeout(ctx, c.opts.CommandTimeout)
	defer cancel()
	if err := c.publishFromScript(ctx, conn); answered(err) && !moving(err) {
		return fmt.Errorf("publish from a script: %w", err)
	}
	return nil
}

func (c *Client) publishFromScript(ctx context.Context, conn *connection) error {
	_, errs := c.attempt(ctx, conn, []call{{probeScript, []string{conn.probeKey}, []string{c.opts.KeyPrefix + "!probe:{b}"}}})
	return errs[0]
}

func (c *Client) probeWrite(ctx context.Context, conn *connection) error {
	if conn.cluster {
		return c.probeMasters(ctx, conn)
	}
	err := c.run(ctx, conn, storeScript)
	if said, ok := errors.AsType[*rueidis.RedisError](err); ok && needsRedial(said) { // which hits do not find out
		c.judge(conn, []error{said})
	}
	return err
}

// errNotWhole: some of a cluster's slots have no master that answers.
var errNotWhole = errors.New(reasonClusterDown)

// partError is that of some of a cluster's slots; the others are served.
type partError struct{ error }

func (e partError) Unwrap() error { return e.error }

// InPart reports whether an error of Probe leaves some masters of a cluster that can be used.
func InPart(err error) bool { return errors.As(err, new(partError)) }

func (c *Client) probeMasters(ctx context.Context, conn *connection) (failed error) {
	if silent := c.silence.slots.Load(); silent != nil {
		return ofPart(errNotWhole, slices.Contains(silent[:], false))
	}
	all, err := c.shards(ctx, conn)
	if err != nil {
		return fmt.Errorf("get cluster slots: %w", err)
	}
	if !all.whole() {
		failed = errNotWhole
	}
	some := false
	for master, err := range c.tryEach(ctx, conn, storeScript, c.probes(all)) {
		if unanswered(err) {
			c.search(err)
			err = fmt.Errorf("%w: %w", errNotWhole, err)
		}
		if some = some || err == nil; err != nil {
			failed = fmt.Errorf("run a script on %s: %w", master, err)
		}
	}
	return ofPart(failed, some)
}

func ofPart(err error, othersServe bool) error {
	if err != nil && othersServe {
		return partError{err}
	}
	return err
}

// Scripts that tell the time. The first writes without a change, which a replica refuses.
const (
	clockScript = `local t = redis.call('TIME') redis.call('DEL', KEYS[1]) return {t[1], t[2]}`
	storeScript = `local t = redis.call('TIME') redis.call('SET', KEYS[1], '', 'PX', 1000) return {t[1], t[2]}`
)

// findMaster probes a new connection. Of a cluster any master that answers will do.
func (c *Client) findMaster(ctx context.Context, conn *connection) error {
	conn.probeKey = c.opts.KeyPrefix + "!probe:{a}"
	first := c.probe(ctx, conn)
	if first == nil || !conn.cluster {
		return first
	}
	all, err := c.shards(ctx, conn)
	probes := c.probes(all)
	for master, err := range c.tryEach(ctx, conn, clockScript, probes) {
		if err == nil {
			conn.probeKey = probes[master]
			return c.probe(ctx, conn)
		}
	}
	return errors.Join(first, err)
}

// probe asks whether conn leads to a master that answers.
func (c *Client) probe(ctx context.Context, conn *connection) error {
	return c.run(ctx, conn, clockScript)
}

func (c *Client) run(ctx context.Context, conn *connection, script string) error {
	ctx, cancel := context.WithTimeout(ctx, c.opts.CommandTimeout)
	defer cancel()
	now, err := readTime(conn.Do(ctx, conn.B().Eval().Script(script).Numkeys(1).Key(conn.probeKey).Build()))
	if err != nil {
		return fmt.Errorf("run a script: %w", err)
	}
	c.clock.learn(now)
	return nil
}
