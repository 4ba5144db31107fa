package l1

import (
	"context"
	"fmt"
	"math/bits"
	"sync/atomic"

	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/cocache/cocache/runtime/watch"
)

// session is the protocol's state for one transport.Conn. Reconnecting starts a new one.
type session struct {
	scriptsPublish atomic.Bool    // otherwise the client publishes after each write (I7)
	singleKey      atomic.Bool    // the server rejects scripts with several keys
	watcher        *watch.Watcher // nil for an in-process server

	probeRejected bool // on connecting
	heartbeats    uint // since then; used only by retryPublishProbe
}

func sessionOf(conn *transport.Conn) *session { return conn.Session.(*session) }

func (s *session) Close() {
	if s.watcher != nil {
		s.watcher.Close()
	}
}

// startSession finds out how invalidations can be published. Some ACLs and managed services deny
// PUBLISH in scripts, and a sharded channel is not always on the node of the script's key.
func (c *Client) startSession(ctx context.Context, conn *transport.Conn) error {
	s := &session{}
	err := c.probePublish(ctx, conn)
	switch {
	case err == nil:
		s.scriptsPublish.Store(!c.opts.Sharded)
	case c.opts.Sharded:
		return fmt.Errorf("test SPUBLISH, which broadcast: sharded requires: %w", err)
	case unreached(err):
		return fmt.Errorf("test PUBLISH from a script: %w", err)
	default:
		s.probeRejected = true
		c.opts.Logger.Warn("Redis rejected a test PUBLISH from a script; until it accepts one, invalidations are published after each write "+
			"and are lost if this process crashes in between", "error", err)
	}
	if c.opts.Dial == nil {
		s.watcher = watch.Open(watch.Options{Connect: conn.NewClient, Timeout: c.opts.CommandTimeout, Logger: c.opts.Logger})
	}
	conn.Session = s
	return nil
}

// retryPublishProbe is called at each heartbeat, because a rejection may have been temporary. It
// probes at heartbeats 1, 2, 4, 8 and so on, so that a permanent one does not fill the ACL log.
func (c *Client) retryPublishProbe(ctx context.Context) {
	conn, err := c.redis.Usable(ctx)
	if err != nil {
		return
	}
	s := sessionOf(conn)
	if !s.probeRejected || s.scriptsPublish.Load() {
		return
	}
	if s.heartbeats++; bits.OnesCount(s.heartbeats) != 1 {
		return
	}
	c.redis.Go(func(ctx context.Context) { // must not delay the next heartbeat
		if c.probePublish(ctx, conn) == nil && !s.scriptsPublish.Swap(true) {
			c.opts.Logger.Info("Redis now accepts PUBLISH from scripts; invalidations are published atomically with each write")
		}
	})
}

func (c *Client) probePublish(ctx context.Context, conn *transport.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, c.opts.CommandTimeout)
	defer cancel()
	if c.opts.Sharded {
		return conn.Do(ctx, conn.B().Spublish().Channel(conn.ProbeKey).Message("").Build()).Error()
	}
	_, errs := sendScripts(ctx, conn, []call{{probeScript, []string{conn.ProbeKey}, []string{c.opts.KeyPrefix + "!probe:{b}"}}})
	return errs[0]
}

// Probe checks readiness: scripts can write on every primary and have not lost the permission to
// publish. Trouble describes its errors.
func (c *Client) Probe(ctx context.Context) error {
	conn, err := c.redis.Usable(ctx)
	if err != nil {
		return err
	}
	if err = c.redis.Probe(ctx, conn); err == nil && sessionOf(conn).scriptsPublish.Load() {
		publishErr := c.probePublish(ctx, conn)
		if class := classify(publishErr); class.Replied && !class.Rerouting {
			err = fmt.Errorf("publish from a script: %w", publishErr)
		}
	}
	c.redis.LogRejection(err)
	return err
}
