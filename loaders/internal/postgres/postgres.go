// Package postgres runs loaders' SQL queries.
//
// Every loader has its own connection pools, so tenants never share a session. Each query is one
// statement in a read-only transaction that is rolled back, after which the session is reset.
// These measures keep calls apart; what a loader can read is decided by the database role alone.
package postgres

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cocache/cocache/internal/pgconnect"
	"github.com/cocache/cocache/loaders/capability"
)

const (
	maxIdleTime = 30 * time.Second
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
	connector, err := pgconnect.New(d.URL, pgconnect.Options{Application: "cocache:" + namespace, CheckAddress: capability.CheckDatabaseAddress})
	if err != nil {
		return nil, fmt.Errorf("invalid connection URL: %w", err)
	}
	config := connector.PoolConfig()
	config.MaxConns, config.MinConns, config.MinIdleConns = int32(min(d.MaxConnections, 1<<20)), 0, 0
	config.MaxConnIdleTime, config.HealthCheckPeriod = maxIdleTime, maxIdleTime/2
	config.MaxConnLifetime, config.MaxConnLifetimeJitter = maxLifetime, maxLifetime/10
	// A query is repeated if its connection was lost, which is cheaper than a ping before each.
	config.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false }
	config.ConnConfig.MaxProtocolMessageBodyLen = int(min(d.MaxBytes, 1<<30)) + messageOverhead
	return pgxpool.NewWithConfig(context.Background(), config)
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
