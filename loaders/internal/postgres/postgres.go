// Package postgres runs loaders' SQL queries.
//
// Every loader has its own connection pools, so tenants never share a session. Each query is one
// statement in a read-only transaction that is rolled back, after which the session is reset.
// These measures keep calls apart; what a loader can read is decided by the database role alone.
package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cocache/cocache/loaders/capability"
)

const (
	connectTimeout = 5 * time.Second
	maxIdleTime    = 30 * time.Second
	// maxLifetime makes the pool follow DNS changes and new role settings.
	maxLifetime = 10 * time.Minute
	// messageOverhead leaves room for a row description with the most columns that PostgreSQL allows.
	messageOverhead = 256 << 10
)

// Pools holds one loader's connection pools. It implements capability.Databases.
type Pools struct{ databases []*database }

type database struct {
	capability.Database
	pool  *pgxpool.Pool
	setup string // the statement that configures each transaction
	log   *slog.Logger
}

// Open creates the pools of a namespace's loader. It does not connect, so that an unavailable
// database fails loads and not the start of the service. Connection errors go to log in full.
func Open(namespace string, databases []capability.Database, log *slog.Logger) (*Pools, error) {
	p := &Pools{}
	for _, d := range databases {
		pool, err := newPool(namespace, d)
		if err != nil {
			p.Close()
			return nil, fmt.Errorf("open database %s: %w", d.Name, err)
		}
		p.databases = append(p.databases, &database{Database: d, pool: pool, setup: setupStatement(d.Timeout), log: log})
	}
	return p, nil
}

func newPool(namespace string, d capability.Database) (*pgxpool.Pool, error) {
	config, err := pgxpool.ParseConfig(d.URL)
	if err != nil {
		return nil, errors.New("invalid connection URL") // pgx's error quotes the URL
	}
	config.MaxConns, config.MinConns, config.MinIdleConns = int32(min(d.MaxConnections, 1<<20)), 0, 0
	config.MaxConnIdleTime, config.HealthCheckPeriod = maxIdleTime, maxIdleTime/2
	config.MaxConnLifetime, config.MaxConnLifetimeJitter = maxLifetime, maxLifetime/10
	// A query is repeated if its connection was lost, which is cheaper than a ping before each.
	config.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false }

	conn := config.ConnConfig
	conn.ConnectTimeout = cmp.Or(conn.ConnectTimeout, connectTimeout)
	conn.DialFunc = (&net.Dialer{Timeout: conn.ConnectTimeout, Control: checkAddress}).DialContext
	// A standby can return a row from before an invalidation, which would then be cached.
	conn.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsPrimary
	conn.MaxProtocolMessageBodyLen = int(min(d.MaxBytes, 1<<30)) + messageOverhead
	conn.RuntimeParams["client_encoding"] = "UTF8"
	conn.RuntimeParams["application_name"] = cmp.Or(conn.RuntimeParams["application_name"], "cocache:"+namespace)
	return pgxpool.NewWithConfig(context.Background(), config)
}

// checkAddress runs after name resolution, so a name cannot change its address after the check.
func checkAddress(network, address string, _ syscall.RawConn) error {
	if network == "unix" {
		return nil
	}
	resolved, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("parse address: %w", err)
	}
	return capability.CheckDatabaseAddress(resolved.Addr())
}

// setupStatement bounds the transaction's next statement on the server, and selects the lossless
// output formats that the conversions expect, whatever the role's defaults are.
func setupStatement(timeout time.Duration) string {
	milliseconds := strconv.FormatInt(min(max(timeout.Milliseconds(), 1), 1<<31-1), 10)
	return `select pg_catalog.set_config('statement_timeout', '` + milliseconds + `', true),
		pg_catalog.set_config('DateStyle', 'ISO', true),
		pg_catalog.set_config('bytea_output', 'hex', true),
		pg_catalog.set_config('extra_float_digits', '3', true)`
}

// Close closes all connections. It waits for running queries.
func (p *Pools) Close() {
	for _, d := range p.databases {
		d.pool.Close()
	}
}

// Begin implements capability.Databases.
func (p *Pools) Begin(m capability.MemoryReserver) capability.Querier {
	return &call{pools: p, memory: m, used: make([]atomic.Int64, len(p.databases))}
}

// call runs the queries of one loader call.
type call struct {
	pools  *Pools
	memory capability.MemoryReserver
	used   []atomic.Int64 // bytes, for each of pools.databases
}

// Query implements capability.Querier.
func (c *call) Query(ctx context.Context, q capability.Query) ([]byte, error) {
	for i, d := range c.pools.databases {
		if d.Name == q.Database {
			capability.CountQuery(ctx, d.Name)
			return (&execution{database: d, memory: c.memory, used: &c.used[i]}).run(ctx, q)
		}
	}
	return nil, capability.DatabaseDenied(q.Database)
}
