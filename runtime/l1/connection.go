package l1

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/runtime/internal/redisconn"
	"github.com/cocache/cocache/runtime/watch"
	"github.com/redis/rueidis"
)

// connection is a client library's client and what was learnt when it was made.
type connection struct {
	rueidis.Client
	servers  []string // where it began
	probeKey string   // nobody's, on a master that answered then
	cluster  bool
	clocks   *clocks        // of a cluster; else nil
	tells    bool           // scripts may publish
	bulk     *connection    // for long trips
	watcher  *watch.Watcher // nil where the server is this process's own

	singleKey atomic.Bool // the server rejects scripts with several keys
}

func (conn *connection) Close() {
	if conn.watcher != nil {
		conn.watcher.Close()
	}
	if conn.bulk != nil {
		conn.bulk.Close()
	}
	conn.Client.Close()
}

// dialClient connects, and learns what the server is and may do.
func (c *Client) dialClient(ctx context.Context) (conn *connection, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("connect: %w", err)
		}
	}()
	servers, err := c.servers(ctx)
	if err != nil {
		return nil, err
	}
	if conn, err = c.newConnection(servers, rueidis.ClientOption{ClientName: "cocache", ConnWriteTimeout: 2 * c.opts.CommandTimeout}); err != nil {
		return nil, err
	}
	if c.opts.Mode == Cluster && !conn.cluster {
		err = errNotCluster
	}
	for _, step := range []func(context.Context, *connection) error{c.findMaster, c.accept, c.mayTell, c.addBulk} {
		if err == nil {
			err = step(ctx, conn)
		}
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	if c.opts.Dial == nil {
		connect := func(o rueidis.ClientOption) (rueidis.Client, error) { return c.newClient(servers, o) }
		conn.watcher = watch.Open(watch.Options{Connect: connect, Timeout: c.opts.CommandTimeout, Logger: c.opts.Logger})
	}
	return conn, nil
}

// addBulk makes the client whose every command has a connection to itself.
func (c *Client) addBulk(_ context.Context, conn *connection) (err error) {
	conn.bulk, err = c.newConnection(conn.servers, rueidis.ClientOption{
		ClientName:            "cocache-bulk",
		ConnWriteTimeout:      2 * mostTimeouts * c.opts.CommandTimeout,
		DisableAutoPipelining: true,
		BlockingPoolSize:      bulkTrips,
		BlockingPoolCleanup:   keepBulk,
		Dialer:                net.Dialer{KeepAlive: keepBulk}, // it seldom asks whether they are well
	})
	if err == nil {
		conn.bulk.clocks = conn.clocks
	}
	return err
}

// connBuffer is each way of a connection; the library's own take a MiB for each, of every server.
const connBuffer = 64 << 10

func (c *Client) newConnection(servers []string, o rueidis.ClientOption) (*connection, error) {
	o.DisableCache = true
	client, err := c.newClient(servers, o)
	if err != nil {
		return nil, err
	}
	conn := &connection{Client: client, servers: servers, cluster: client.Mode() == rueidis.ClientModeCluster}
	if conn.cluster {
		conn.clocks = &clocks{began: time.Now()}
	}
	return conn, nil
}

// newClient makes a client of the library's with what all have in common.
func (c *Client) newClient(servers []string, o rueidis.ClientOption) (rueidis.Client, error) {
	o.InitAddress = servers
	o.SelectDB = c.opts.DB
	o.AuthCredentialsFn = c.serverAuth(o.DisableAutoPipelining)
	o.DialCtxFn = c.dial
	o.TLSConfig = c.opts.TLS // by which it chooses among the ports of a cluster's server
	o.ForceSingleClient = c.opts.Mode == Standalone || c.opts.Mode == Sentinel || c.opts.Dial != nil
	o.DisableRetry = true
	o.ClusterOption.MaxMovedRedirections = 3 // at once; more come with a pause
	o.ReadBufferEachConn, o.WriteBufferEachConn = connBuffer, connBuffer
	o.Dialer.Timeout = c.opts.CommandTimeout
	o.ClientSetInfo = rueidis.DisableClientSetInfo
	client, err := redisconn.NewClient(o)
	if !o.ForceSingleClient && rejectsClusterCommand(err) {
		if len(servers) > 1 {
			return nil, fmt.Errorf("%w: %w", errNotCluster, err)
		}
		o.ForceSingleClient = true
		client, err = redisconn.NewClient(o)
	}
	if err != nil {
		if client != nil { // a forced single client comes even without a connection
			client.Close()
		}
		return nil, err
	}
	return client, nil
}

// errNotCluster is reported rather than picking one of several servers: without an election,
// two instances could pick different primaries and miss each other's invalidations.
var errNotCluster = errors.New("the Redis server is not a cluster node: several addresses need a cluster or mode: sentinel; " +
	"for a single server, list only the primary and use mode: standalone")

// rejectsClusterCommand reports whether connecting failed because CLUSTER is disabled or unknown.
func rejectsClusterCommand(err error) bool {
	reply, ok := errors.AsType[*rueidis.RedisError](err)
	if !ok || faultOf(reply) != faultAnswer {
		return false
	}
	text := strings.ToLower(reply.Error())
	return strings.Contains(text, "cluster") || strings.Contains(text, "command")
}

// dialError marks a connection that failed before the command was sent.
type dialError = redisconn.NotSentError

func (c *Client) dial(ctx context.Context, address string, d *net.Dialer, _ *tls.Config) (conn net.Conn, err error) {
	if c.opts.Dial == nil {
		conn, err = redisconn.Dial(ctx, address, d, c.credentials().TLS)
	} else if conn, err = c.opts.Dial(ctx); err != nil {
		err = &dialError{Err: err}
	}
	if err != nil {
		return nil, err
	}
	c.reviewSoon()
	return yielding{conn, &c.trips}, nil
}

// yielding is a connection that lets others run after a write while many trips are under way. Else
// the library's writer is woken by each command, and makes a system call for each.
type yielding struct {
	net.Conn
	trips *atomic.Int32
}

const manyTrips = 8

func (y yielding) Write(p []byte) (int, error) {
	n, err := y.Conn.Write(p)
	if y.trips.Load() >= manyTrips {
		runtime.Gosched()
	}
	return n, err
}
