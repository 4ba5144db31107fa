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
	memory   capability.MemoryReserver
	used     *atomic.Int64 // the call's total, which MaxBytes bounds
	position *callPosition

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
	result, err := e.route(ctx, s)
	wait, waited := errors.AsType[*waitError](err)
	switch {
	case err == nil:
		return result, nil
	case waited && errors.Is(wait, context.DeadlineExceeded):
		return nil, e.noConnection(wait.full)
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	return nil, e.describe(err)
}

// route runs the statement on the standby if it can, and otherwise on the primary.
func (e *execution) route(ctx context.Context, s statement) ([]byte, error) {
	if e.standby != nil {
		if result, answered, err := e.tryStandby(ctx, s); answered {
			return result, err
		}
	}
	result, err := e.attempt(ctx, s)
	if connectionLost(err) && ctx.Err() == nil {
		// After a server restart, all idle connections are dead. Repeating a read is safe.
		e.pool.reset()
		result, err = e.attempt(ctx, s)
	}
	return result, err
}

// charge counts bytes against the call's limit.
func (e *execution) charge(bytes int) error {
	if e.used.Add(int64(bytes)) > e.MaxBytes {
		return e.tooManyBytes()
	}
	return nil
}

// attempt runs the statement on the primary.
func (e *execution) attempt(ctx context.Context, s statement) ([]byte, error) {
	pooled, err := e.pool.reserve(ctx)
	if err != nil {
		return nil, err
	}
	defer pooled.release()
	if err := pooled.connect(ctx); err != nil {
		return nil, &connectError{err}
	}
	return e.queryAndReserve(ctx, pooled.conn(), s)
}

// queryAndReserve holds the connection until the result's memory is reserved, so that
// max-connections bounds the memory that is not accounted for.
func (e *execution) queryAndReserve(ctx context.Context, conn *pgconn.PgConn, s statement) ([]byte, error) {
	e.used.Add(-int64(len(e.rows))) // of an earlier attempt
	e.rows = nil
	result, err := e.query(ctx, conn, s)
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
	checked := conn.TxStatus() != 'I' // the barrier has begun the transaction
	p := conn.StartPipeline(ctx)
	if !checked {
		p.SendQueryParams("begin read only", nil, nil, nil, nil)
	}
	p.SendQueryParams(e.setup, nil, nil, nil, nil)
	p.SendQueryParams(s.sql, s.values, s.oids, s.formats, nil)
	p.SendPipelineSync()
	p.SendQueryParams("rollback", nil, nil, nil, nil)
	p.SendPipelineSync()
	p.SendQueryParams("discard all", nil, nil, nil, nil) // advisory locks survive a rollback
	err := p.Sync()
	if err == nil {
		err = readSetup(p, checked)
	}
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

func nextResult(p *pgconn.Pipeline) (*pgconn.ResultReader, error) {
	next, err := p.GetResults()
	if err != nil {
		return nil, err
	}
	reader, ok := next.(*pgconn.ResultReader)
	if !ok {
		return nil, errors.New("the server sent no result")
	}
	return reader, nil
}

// readSetup reads the results that precede the statement's. It refuses a standby that the barrier
// has not checked: a pooler can move a connection there after it was opened to a primary.
func readSetup(p *pgconn.Pipeline, checked bool) error {
	if !checked {
		if _, err := p.GetResults(); err != nil { // of begin
			return err
		}
	}
	setup, err := nextResult(p)
	if err != nil {
		return err
	}
	if !checked && setup.NextRow() && string(setup.Values()[0]) == "t" {
		return &connectError{pgconn.ErrStandbyConnection}
	}
	_, err = setup.Close()
	return err
}

func (e *execution) readRows(p *pgconn.Pipeline) error {
	reader, err := nextResult(p)
	if err != nil {
		return err
	}
	e.columns = slices.Clone(reader.FieldDescriptions())
	for count := 1; reader.NextRow(); count++ {
		if count > e.MaxRows {
			return e.tooManyRows()
		}
		size := abi.ValueHeader
		for _, value := range reader.Values() {
			size += abi.ValueHeader + len(value)
		}
		if err := e.charge(size); err != nil { // before the copy, which each of a call's queries could make at once
			return err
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
	}
	_, err = reader.Close()
	return err
}
