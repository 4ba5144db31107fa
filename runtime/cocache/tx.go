package cocache

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"github.com/cocache/cocache/runtime/transaction"
)

// AnyCache is a *[Cache] or a *[VersionedCache] of any value type.
type AnyCache interface {
	untyped() transaction.Invalidator
}

// Tx is a SQL transaction that invalidates keys after it commits. Invalidating any
// earlier would let a concurrent reader cache the old row again. If the process
// dies between the two steps, the old values stay cached until their TTL ends.
//
// The embedded [sql.Tx] may be passed to other code, which must not commit it.
type Tx struct {
	*sql.Tx
	inner *transaction.Tx
}

// Begin starts a transaction like [sql.DB.BeginTx].
func Begin(ctx context.Context, db *sql.DB, opts *sql.TxOptions) (*Tx, error) {
	tx, err := transaction.Begin(ctx, db, opts)
	if err != nil {
		return nil, err
	}
	return &Tx{tx.Tx, tx}, nil
}

// Invalidate schedules keys of c for invalidation by Commit. Rollback discards them.
func (tx *Tx) Invalidate(c AnyCache, keys ...string) { tx.inner.Invalidate(c.untyped(), keys...) }

// Commit commits the transaction and then invalidates the scheduled keys like
// [Cache.Invalidate]. It also invalidates them if the database returns an error,
// because the commit may still have been applied.
//
// If the error matches [ErrInvalidationsLost], the transaction has committed and
// must not be repeated.
func (tx *Tx) Commit() error {
	err := tx.inner.Commit()
	if committed, ok := errors.AsType[*transaction.CommittedError](err); ok {
		return fmt.Errorf("the transaction committed, but %w: %w", ErrInvalidationsLost, committed.Err)
	}
	return err
}
