// Package l1 is the shared tier: Redis or Valkey, one key per entry, changed
// only by the scripts of package lua, which it alone calls.
//
// It guarantees that no token is ever sent twice unless the answer proves that
// the script did not run, that a command whose caller gave up changes nothing
// afterwards (not-after), and that writes are neither retried nor queued while
// Redis is away: each failure is an *Error that says whether the command may
// have run. It decides nothing: when to read, wait, load or fill is package
// cache's.
package l1

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/runtime/audit"
	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/notice"
	"github.com/redis/rueidis"
)

// ErrAway: there is no connection to Redis yet, or no longer.
var ErrAway = errors.New("not connected to Redis")

// Mode is how the addresses are to be understood.
type Mode string

const (
	Auto       Mode = "auto" // ask the server
	Standalone Mode = "standalone"
	Sentinel   Mode = "sentinel" // of those who know the server
	Cluster    Mode = "cluster"
)

// Options say where Redis is.
type Options struct {
	Mode               Mode // Auto
	Addresses          []string
	DB                 int
	Username, Password string
	Sentinels          Sentinels   // of mode Sentinel
	TLS                *tls.Config // to sentinels, too
	// Credentials, if set, is called for every new connection and once a minute for open ones.
	// Its result replaces the user names, passwords and TLS above. It is called concurrently.
	Credentials func() Credentials
	// Dial replaces the network, for a server in this process.
	Dial           func(ctx context.Context) (net.Conn, error)
	CommandTimeout time.Duration // 1s
	KeyPrefix      string        // of every key and channel; DefaultKeyPrefix
	Heartbeat      time.Duration // between two announcements of what was published; 5s
	// Sharded has invalidations published on sharded channels, which costs every server of a
	// cluster only its own, and cannot be done by the scripts. It needs Mode Cluster.
	Sharded bool
	Glances Glances // GlanceWherePaying
	// Accept is told what a server may drop when its memory is full (maxmemory-policy),
	// at each connection, and may refuse it. May be nil.
	Accept   func(evictionPolicy string) error
	Logger   *slog.Logger // slog.Default()
	Observer Observer     // may be nil
}

// DefaultKeyPrefix begins every key and channel unless configured otherwise.
const DefaultKeyPrefix = "cocache:"

// Client is the connection to Redis. It connects by itself, in the background
// when Redis is away, and is safe for concurrent use.
type Client struct {
	opts    Options
	conn    atomic.Pointer[connection]
	clock   clock
	breaker breaker
	silence silence
	ready   chan struct{}         // closed once connected
	trouble atomic.Pointer[error] // why Redis cannot be used; nil while it can
	review  atomic.Bool           // one is due
	trips   atomic.Int32          // under way
	life    context.Context
	stop    context.CancelFunc

	announcer  announcer
	orphans    orphans
	untold     notice.Notice
	rejected   notice.Notice
	compressor codec.Compressor
	bulk       places
	sentinels  []sentinel
	unguided   notice.Notice // by sentinels

	mu      sync.Mutex
	closed  bool                             // guarded by mu
	stopped sync.WaitGroup                   // Add under mu while not closed
	lent    map[rueidis.DedicatedClient]bool // guarded by mu; connections given out
}

// Open starts a client. It tries to connect for up to one command timeout and
// goes on trying in the background, so that a service can start without its
// Redis.
func Open(opts Options) *Client {
	if opts.CommandTimeout <= 0 {
		opts.CommandTimeout = time.Second
	}
	if opts.Logger == nil {
		opts.Logger = slog.Default()
	}
	if opts.KeyPrefix == "" {
		opts.KeyPrefix = DefaultKeyPrefix
	}
	if opts.Heartbeat <= 0 {
		opts.Heartbeat = 5 * time.Second
	}
	if opts.Observer == nil {
		opts.Observer = noObserver{}
	}
	c := &Client{opts: opts, ready: make(chan struct{}), bulk: make(places, bulkTrips), lent: map[rueidis.DedicatedClient]bool{},
		announcer: announcer{pulses: map[string]*audit.Pulse{}}}
	c.life, c.stop = context.WithCancel(context.Background())
	if opts.Mode == Sentinel {
		c.openSentinels()
	}
	first := make(chan struct{})
	c.background(func(ctx context.Context) { c.connect(ctx, first) })
	c.background(c.announceAlways)
	select {
	case <-first:
	case <-time.After(opts.CommandTimeout):
	}
	return c
}

