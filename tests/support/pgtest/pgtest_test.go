//go:build unix

package pgtest_test

import (
	"testing"

	"github.com/cocache/cocache/tests/support/pgtest"
)

func TestRestartKeepsDataAndSettings(t *testing.T) {
	s := pgtest.Start(t, "wal_level=logical")
	s.Exec(t, "create table t as select 7 as n")
	s.Restart(t)
	if got := s.Exec(t, "select n, current_setting('wal_level') from t")[0]; got[0] != "7" || got[1] != "logical" {
		t.Errorf("got %q, want 7 and logical", got)
	}
}
