package transport

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/internal/wait"
)

const (
	// policyMaxAge is how long a change of maxmemory-policy can go unnoticed by EvictionPolicies.
	policyMaxAge = time.Second
	// policyWait keeps a server that does not answer from delaying writes to the others.
	policyWait = 100 * time.Millisecond
)

// checkEviction passes each server's maxmemory-policy to Options.CheckEviction. It accepts a server
// that hides its policy, and skips one that is unreachable until that is dialed again.
func (c *Client) checkEviction(ctx context.Context, conn *Conn) error {
	if c.opts.CheckEviction == nil {
		return nil
	}
	for _, policy := range c.readPolicies(ctx, conn) {
		if err := c.opts.CheckEviction(policy); err != nil {
			return evictionError{Err: err}
		}
	}
	return nil
}

// EvictionPolicies returns the maxmemory-policy of each server, as last reported. The first call after
// policyMaxAge asks again. There are none without Options.CheckEviction. The caller must not modify them.
func (c *Client) EvictionPolicies() []string {
	conn, readAt, now := c.Conn(), c.policiesAt.Load(), time.Now()
	if conn == nil || readAt == nil {
		return nil
	}
	if now.Sub(*readAt) > policyMaxAge && c.policiesAt.CompareAndSwap(readAt, new(now)) {
		read, done := context.WithTimeout(c.ctx, policyWait)
		c.GoOrRun(func(ctx context.Context) {
			defer done()
			c.readPolicies(ctx, conn)
		})
		<-read.Done()
	}
	return *c.policies.Load()
}

// readPolicies remembers its result for EvictionPolicies, unless no server has answered.
func (c *Client) readPolicies(ctx context.Context, conn *Conn) (policies []string) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.Timeout)
	defer cancel()
	for _, node := range conn.Nodes() {
		info, err := node.Do(ctx, node.B().Info().Section("memory").Build()).ToString()
		if class := ClassOf(err); class.Outage || class.AuthFailed {
			continue
		}
		policy, found := infoField(info, "maxmemory_policy")
		if !found {
			c.policyLog.Do(func() {
				c.opts.Logger.Warn("Redis does not report its maxmemory-policy; make sure that it does not evict keys", "error", err)
			})
			continue
		}
		policies = append(policies, policy)
	}
	if len(policies) > 0 {
		c.policies.Store(&policies)
		c.policiesAt.Store(new(time.Now()))
	}
	return policies
}

func infoField(info, name string) (value string, found bool) {
	_, rest, found := strings.Cut(info, name+":")
	value, _, _ = strings.Cut(rest, "\r")
	return value, found
}

// MemoryLimits calls visit with the maxmemory-policy, the maxmemory and the memory that counts toward it,
// of each primary that reports a policy.
func (c *Client) MemoryLimits(ctx context.Context, visit func(policy string, maxBytes, usedBytes int64)) error {
	ctx, cancel := context.WithTimeout(ctx, c.opts.Timeout)
	defer cancel()
	nodes, err := c.primaries(ctx)
	if err != nil {
		return err
	}
	for _, node := range nodes {
		info, err := node.Do(ctx, node.B().Info().Section("memory").Build()).ToString()
		if err != nil {
			return err
		}
		if policy, found := infoField(info, "maxmemory_policy"); found {
			bytes := func(name string) int64 {
				text, _ := infoField(info, "\n"+name)
				n, _ := strconv.ParseInt(text, 10, 64) // 0 if the server hides it
				return n
			}
			visit(policy, bytes("maxmemory"), max(bytes("used_memory")-bytes("mem_not_counted_for_evict"), 0))
		}
	}
	return nil
}

// PrimariesInfo returns the fields of the default INFO sections of each primary.
func (c *Client) PrimariesInfo(ctx context.Context) (servers []map[string]string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.Timeout)
	defer cancel()
	nodes, err := c.primaries(ctx)
	if err != nil {
		return nil, err
	}
	for _, node := range nodes {
		info, err := node.Do(ctx, node.B().Info().Build()).ToString()
		if err != nil {
			return nil, err
		}
		fields := map[string]string{}
		for line := range strings.Lines(info) {
			if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
				fields[name] = value
			}
		}
		servers = append(servers, fields)
	}
	return servers, nil
}

// recheckEviction schedules one check for a burst of dials. rueidis redials on its own, and the
// server may have restarted with other settings.
func (c *Client) recheckEviction() {
	if c.opts.CheckEviction == nil || c.Conn() == nil || !c.recheckDue.CompareAndSwap(false, true) {
		return
	}
	c.Go(func(ctx context.Context) {
		if !wait.Sleep(ctx, minRetryDelay) {
			return
		}
		c.recheckDue.Store(false)
		if err := c.checkEviction(ctx, c.Conn()); err != nil && c.breaker.Trip() {
			c.outage.Store(&err)
			c.opts.Logger.Error(Describe(err)+"; continuing without Redis", "error", err)
			c.reconnect(ctx)
		}
	})
}
