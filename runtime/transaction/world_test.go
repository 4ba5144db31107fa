package transaction_test

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// table is a database of names by id, and the loader of caches in front of it. It
// knows one statement, which takes a name and an id.
type table struct {
	mu     sync.Mutex
	rows   map[string]string // guarded by mu; what is committed
	answer error             // to each commit; its changes stand all the same
}

func (t *table) Connect(context.Context) (driver.Conn, error) { return &conn{table: t}, nil }
func (t *table) Driver() driver.Driver                        { return nil }

func (t *table) Load(_ context.Context, req loader.Request) (loader.Result, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return loader.Result{Value: []byte(t.rows[req.Key])}, nil
}

// conn is a connection, and the transaction on it.
type conn struct {
	driver.Conn // what database/sql does not call here
	table       *table
	changes     map[string]string
}

func (c *conn) Close() error { return nil }

func (c *conn) BeginTx(context.Context, driver.TxOptions) (driver.Tx, error) {
	c.changes = map[string]string{}
	return c, nil
}

func (c *conn) ExecContext(_ context.Context, _ string, args []driver.NamedValue) (driver.Result, error) {
	c.changes[args[1].Value.(string)] = args[0].Value.(string)
	return driver.RowsAffected(1), nil
}

func (c *conn) Commit() error {
	c.table.mu.Lock()
	defer c.table.mu.Unlock()
	for id, name := range c.changes {
		c.table.rows[id] = name
	}
	return c.table.answer
}

func (c *conn) Rollback() error { return nil }

// open opens a table and a cache in front of it.
func open(t *table) (db *sql.DB, users *cache.Cache, closeAll func()) {
	redis, log := embedded.New(), slog.New(slog.NewTextHandler(io.Discard, nil))
	client := l1.Open(l1.Options{Addresses: []string{"embedded"}, Dial: redis.Dial, Logger: log})
	feed, node := channel.Open(client, channel.Options{Logger: log}), entry.NewNodeID()
	users, err := cache.New(context.Background(), cache.Options{Name: "users", Policy: policy.Policy{Codec: policy.String},
		Loader: t, L1: client.Namespace("users", node), Feed: feed, Node: node, Logger: log})
	if err != nil {
		panic(err)
	}
	db = sql.OpenDB(t)
	return db, users, func() {
		db.Close()
		users.Close(context.Background())
		feed.Close()
		client.Close()
		redis.Close()
	}
}

// recorder is a cache that notes what it is told.
type recorder struct {
	told  []string // the keys of each call
	fails error    // every key, if set
	ctx   context.Context
}

func (r *recorder) InvalidateAll(ctx context.Context, keys []string) []cache.Invalidation {
	r.told, r.ctx = append(r.told, strings.Join(keys, " ")), ctx
	outcomes := make([]cache.Invalidation, len(keys))
	for i := range outcomes {
		outcomes[i] = cache.Invalidation{Queued: r.fails == nil, Err: r.fails}
	}
	return outcomes
}
