package purge

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// pauseQuotaScans takes the lease of the scans that measure storage, which run regardless of removals.
func (f *fleet) pauseQuotaScans(t *testing.T) {
	f.Redis.Servers[0].Do(t, "SET", "cocache:{}!storage-scan", "test")
}

// watchScans returns a function that counts the scans that have begun in Redis since its previous call.
func (f *fleet) watchScans(t *testing.T) (count func() int) {
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", f.Redis.Servers[0].Addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(5 * time.Minute))
	_, _ = io.WriteString(conn, "MONITOR\r\n")
	lines := bufio.NewReader(conn)
	readUntil := func(text string) (scans int) {
		for {
			line, err := lines.ReadString('\n')
			switch {
			case err != nil:
				t.Fatal(err)
			case strings.Contains(line, text):
				return scans
			case strings.Contains(line, `] "SCAN" "0"`):
				scans++
			}
		}
	}
	readUntil("+OK")
	return func() int {
		f.Redis.Servers[0].Do(t, "ECHO", "count-the-scans")
		return readUntil("count-the-scans")
	}
}

// define gives a tenant the caches n1 to nCOUNT, and returns those whose data is still being deleted.
func (i *instance) define(tenant string, count int) (purging []string) {
	i.t.Helper()
	var list []string
	for n := 1; n <= count; n++ {
		list = append(list, fmt.Sprintf("n%d: {codec: raw}", n))
	}
	r := i.tenant("PUT", tenant, "{plan: basic, namespaces: {"+strings.Join(list, ", ")+"}}")
	if r.Status != http.StatusCreated {
		i.wantStatus(r, http.StatusOK)
	}
	return servicetest.Decode[struct{ Purging []string }](i.t, r.Body).Purging
}

// fill is define with the key k in each cache.
func (i *instance) fill(tenant string, count int) {
	i.t.Helper()
	i.define(tenant, count)
	for n := 1; n <= count; n++ {
		i.Must(i.t, fmt.Sprintf("PUT %s%%2Fn%d/keys/k", tenant, n), "old", plainText)
	}
}

func (i *instance) hasPendingSweeps(count int) bool {
	return strings.Contains(i.Must(i.t, "GET /metrics", ""), fmt.Sprintf("\ncocache_redis_pending_sweeps %d\n", count))
}

func TestTenDroppedNamespacesCauseAtMostTwoScans(t *testing.T) {
	t.Parallel()
	binary := servicetest.Build(t)
	for limitName, limits := range map[string]string{"default limit": "", "limit of 2": "\nlimits: { max-scans-per-minute: 2 }"} {
		for instances := 1; instances <= 2; instances++ {
			t.Run(fmt.Sprintf("%s on %d", limitName, instances), func(t *testing.T) {
				t.Parallel()
				f := newFleet(t, binary, "standalone")
				f.config += limits
				f.pauseQuotaScans(t)
				var all []*instance
				for range instances {
					all = append(all, f.startWithTenants(t, startStreams(t, nil)))
				}
				countScansOfDrops(t, f, all)
			})
		}
	}
}

func countScansOfDrops(t *testing.T, f *fleet, all []*instance) {
	a := all[0]
	for _, tenant := range []string{"together", "singly", "doomed"} {
		a.fill(tenant, 10)
	}
	scans := f.watchScans(t)
	wantGone := func(text string, most int) {
		t.Helper()
		keys := slices.DeleteFunc(f.keys(t, text), func(key string) bool { return strings.HasSuffix(key, "~!usage") }) // it outlasts a drop
		if n := scans(); n < 1 || n > most || len(keys) > 0 {
			t.Errorf("%s: %d scans left the keys %q; want none after at most %d", text, n, keys, most)
		}
	}

	a.define("together", 0)
	wantGone("together~", 1)

	var purging []string
	for left := 9; left >= 0; left-- {
		purging = all[left%len(all)].define("singly", left)
	}
	if len(purging) != 9 {
		t.Errorf("the last change lists %q", purging)
	}
	if !a.hasPendingSweeps(9) { // it has made the last change
		t.Error("the metric does not show the waiting removals")
	}
	servicetest.Eventually(t, "the removals are complete", func() bool { return a.hasPendingSweeps(0) })
	wantGone("singly~", 2)

	limited := strings.Contains(f.config, "max-scans-per-minute")
	a.define("singly", 1)
	if r := a.Do(t, "POST singly%2Fn1/invalidate-all", ""); (r.Status == http.StatusTooManyRequests) != limited {
		t.Errorf("invalidate-all after two scans: %d %s", r.Status, r.Body)
	}
	servicetest.Eventually(t, "its scan has ended", func() bool { return a.hasPendingSweeps(0) })
	scans()

	a.wantStatus(a.tenant("DELETE", "doomed", ""), http.StatusNoContent)
	wantGone("doomed", 1)
	a.wantStatus(a.tenant("DELETE", "singly", ""), http.StatusNoContent) // with a limit of 2, it has no scan left
	wantGone("singly", 1)
}

func TestNameOfAPostponedRemovalCanBeUsedAgainAtOnce(t *testing.T) {
	t.Parallel()
	f, origin := newFleet(t, servicetest.Build(t), "standalone"), startStreams(t, nil)
	a, b := f.startTwo(t, f.withTenants(origin, everyHost))
	a.fill("shop", 3)
	a.define("shop", 2)
	if purging := a.define("shop", 1); len(purging) != 1 {
		t.Fatalf("the second drop lists %q", purging)
	}
	b.define("shop", 2)
	b.wantStatus(b.Do(t, "GET shop%2Fn2/keys/k", ""), http.StatusNotFound)
	if kept := b.Must(t, "GET shop%2Fn1/keys/k", ""); kept != "old" {
		t.Errorf("the namespace that was never dropped has %q", kept)
	}
}
