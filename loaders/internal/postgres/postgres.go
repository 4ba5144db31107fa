// Package postgres runs loaders' SQL queries.
//
// Every loader has its own connection pools, so tenants never share a session. The pools share only
// the limits on their number of connections (slots.go).
//
// Each query is one statement in a read-only transaction that is rolled back, after which the session is reset.
// These measures keep calls apart; what a loader can read is decided by the database role alone.
//
// If a database has a standby, a query runs there once it has passed the barrier (barrier.go), and
// otherwise on the primary.
package postgres

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/loaders/capability"
)

// Pools holds one loader's connection pools. It implements capability.Databases.
type Pools struct {
	// PositionPerQuery makes every query ask for the primary's position, and not only a call's first.
	// A loader that reads other namespaces needs it: a row must be as new as an input that was read
	// before it, because the input's invalidation may be the only one that covers the row.
	PositionPerQuery bool

	databases []*database
	counts    *standbyCounts // nil if no database has a standby
	queried   atomic.Bool
}

type database struct {
	capability.Database
	pool    *pool
	setup   string // the statement that configures each transaction
	log     *slog.Logger
	standby *standby // nil without a standby-url
}

// Open creates the pools of a namespace's loader. It does not connect, so that an unavailable
// database fails loads and not the start of the service. Connection errors go to log in full.
func Open(namespace string, tenant capability.Tenant, databases []capability.Database, log *slog.Logger) (*Pools, error) {
	p := &Pools{}
	for _, d := range databases {
		pool, err := newPool(processSlots, namespace, tenant, d, false)
		if err != nil {
			p.Close()
			return nil, fmt.Errorf("open database %s: %w", d.Name, err)
		}
		opened := &database{Database: d, pool: pool, setup: setupStatement(d.Timeout), log: log}
		p.databases = append(p.databases, opened)
		if d.StandbyURL == "" {
			continue
		}
		if p.counts == nil {
			p.counts = newStandbyCounts()
		}
		if err := opened.openStandby(namespace, tenant, p.counts); err != nil {
			p.Close()
			return nil, fmt.Errorf("open the standby of database %s: %w", d.Name, err)
		}
	}
	return p, nil
}

// setupStatement bounds the transaction's next statement on the server, and selects the lossless
// output formats that the conversions expect, whatever the role's defaults are. Its first
// column tells whether the server is a standby.
func setupStatement(timeout time.Duration) string {
	milliseconds := strconv.FormatInt(min(max(timeout.Milliseconds(), 1), 1<<31-1), 10)
	return `select pg_catalog.pg_is_in_recovery(),
		pg_catalog.set_config('statement_timeout', '` + milliseconds + `', true),
		pg_catalog.set_config('DateStyle', 'ISO', true),
		pg_catalog.set_config('bytea_output', 'hex', true),
		pg_catalog.set_config('extra_float_digits', '3', true)`
}

// Close closes all connections. It waits for running queries.
func (p *Pools) Close() {
	for _, d := range p.databases {
		if d.standby != nil {
			d.standby.barrier.close()
			d.standby.pool.close()
		}
		d.pool.close()
	}
}

// Begin implements capability.Databases.
func (p *Pools) Begin(m capability.MemoryReserver) capability.Querier {
	return &call{pools: p, memory: m, states: make([]callState, len(p.databases))}
}

// WasQueried reports whether any call has begun a query of a granted database.
func (p *Pools) WasQueried() bool { return p.queried.Load() }

// call runs the queries of one loader call.
type call struct {
	pools  *Pools
	memory capability.MemoryReserver
	states []callState // for each of pools.databases
}

type callState struct {
	used     atomic.Int64 // bytes
	position callPosition
}

// Query implements capability.Querier.
func (c *call) Query(ctx context.Context, q capability.Query) ([]byte, error) {
	for i, d := range c.pools.databases {
		if d.Name == q.Database {
			capability.CountQuery(ctx, d.Name)
			c.pools.queried.Store(true)
			e := &execution{database: d, memory: c.memory, used: &c.states[i].used, position: &c.states[i].position}
			if c.pools.PositionPerQuery {
				e.position = new(callPosition)
			}
			return e.run(ctx, q)
		}
	}
	return nil, capability.DatabaseDenied(q.Database)
}
