//go:build unix

package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/pgtest"
)

// stagedPool returns a pool that never connects.
func stagedPool(t *testing.T, a *allocator, tenant capability.Tenant, total int) *pool {
	t.Helper()
	limits := generous
	limits.MaxConnections, limits.MaxTotalConnections = 8, total
	p, err := newPool(a, "n", tenant, capability.Database{Name: "main", URL: "postgres://app@db.invalid/shop", DatabaseLimits: limits}, false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.close)
	return p
}

func TestTenantsAndNamespacesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAllocator()
		var mu sync.Mutex
		var order []string
		var queries sync.WaitGroup
		submit := func(name, tenant string, count int) {
			p := stagedPool(t, a, capability.Tenant{Name: tenant}, 3)
			for range count {
				queries.Go(func() {
					s, err := p.reserve(t.Context())
					if err != nil {
						t.Error(err)
						return
					}
					mu.Lock()
					order = append(order, name)
					mu.Unlock()
					time.Sleep(time.Second)
					s.release()
				})
				time.Sleep(time.Millisecond)
			}
		}
		submit("a1", "a", 30)
		submit("a2", "a", 30)
		submit("b", "b", 1)
		queries.Wait()
		if want := []string{"a1", "a1", "a1", "b", "a2"}; !slices.Equal(order[:5], want) {
			t.Errorf("order = %v, want it to start with %v", order, want)
		}
	})
}

func TestWaitNamesTheLimit(t *testing.T) {
	for want, c := range map[string]struct{ namespaces, tenant, total, granted int }{
		"databases.main.limits.max-connections":       {1, 16, 0, 8},
		"limits.database-connections":                 {20, 16, 0, 16},
		"databases.main.limits.max-total-connections": {20, 16, 10, 9},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := newAllocator()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			granted, refused := 0, ""
			var waiters sync.WaitGroup
			for range c.namespaces {
				p := stagedPool(t, a, capability.Tenant{Name: "noisy", DatabaseConnections: c.tenant}, c.total)
				for range 9 {
					waiters.Go(func() {
						s, err := p.reserve(ctx)
						if wait, ok := errors.AsType[*waitError](err); ok {
							a.mu.Lock()
							defer a.mu.Unlock()
							if refused != want {
								refused = wait.full.setting
							}
							return
						}
						granted++
						time.Sleep(time.Minute)
						s.release()
					})
					synctest.Wait()
				}
			}
			quiet, err := stagedPool(t, a, capability.Tenant{Name: "quiet", DatabaseConnections: c.tenant}, c.total).reserve(ctx)
			if err != nil {
				t.Fatalf("the quiet tenant: %v", err)
			}
			quiet.release()
			waiters.Wait()
			if granted != c.granted || refused != want || len(a.waiting) > 0 {
				t.Errorf("%d slots, refused by %s, %d pools wait; want %d and %s", granted, refused, len(a.waiting), c.granted, want)
			}
		})
	}
}

func TestLoginWaitsForTheRoomThatItMade(t *testing.T) {
	for name, c := range map[string]struct {
		idle     int
		linger   time.Duration // how long the server counts a refused login
		attempts int
		isOpen   bool
	}{
		"refusal ends at once": {idle: 1, attempts: 2, isOpen: true},
		"refusal lingers":      {idle: 1, linger: 100 * time.Millisecond, attempts: 5, isOpen: true},
		"server stays full":    {idle: 9, linger: time.Hour, attempts: 8},
		"nothing to close":     {attempts: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var attempts, evictions int
			var refused time.Time
			connect := func() (*pgx.Conn, error) {
				attempts++
				if evictions > 0 && time.Since(refused) >= c.linger {
					return new(pgx.Conn), nil
				}
				refused = time.Now()
				return nil, &pgconn.PgError{Code: codeTooManyConnections}
			}
			_, err := connectWithEvictions(t.Context(), connect, func(*pgconn.PgError) bool {
				evictions++
				return evictions <= c.idle
			})
			if (err == nil) != c.isOpen || attempts != c.attempts {
				t.Errorf("%s: %v after %d attempts, want %d", name, err, attempts, c.attempts)
			}
		})
	}
}

func sessionsOf(tenant string) string {
	return "(select count(*) from pg_stat_activity where application_name = 'cocache:" + tenant + "')"
}

// testTenantLimit runs ten times the tenant's limit of queries at once. Each counts the tenant's sessions.
func testTenantLimit(t *testing.T, s *pgtest.Server) {
	limits := generous
	limits.MaxConnections = 8
	var queries sync.WaitGroup
	for range 5 {
		c := connectAs(t, capability.Tenant{Name: "noisy", DatabaseConnections: 3}, s.URL, limits)
		for range 6 {
			queries.Go(func() { c.expect(t, "bool:true", "select "+sessionsOf("noisy")+" <= 3 from pg_sleep(0.01)") })
		}
	}
	queries.Wait()

	single := capability.Tenant{Name: "single", DatabaseConnections: 1}
	held, err := connectAs(t, single, s.URL, limits).databases[0].pool.reserve(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer held.release()
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	_, err = connectAs(t, single, s.URL, limits).query(ctx, "select 1")
	if e, ok := errors.AsType[*loader.Error](err); !ok || e.Kind != loader.TimedOut || !strings.Contains(e.Error(), "limits.database-connections = 1") {
		t.Errorf("a query that gets no connection: %v", err)
	}
}

// testDatabaseLimit lets each tenant replace the oldest idle connection.
func testDatabaseLimit(t *testing.T, s *pgtest.Server) {
	limits := generous
	limits.MaxTotalConnections = 2
	for i, want := range []string{"t0", "t0 t1", "t1 t2", "t2 t3"} {
		connectAs(t, capability.Tenant{Name: fmt.Sprint("t", i)}, s.URL, limits).expect(t, "'"+want,
			`select string_agg(right(application_name, 2), ' ' order by application_name) from pg_stat_activity where application_name ~ '^cocache:t\d'`)
	}
}

// testFullServer connects more tenants than the server and a role admit.
func testFullServer(t *testing.T, s *pgtest.Server) {
	s.Exec(t, "create role capped login connection limit 1; create role ordinary login")
	bystander := connect(t, s.URL, generous)
	session := bystander.must(t, "select pg_backend_pid()")
	connectMany := func(role string, count int) {
		for i := range count {
			connectAs(t, capability.Tenant{Name: fmt.Sprint(role, i)}, s.URLFor(role, "postgres"), generous).expect(t, "int:1", "select 1")
		}
	}
	connectMany("capped", 3)
	bystander.expect(t, session, "select pg_backend_pid()")
	connectMany("ordinary", 20)
}
