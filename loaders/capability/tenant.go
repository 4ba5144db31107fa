package capability

import (
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/loader"
)

// Tenant is the owner of a loader. The loaders of a process whose tenants have the same name share
// the limits. A limit of 0 means none.
type Tenant struct {
	Name string
	// DatabaseConnections limits the open connections to all primaries together, and separately those to standbys.
	DatabaseConnections int
	// OriginConnections limits the open connections to all origins and egress proxies together.
	OriginConnections int
}

const (
	// connectionWait is how long a dial waits for one of the tenant's connections to become idle.
	connectionWait = time.Second
	// urgentWait is how long it waits before the tenant's busy connections give way too.
	urgentWait = connectionWait / 4
	// connectionPoll is how often it looks, because net/http does not report that.
	connectionPoll = 20 * time.Millisecond
)

// originAccount counts one tenant's connections to origins.
type originAccount struct {
	pools     map[*pool]bool
	open      int
	waiting   []*time.Time // since when each dial has waited, in that order
	reclaimed time.Time    // when idle connections were last closed
}

// originAccounts has the tenants that have a pool or a connection. Its lock guards the accounts too.
var originAccounts = struct {
	sync.Mutex
	byName map[string]*originAccount
}{byName: map[string]*originAccount{}}

// updateAccount calls change with the tenant's account, under the lock.
func (t Tenant) updateAccount(change func(*originAccount)) {
	originAccounts.Lock()
	defer originAccounts.Unlock()
	a := originAccounts.byName[t.Name]
	if a == nil {
		a = &originAccount{pools: map[*pool]bool{}}
		originAccounts.byName[t.Name] = a
	}
	change(a)
	if a.open == 0 && len(a.pools) == 0 && len(a.waiting) == 0 {
		delete(originAccounts.byName, t.Name)
	}
}

// limit returns a dialFunc whose connections count toward OriginConnections.
func (t Tenant) limit(dial dialFunc) dialFunc {
	if t.OriginConnections == 0 {
		return dial
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := t.reserveConnection(ctx); err != nil {
			return nil, err
		}
		release := sync.OnceFunc(func() { t.updateAccount(func(a *originAccount) { a.open-- }) })
		conn, err := dial(ctx, network, address)
		if err != nil {
			release()
			return nil, err
		}
		return limitedConn{conn, release}, nil
	}
}

// reserveConnection counts one more connection. At the limit, it closes the tenant's idle ones.
// Dials get their turns in the order of their arrival.
func (t Tenant) reserveConnection(ctx context.Context) error {
	start := time.Now()
	leave := func(a *originAccount) {
		if i := slices.Index(a.waiting, &start); i >= 0 {
			a.waiting = slices.Delete(a.waiting, i, i+1)
		}
	}
	t.updateAccount(func(a *originAccount) { a.waiting = append(a.waiting, &start) })
	defer t.updateAccount(leave)
	for time.Since(start) < connectionWait {
		var reserved, urgent bool
		var reclaim []*pool
		t.updateAccount(func(a *originAccount) {
			turns := min(max(t.OriginConnections-a.open, 0), len(a.waiting))
			reserved, urgent = slices.Contains(a.waiting[:turns], &start), time.Since(*a.waiting[0]) >= urgentWait
			if reserved {
				a.open++
				leave(a)
			} else if time.Since(a.reclaimed) >= connectionPoll {
				a.reclaimed, reclaim = time.Now(), slices.Collect(maps.Keys(a.pools))
			}
		})
		if reserved {
			return nil
		}
		for _, p := range reclaim {
			p.makeRoom(urgent)
		}
		if reclaim != nil {
			continue
		}
		if !wait.Sleep(ctx, connectionPoll) {
			return ctx.Err()
		}
	}
	return loader.Limitf("limits.origin-connections", strconv.Itoa(t.OriginConnections), "all of the tenant's connections to origins are in use")
}

type limitedConn struct {
	net.Conn
	release func()
}

// NetConn serves rawsocket.ReadableFunc.
func (c limitedConn) NetConn() net.Conn { return c.Conn }

// CloseWrite lets an upgraded connection pass on the end of its client's data.
func (c limitedConn) CloseWrite() error { return closeWrite(c.Conn) }

func (c limitedConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}
