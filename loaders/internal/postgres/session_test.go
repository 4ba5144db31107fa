//go:build unix

package postgres

import (
	"fmt"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/pgtest"
)

// testPgBouncer shares two server connections between eight of the loader's. Every query sets a
// session-level setting, which no other query may see.
func testPgBouncer(t *testing.T, s *pgtest.Server) {
	limits := generous
	limits.MaxConnections = 8
	c := connect(t, s.PgBouncer(t), limits)
	var queries sync.WaitGroup
	for i := range 100 {
		queries.Go(func() {
			const sql = `select coalesce(current_setting('app.left', true), ''), set_config('app.left', $1, false),
				current_setting('transaction_read_only'), current_setting('statement_timeout')`
			want := fmt.Sprintf("'|'%d|'on|'1min", i)
			if got, err := c.query(t.Context(), sql, text(fmt.Sprint(i))); got != want || err != nil {
				t.Errorf("got %s, %v; want %s", got, err, want)
			}
		})
	}
	queries.Wait()
}

// testPolicySettings follows the manual's two ways to set what a row-level security policy reads.
func testPolicySettings(t *testing.T, s *pgtest.Server) {
	s.Exec(t, `create role reader login; create table notes (tenant text); insert into notes values ('a'), ('b');
		grant select on notes to reader; alter table notes enable row level security;
		create policy own on notes using (tenant = current_setting('app.tenant', true));
		create function tenant_notes(tenant text) returns setof notes language plpgsql as $$
		begin
		  perform set_config('app.tenant', tenant, true);
		  return query select * from notes;
		end $$`)
	c := connect(t, s.URLFor("reader", "postgres")+"&app.tenant=a", generous)
	c.expect(t, "'b", "select * from tenant_notes($1)", text("b"))
	c.expect(t, "'a", "select * from notes")
}
