package l1

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/internal/redisconn"
	"github.com/redis/rueidis"
)

// Sentinels choose the master. A connection is made to the one that they name, and made
// anew when they name another, in the same way as when Redis was lost.
type Sentinels struct {
	Master             string // by which name they know the servers
	Username, Password string // theirs
}

// errNoMaster: they were asked in vain.
var errNoMaster = errors.New("the Redis sentinels did not report a primary")

// askAgain is how often the sentinels are asked while all is well. A master that has lost
// its place may live on and take writes, which are lost.
const askAgain = time.Second

// sentinel is one of them.
type sentinel struct {
	address string
	client  func() rueidis.Client // made by who asks first
}

func (c *Client) openSentinels() {
	for _, address := range c.opts.Addresses {
		c.sentinels = append(c.sentinels, c.newSentinel(address))
	}
	c.background(c.followMaster)
}

func (c *Client) newSentinel(address string) sentinel {
	return sentinel{address, sync.OnceValue(func() rueidis.Client {
		// A forced single client comes without a connection, too: the first question tells why.
		client, _ := redisconn.NewClient(rueidis.ClientOption{
			InitAddress:         []string{address},
			ForceSingleClient:   true,
			PipelineMultiplex:   -1, // one connection
			ReadBufferEachConn:  16 << 10,
			WriteBufferEachConn: 1 << 10,
			AuthCredentialsFn:   c.sentinelAuth,
			ClientName:          "cocache",
			ClientSetInfo:       rueidis.DisableClientSetInfo,
			DialCtxFn:           c.dial,
			Dialer:              net.Dialer{Timeout: c.opts.CommandTimeout / 2},
			ConnWriteTimeout:    c.opts.CommandTimeout,
			DisableRetry:        true,
			DisableCache:        true,
		})
		return client
	})}
}

// choice is a master, and the number of the election that it won.
type choice struct {
	address string
	epoch   int64
}

// ask for the number first: if an election ends in between, its winner counts for too little.
func (s sentinel) ask(ctx context.Context, name string) (choice, error) {
	b := s.client().B()
	said := s.client().DoMulti(ctx, b.Arbitrary("SENTINEL", "MASTER", name).Build(), b.SentinelGetMasterAddrByName().Master(name).Build())
	master, err := said[0].AsStrMap()
	if err != nil {
		return choice{}, fmt.Errorf("%s: %w", s.address, err)
	}
	epoch, err := strconv.ParseInt(master["config-epoch"], 10, 64)
	if err != nil {
		return choice{}, fmt.Errorf("%s: config-epoch: %w", s.address, err)
	}
	at, err := said[1].AsStrSlice()
	if err != nil || len(at) != 2 {
		return choice{}, fmt.Errorf("%s: invalid primary address %q: %v", s.address, at, err)
	}
	return choice{net.JoinHostPort(at[0], at[1]), epoch}, nil
}

// master asks all sentinels at once, of whom enough must answer. One that was cut off still names
// the former master, so the latest election counts. Half the time of a command is theirs: one that
// is silent leaves the other half to connect.
func (c *Client) master(ctx context.Context, enough int) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.CommandTimeout/2)
	defer cancel()
	choices, errs := make([]choice, len(c.sentinels)), make([]error, len(c.sentinels))
	var asked sync.WaitGroup
	for i, s := range c.sentinels {
		asked.Go(func() { choices[i], errs[i] = s.ask(ctx, c.opts.Sentinels.Master) })
	}
	asked.Wait()
	var latest choice
	answers := 0
	for i, ch := range choices {
		if errs[i] != nil {
			continue
		}
		if answers++; answers == 1 || ch.epoch > latest.epoch {
			latest = ch
		}
	}
	if answers < enough {
		return "", fmt.Errorf("%w %s: %w", errNoMaster, c.opts.Sentinels.Master, errors.Join(errs...))
	}
	return latest.address, nil
}

// servers are where to connect.
func (c *Client) servers(ctx context.Context) ([]string, error) {
	if old := c.conn.Load(); old != nil && old.cluster { // those of the configuration may be gone by now
		return slices.AppendSeq(slices.Clone(c.opts.Addresses), maps.Keys(old.Nodes())), nil
	}
	if c.opts.Mode != Sentinel {
		return c.opts.Addresses, nil
	}
	master, err := c.master(ctx, 1)
	return []string{master}, err
}

// followMaster leaves a master that the sentinels have replaced, if half of them answer: the
// others may know of a later election. While there is none to leave, who connects asks them.
func (c *Client) followMaster(ctx context.Context) {
	for wait(ctx, askAgain) {
		conn := c.conn.Load()
		if conn == nil || c.breaker.isOpen() {
			continue
		}
		master, err := c.master(ctx, (len(c.sentinels)+1)/2)
		switch {
		case err != nil:
			if ctx.Err() == nil && c.unguided.Due() {
				c.opts.Logger.Warn("too few sentinels responded; a Redis failover may go undetected", "known", conn.servers[0], "error", err)
			}
		case master != conn.servers[0] && c.breaker.record(false, true):
			c.opts.Logger.Warn("Redis failed over; connecting to the new primary", "from", conn.servers[0], "to", master)
			c.recover(ctx)
		}
	}
}
