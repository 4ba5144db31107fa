package purge

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// source is an origin whose responses can be cached for an hour.
type source struct {
	url             string
	revision, loads atomic.Int64
}

func startSource(t *testing.T) *source {
	s := new(source)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		s.loads.Add(1)
		w.Header().Set("Cache-Control", "max-age=3600")
		_, _ = fmt.Fprint(w, "revision ", s.revision.Load())
	}))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func newRestartableFleet(t *testing.T, binary string) *fleet {
	return &fleet{servicetest.Fleet{Binary: binary, Redis: servicetest.StartRestartable(t)}, "redis: { $redis }"}
}

// restoreSnapshot restarts Redis from its last snapshot, and waits until some instances have logged the loss.
func (f *fleet) restoreSnapshot(t *testing.T, noticing ...*instance) {
	f.Redis.Servers[0].Kill(t)
	f.Redis.Servers[0].Restart(t)
	for _, i := range noticing {
		servicetest.Eventually(t, "the instance notices the loss", func() bool { return strings.Contains(i.Process().Log(), "Redis may have lost") })
	}
}

func (i *instance) wantPage(tenant, want string) {
	i.t.Helper()
	if got := i.Must(i.t, "GET "+tenant+"%2Fsite/keys/%2Fpage", ""); got != want {
		i.t.Errorf("tenant %s serves %q, want %q", tenant, got, want)
	}
}

func TestClosedNamespaceIsRepairedAfterRedisLosesAnInvalidation(t *testing.T) {
	t.Parallel()
	binary := servicetest.Build(t)
	for name, end := range map[string]func(*instance){"third instance": nil, "restarted": (*instance).Stop, "killed": (*instance).Kill} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, origin := newRestartableFleet(t, binary), startSource(t)
			writer, noticing := f.startTwo(t, f.withTenants(origin.url, everyHost))
			writer.wantStatus(writer.tenant("PUT", "shop", siteOf("shop", origin.url, "/")), http.StatusCreated)
			writer.wantPage("shop", "revision 0")
			servicetest.Eventually(t, "Redis has the page", func() bool {
				keys := f.keys(t, "/page")
				return len(keys) == 1 && strings.Contains(f.Redis.Servers[0].Do(t, "GET", keys[0]), "revision 0")
			})
			f.Redis.Servers[0].Do(t, "SAVE")
			origin.revision.Add(1)
			writer.Must(t, "DELETE shop%2Fsite/keys/%2Fpage", "")
			writer.Stop()

			f.restoreSnapshot(t, noticing)
			reader := noticing
			if end == nil {
				reader = f.startWithTenants(t, origin.url)
			} else {
				end(noticing)
				reader.Start(t)
			}
			reader.wantPage("shop", "revision 1")
		})
	}
}

func TestTenantsCreatedAfterALossCauseNoScanAndNoExtraLoad(t *testing.T) {
	t.Parallel()
	f, origin := newRestartableFleet(t, servicetest.Build(t)), startSource(t)
	f.pauseQuotaScans(t)
	a, b := f.startTwo(t, f.withTenants(origin.url, everyHost))
	f.Redis.Servers[0].Do(t, "SAVE")
	f.restoreSnapshot(t, a, b)
	sweepsHaveEnded := func() bool { return len(f.keys(t, "!sweeps")) == 0 && a.hasPendingSweeps(0) && b.hasPendingSweeps(0) }
	servicetest.Eventually(t, "the scan for the loss has ended", sweepsHaveEnded)

	const tenants = 5
	scans := f.watchScans(t)
	for n := range tenants {
		name := fmt.Sprint("later", n)
		a.wantStatus(a.tenant("PUT", name, siteOf(name, origin.url, "/")), http.StatusCreated)
		b.wantStatus(b.tenant("GET", name, ""), http.StatusOK) // it reads the latest records
		for _, i := range []*instance{a, b, a, b} {
			i.wantPage(name, "revision 0")
		}
	}
	servicetest.Eventually(t, "no scan is pending", sweepsHaveEnded)
	if n, loads := scans(), origin.loads.Load(); n > 0 || loads != tenants {
		t.Errorf("%d tenants caused %d scans and %d loads", tenants, n, loads)
	}
}
