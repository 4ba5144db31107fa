package cocache_test

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"io"
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/cocache"
)

// fakeDB is a SQL driver that supports only empty transactions.
type fakeDB struct {
	driver.Conn
	commitErr error
}

func (d fakeDB) Connect(context.Context) (driver.Conn, error) { return d, nil }
func (d fakeDB) Driver() driver.Driver                        { return nil }
func (d fakeDB) Begin() (driver.Tx, error)                    { return d, nil }
func (d fakeDB) Commit() error                                { return d.commitErr }
func (d fakeDB) Rollback() error                              { return nil }
func (d fakeDB) Close() error                                 { return nil }

func TestTxInvalidatesAfterCommit(t *testing.T) {
	client := open(t, cocache.Options{})
	counter := newCounter(client)
	begin := func(commitErr error) *cocache.Tx {
		db := sql.OpenDB(fakeDB{commitErr: commitErr})
		t.Cleanup(func() { wantError(t, db.Close(), nil) })
		tx := must(cocache.Begin(ctx, db, nil))
		tx.Invalidate(counter, "k")
		return tx
	}
	tx := begin(nil)
	wantEqual(t, must(counter.Get(ctx, "k")), 1)
	wantError(t, tx.Commit(), nil)
	wantEqual(t, must(counter.Get(ctx, "k")), 2)

	wantError(t, begin(nil).Rollback(), nil)
	wantEqual(t, must(counter.Get(ctx, "k")), 2)

	wantError(t, begin(io.EOF).Commit(), io.EOF)
	wantEqual(t, must(counter.Get(ctx, "k")), 3)

	tx = begin(nil)
	tx.Invalidate(counter, strings.Repeat("k", 5000))
	if err := tx.Commit(); err == nil || len(err.Error()) > 300 {
		t.Errorf("an overlong key gave %.400v", err)
	}

	wantError(t, client.Close(), nil)
	wantError(t, begin(nil).Commit(), cocache.ErrInvalidationsLost)
}
