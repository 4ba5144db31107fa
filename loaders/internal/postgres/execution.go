package postgres

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/sdk/abi"
)

// timeoutGrace lets the server's statement_timeout fire first, which keeps the connection usable.
const timeoutGrace = 250 * time.Millisecond

// execution is one query of a call.
type execution struct {
	*database
	memory capability.MemoryReserver
	used   *atomic.Int64 // the call's total, which MaxBytes bounds

	columns []pgconn.FieldDescription
	rows    []byte // one abi array per row, of NULLs and PostgreSQL's text output
}

func (e *execution) run(ctx context.Context, q capability.Query) ([]byte, error) {
	if err := e.charge(len(q.SQL) + len(q.Params)); err != nil {
		return nil, err
	}
	s, err := parseStatement(q)
	if err != nil {
		return nil, e.describe(err)
	}
	result, err := e.attempt(ctx, s)
	if connectionLost(err) && ctx.Err() == nil {
		// After a server restart, all idle connections are dead. Repeating a read is safe.
		e.pool.Reset()
		e.used.Add(-int64(len(e.rows)))
		e.rows = nil
		result, err = e.attempt(ctx, s)
	}
	switch {
	case err == nil:
		return result, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	return nil, e.describe(err)
}

// charge counts bytes against the call's limit.
func (e *execution) charge(bytes int) error {
	if e.used.Add(int64(bytes)) > e.MaxBytes {
		return e.tooManyBytes()
	}
	return nil
}

// attempt holds the connection until the result's memory is reserved, so that max-connections
// bounds the memory that is not accounted for.
func (e *execution) attempt(ctx context.Context, s statement) ([]byte, error) {
	pooled, err := e.pool.Acquire(ctx)
	if err != nil {
		return nil, &connectError{err}
	}
	defer pooled.Release() // destroys a connection that was closed
	result, err := e.query(ctx, pooled.Conn().PgConn(), s)
	if err != nil {
		return nil, err
	}
	return result, e.memory.Reserve(ctx, int64(len(result)))
}

func (e *execution) query(ctx context.Context, conn *pgconn.PgConn, s statement) ([]byte, error) {
	started := time.Now()
	ctx, cancel := context.WithTimeout(ctx, e.Timeout+timeoutGrace)
	defer cancel()
	var types []columnType
	err := e.transact(ctx, conn, s)
	if err == nil {
		types, err = columnTypes(ctx, conn, e.columns)
	}
	if err != nil {
		if time.Since(started) >= e.Timeout {
			return nil, e.timedOut()
		}
		return nil, err
	}
	result, err := convertRows(e.columns, types, e.rows)
	if err != nil {
		return nil, err
	}
	return result, e.charge(max(len(result)-len(e.rows), 0))
}

// transact runs the statement and resets the session in one round trip. The server skips to the
// next Sync after an error, so the cleanup runs in either case. If the cleanup is not confirmed,
// the connection is closed, which also cancels the statement.
func (e *execution) transact(ctx context.Context, conn *pgconn.PgConn, s statement) error {
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	p := conn.StartPipeline(ctx)
	p.SendQueryParams("begin read only", nil, nil, nil, nil)
	p.SendQueryParams(e.setup, nil, nil, nil, nil)
	p.SendQueryParams(s.sql, s.values, s.oids, s.formats, nil)
	p.SendPipelineSync()
	p.SendQueryParams("rollback", nil, nil, nil, nil)
	p.SendPipelineSync()
	p.SendQueryParams("discard all", nil, nil, nil, nil) // advisory locks survive a rollback
	err := p.Sync()
	if err == nil {
		err = e.readRows(p)
	}
	if _, fromServer := errors.AsType[*pgconn.PgError](err); err != nil && !fromServer {
		abort() // stop receiving rows beyond a limit
	}
	if p.Close() != nil {
		closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeoutGrace)
		defer cancel()
		_ = conn.Close(closing) // the pool discards it even if this fails
	}
	return err
}

func (e *execution) readRows(p *pgconn.Pipeline) error {
	var next any
	for range 3 { // begin, setup, the statement
		var err error
		if next, err = p.GetResults(); err != nil {
			return err
		}
	}
	reader, ok := next.(*pgconn.ResultReader)
	if !ok {
		return errors.New("the server sent no result")
	}
	e.columns = slices.Clone(reader.FieldDescriptions())
	for count := 1; reader.NextRow(); count++ {
		if count > e.MaxRows {
			return e.tooManyRows()
		}
		var start int
		e.rows, start = abi.BeginArray(e.rows)
		for _, value := range reader.Values() {
			kind := abi.ValueText
			if value == nil {
				kind = abi.ValueNull
			}
			e.rows = abi.AppendValue(e.rows, kind, value)
		}
		abi.EndArray(e.rows, start)
		if err := e.charge(len(e.rows) - start); err != nil {
			return err
		}
	}
	_, err := reader.Close()
	return err
}
