package transaction

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// Tx is an sql.Tx whose Commit invalidates what the transaction has changed; after a
// Rollback nothing is. Code that takes an *sql.Tx may have the embedded one, but must
// leave the commit to this one.
type Tx struct {
	*sql.Tx
	ctx   context.Context // of Begin
	after AfterCommit
}

// Begin is db.BeginTx. Invalidations get the values of ctx too, but not its end.
func Begin(ctx context.Context, db *sql.DB, opts *sql.TxOptions) (*Tx, error) {
	tx, err := db.BeginTx(ctx, opts)
	if err != nil {
		return nil, err
	}
	return &Tx{Tx: tx, ctx: ctx}, nil
}

// Invalidate makes Commit drop keys from c. Goroutines that share the transaction
// call it before the statement that makes the change: then no Commit of another can
// come between the two.
func (t *Tx) Invalidate(c Invalidator, keys ...string) { t.after.Invalidate(c, keys...) }

// Commit commits, then invalidates. It answers
//   - nil when both are done, or an invalidation is queued for another try;
//   - *CommittedError when the change stands, but an invalidation failed;
//   - sql.ErrTxDone when the transaction had ended before: nothing is invalidated;
//   - else the error of the commit. The change may stand all the same, so its keys are
//     invalidated; and it may yet come, if the connection broke: who finds that it
//     did invalidates once more.
func (t *Tx) Commit() error {
	err := t.Tx.Commit()
	if errors.Is(err, sql.ErrTxDone) {
		return err
	}
	failed := t.after.Run(t.ctx)
	switch {
	case failed == nil:
		return err
	case err == nil:
		return &CommittedError{Err: failed}
	default: // as text only: nobody may take this for a commit
		return fmt.Errorf("%w; not invalidated: %v", err, failed)
	}
}

// CommittedError: the transaction has committed, but not everything that it changed
// was invalidated. Do not repeat the transaction.
type CommittedError struct{ Err error }

func (e *CommittedError) Error() string { return "committed, but not invalidated: " + e.Err.Error() }
func (e *CommittedError) Unwrap() error { return e.Err }
