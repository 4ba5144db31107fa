// Package transport sends commands to a standalone, sentinel-managed or clustered Redis. It
// connects in the background, follows failovers and fails fast during an outage. It never queues
// a command, and it repeats one only if it is read-only or provably did not run.
//
// It also parses Redis URLs, classifies failures, estimates the servers' clocks and combines concurrent reads. It
// knows no entries, leases or scripts.
package transport

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/internal/wait"
)

// Mode says what the addresses point to. Any other value detects a cluster or a single server.
type Mode string

// The explicit modes.
const (
	Standalone Mode = "standalone"
	Sentinel   Mode = "sentinel"
	Cluster    Mode = "cluster"
)

// Credentials are the connection settings that can be rotated while a client is open.
type Credentials struct {
	Username, Password                 string
	SentinelUsername, SentinelPassword string
	TLS                                *tls.Config // a rotation cannot turn TLS on or off
}

// Options configure a Client. Addresses, Timeout, Logger and WrapError are required.
type Options struct {
	Mode        Mode
	Addresses   []string
	PrimaryName string // as the sentinels know it
	DB          int
	Credentials Credentials
	Rotate      func() Credentials                      // returns the current replacement for Credentials
	Dial        func(context.Context) (net.Conn, error) // replaces the network
	Timeout     time.Duration                           // of a round trip
	KeyPrefix   string                                  // of the keys that probes write
	Sharded     bool                                    // publish with SPUBLISH
	Logger      *slog.Logger
	// WrapError builds the error that is returned for a failed command, which must unwrap to
	// cause. The deadline is zero unless the command was sent by Do.
	WrapError func(op string, cause error, deadline time.Time) error

	CheckEviction func(policy string) error           // can reject a server's maxmemory-policy
	OnConnect     func(context.Context, *Conn) error  // prepares or rejects a Conn before its first use
	OnSuccess     func(op string, took time.Duration) // called for each command that Do completes
	OnFailure     func(kind string)                   // called with the Class.Kind of each failed command
}

// Client is safe for concurrent use.
type Client struct {
	opts      Options
	conn      atomic.Pointer[Conn]
	ready     chan struct{}
	changes   chan struct{} // see Changes
	sentinels *Sentinels    // nil in other modes
	bulk      Semaphore
	inFlight  atomic.Int32 // calls of Do

	breaker      serverBreaker
	slots        slotBreakers
	outage       atomic.Pointer[error] // the cause; nil while Redis is usable
	movedSlot    atomic.Pointer[int]   // see rememberRedirect
	monitoring   atomic.Bool           // monitorSlots is running
	recheckDue   atomic.Bool           // recheckEviction has scheduled a check
	policyLog    sync.Once             // the warning about a hidden maxmemory-policy
	rejectionLog notice.Notice

	policies   atomic.Pointer[[]string]  // see EvictionPolicies
	policiesAt atomic.Pointer[time.Time] // nil while policies is

	stagingPausedAt atomic.Pointer[time.Time] // see PauseStaging

	stringLimit    atomic.Pointer[stringLimit] // see CheckStringSize
	stringLimitLog sync.Once                   // see SuspectStringSize

	mu     sync.Mutex // orders tasks.Go before cancel
	tasks  sync.WaitGroup
	ctx    context.Context
	cancel context.CancelFunc
}

// Open waits up to one timeout for the first connection attempt, and keeps trying in the
// background if that fails.
func Open(opts Options) *Client {
	c := &Client{opts: opts, ready: make(chan struct{}), changes: make(chan struct{}, 1), bulk: make(Semaphore, bulkConns)}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	if opts.Mode == Sentinel {
		// An unresponsive sentinel leaves half of the timeout for connecting to the primary.
		c.sentinels = newSentinels(opts.PrimaryName, opts.Addresses, opts.Timeout/2, c.newSentinelClient)
		c.Go(c.followPrimary)
	}
	firstAttempt, attempted := context.WithTimeout(c.ctx, opts.Timeout)
	c.Go(func(ctx context.Context) {
		defer attempted()
		retry := wait.Backoff{Delay: minRetryDelay, Max: maxConnectDelay}
		for c.connect(ctx) != nil {
			attempted()
			if !retry.Wait(ctx) {
				return
			}
		}
		close(c.ready)
	})
	<-firstAttempt.Done()
	return c
}

// Go runs task on a goroutine that Close cancels and waits for. It returns false, without running
// task, if the client is closed.
func (c *Client) Go(task func(context.Context)) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() != nil {
		return false
	}
	c.tasks.Go(func() { task(c.ctx) })
	return true
}

// GoOrRun is Go for a task that must run. After Close it calls task with a canceled context.
func (c *Client) GoOrRun(task func(context.Context)) {
	if !c.Go(task) {
		task(c.ctx)
	}
}

// Close stops the background tasks and closes the connections. Commands in flight fail.
func (c *Client) Close() {
	c.mu.Lock()
	c.cancel()
	c.mu.Unlock()
	c.tasks.Wait()
	if conn := c.conn.Swap(nil); conn != nil {
		conn.Close()
	}
	if c.sentinels != nil {
		c.sentinels.Close()
	}
}

// Ready is closed once the client has connected for the first time.
func (c *Client) Ready() <-chan struct{} { return c.ready }

// Conn returns the latest connection, even during an outage. It is nil before the first
// connection and after Close.
func (c *Client) Conn() *Conn { return c.conn.Load() }

// IsCluster reports whether the client is connected to a cluster.
func (c *Client) IsCluster() bool {
	conn := c.Conn()
	return conn != nil && conn.Cluster
}

// Usable returns the connection, or the reason why a command must not be sent now.
func (c *Client) Usable(ctx context.Context) (*Conn, error) {
	conn := c.Conn()
	switch {
	case conn == nil:
		return nil, c.withCause(ErrNotConnected)
	case c.breaker.IsOpen():
		return nil, c.withCause(ErrCircuitOpen)
	case ctx.Err() != nil:
		return nil, Abandoned(ctx)
	}
	return conn, nil
}

func (c *Client) withCause(err error) error {
	if cause := c.outage.Load(); cause != nil {
		return fmt.Errorf("%w: %w", err, *cause)
	}
	return err
}

// Slots fetches the cluster's current slot map.
func (c *Client) Slots(ctx context.Context) (SlotMap, error) {
	conn := c.Conn()
	if conn == nil {
		return nil, c.withCause(ErrNotConnected)
	}
	return fetchSlots(ctx, conn, c.opts.Timeout)
}
