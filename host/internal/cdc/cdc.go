// Package cdc invalidates cache entries from PostgreSQL's logical replication stream.
//
// Every instance runs a [Consumer] for each database. It watches the replication slot, and starts a
// session when the slot is free; a slot admits one connection, so no other election is needed. In a
// session, a receiver decodes transactions into keys and tags, and an applier invalidates them.
// Three rules keep the cache correct:
//
//   - A transaction is applied only when new snapshots can see it. Otherwise a load could store the
//     old row after the invalidation.
//   - A position is confirmed only when Redis has applied everything before it.
//   - A namespace is swept, which means invalidated as a whole, unless the checkpoint in Redis shows
//     that its rules were applied up to the position at which the slot resumes.
package cdc

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/cocache/cocache/host/internal/rowkey"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Source is a database and the rules that map its rows to cache entries.
type Source struct {
	Name        string // in the configuration
	URL         string
	Publication string
	Slot        string
	Rules       []Rule
}

// Rule invalidates a key or a tag for each changed row of a table.
type Rule struct {
	Namespace string
	Table     rowkey.Table
	Template  rowkey.Template
	Tag       bool // the template builds a tag instead of a key
}

// Cache is a namespace that rules invalidate.
type Cache interface {
	InvalidateAll(ctx context.Context, keys []string) []cache.Invalidation
	InvalidateTags(ctx context.Context, tags []string) []cache.Invalidation
	InvalidateEverything(ctx context.Context) (keys int, err error)
}

// Caches calls use with a namespace, which stays open until use returns.
type Caches func(namespace string, use func(Cache) error) error

// Store holds a database's checkpoint, in the same Redis as the caches.
type Store interface {
	// Load returns no bytes if there is no checkpoint.
	Load(ctx context.Context) ([]byte, error)
	Save(ctx context.Context, checkpoint []byte) error
}

const (
	// applicationName is what synchronous_standby_names must not match.
	applicationName = "cocache-cdc"
	// queryTimeout bounds connecting and catalog queries.
	queryTimeout = 10 * time.Second
)

// replicationSettings fix the text form of column values, so that keys do not depend on the
// server's defaults. wal_sender_timeout frees the slot of a consumer that hangs.
var replicationSettings = map[string]string{
	"replication": "database", "wal_sender_timeout": "15s", "statement_timeout": "0", "lock_timeout": "0",
	"client_encoding": "UTF8", "DateStyle": "ISO", "IntervalStyle": "postgres", "TimeZone": "UTC",
	"bytea_output": "hex", "extra_float_digits": "1",
}

func (s Source) config() (*pgx.ConnConfig, error) {
	config, err := pgx.ParseConfig(s.URL)
	if err != nil {
		return nil, errors.New("invalid connection URL, or an unreadable file in it") // err quotes the URL
	}
	delete(config.RuntimeParams, "replication")
	config.RuntimeParams["application_name"] = applicationName
	return config, nil
}

// connect opens a connection for SQL queries.
func (s Source) connect(ctx context.Context) (*pgx.Conn, error) {
	config, err := s.config()
	if err != nil {
		return nil, err
	}
	config.RuntimeParams["lock_timeout"] = "1s" // some catalog functions lock tables
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return pgx.ConnectConfig(ctx, config)
}

// connectReplication opens a connection for the replication protocol.
func (s Source) connectReplication(ctx context.Context) (*pgconn.PgConn, error) {
	config, err := s.config()
	if err != nil {
		return nil, err
	}
	maps.Copy(config.RuntimeParams, replicationSettings)
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return pgconn.ConnectConfig(ctx, &config.Config)
}

func disconnect(conn interface{ Close(context.Context) error }) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = conn.Close(ctx) // the socket is closed even if the server cannot be notified
}

// queryRow runs a query that returns one row.
func queryRow(ctx context.Context, conn *pgx.Conn, sql string, args []any, into ...any) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return conn.QueryRow(ctx, sql, args...).Scan(into...)
}