// background runs task, which ends with its context, on a goroutine that Close
// waits for; false when the client is closed.
func (c *Client) background(task func(context.Context)) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.stopped.Go(func() { task(c.life) })
	return true
}

// Close ends the connection; commands in flight fail.
func (c *Client) Close() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.stop()
	c.stopped.Wait()
	if conn := c.conn.Swap(nil); conn != nil {
		conn.Close()
	}
	for _, s := range c.sentinels {
		s.client().Close()
	}
}

// Ready is closed when the client has connected for the first time.
func (c *Client) Ready() <-chan struct{} { return c.ready }

const (
	firstRetry = 100 * time.Millisecond
	lastRetry  = 2 * time.Second
)

// connect tries until it succeeds or ctx ends; first is closed after the first
// try. Once made, the library's client reconnects by itself.
func (c *Client) connect(ctx context.Context, first chan struct{}) {
	pause := firstRetry
	logged := "" // the last cause
	for try := 1; ; try++ {
		conn, err := c.dialClient(ctx)
		if err == nil {
			c.trouble.Store(nil)
			c.conn.Store(conn)
			close(c.ready)
		} else {
			c.trouble.Store(&err)
		}
		if try == 1 {
			close(first)
		}
		if err == nil {
			return
		}
		if cause := Trouble(err); cause != logged {
			logged = cause
			c.opts.Logger.Warn(cause+"; retrying", "addresses", c.opts.Addresses, "error", err)
		}
		if !wait(ctx, pause) {
			return
		}
		pause = min(2*pause, lastRetry)
	}
}

// wait lets a pause pass; false when ctx ended before.
func wait(ctx context.Context, pause time.Duration) bool {
	select {
	case <-time.After(pause):
		return true
	case <-ctx.Done():
		return false
	}
}

// absent says why nothing can be sent at the moment; nil when it can.
func (c *Client) absent(conn *connection) error {
	switch {
	case conn == nil:
		return c.because(ErrAway)
	case c.breaker.isOpen():
		return c.because(ErrDown)
	default:
		return nil
	}
}

// unsendable is absent for a caller who may have gone.
func (c *Client) unsendable(ctx context.Context, conn *connection) error {
	if why := c.absent(conn); why != nil {
		return why
	}
	if ctx.Err() != nil {
		return notSent(ctx)
	}
	return nil
}

// because is absence with its reason, where one is known.
func (c *Client) because(absence error) error {
	if why := c.trouble.Load(); why != nil {
		return fmt.Errorf("%w: %w", absence, *why)
	}
	return absence
}

// Cluster reports whether Redis is one of several servers.
func (c *Client) Cluster() bool {
	conn := c.conn.Load()
	return conn != nil && conn.cluster
}

// Subscriber returns a dedicated connection for the invalidation channels, to a server or
// to any if that is "", and the function that gives it up.
func (c *Client) Subscriber(server string) (rueidis.DedicatedClient, func(), error) {
	conn := c.conn.Load()
	if conn == nil {
		return nil, nil, c.because(ErrAway)
	}
	var node rueidis.Client = conn
	if server != "" {
		if node = conn.Nodes()[server]; node == nil { // until a command is sent there
			return nil, nil, fmt.Errorf("%s is not a known cluster node", server)
		}
	}
	d, cancel := node.Dedicate()
	giveUp := func() {
		c.mu.Lock()
		delete(c.lent, d)
		c.mu.Unlock()
		cancel()
	}
	c.mu.Lock()
	c.lent[d] = true
	c.mu.Unlock()
	if c.conn.Load() != conn { // made anew meanwhile, and this one not recalled
		giveUp()
		return nil, nil, ErrAway
	}
	return d, giveUp, nil
}

// recall closes the connections that were given out.
func (c *Client) recall() {
	c.mu.Lock()
	lent := slices.Collect(maps.Keys(c.lent))
	c.mu.Unlock()
	for _, d := range lent {
		d.Close()
	}
}
