package compat_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestHistory covers the charts of the admin page. It lasts up to 70 s, because they show only complete minutes.
func TestHistory(t *testing.T) {
	t.Parallel()
	current := servicetest.Build(t)
	tests := map[string]func(*testing.T){}
	for _, release := range released.All() {
		if release.AtLeast("0.5.0") {
			tests[release.String()] = func(t *testing.T) {
				old := release.Binary(t)
				together(t, map[string]func(*testing.T){
					"old writer": func(t *testing.T) { testHistory(t, old, current) },
					"new writer": func(t *testing.T) { testHistory(t, current, old) },
				})
			}
		}
	}
	together(t, tests)
}

type chartPoint struct{ Reads, Hits, Failures, Loads int }

type chart struct {
	Minutes []struct {
		chartPoint
		LoadSeconds float64
	}
	Deployments []struct {
		Namespace string
		Version   int
		Time      time.Time
	}
	Changes []struct {
		Namespace, Kind, Name string
		Time                  time.Time
	}
}

func (c chart) sum() (sum chartPoint, loadSeconds float64) {
	for _, m := range c.Minutes {
		sum.Reads += m.Reads
		sum.Hits += m.Hits
		sum.Failures += m.Failures
		sum.Loads += m.Loads
		loadSeconds += m.LoadSeconds
	}
	return sum, loadSeconds
}

func testHistory(t *testing.T, writerBinary, readerBinary string) {
	p := newPlatform(t, redistest.Start(t))
	writer := p.start(writerBinary, t.TempDir())
	shop := p.createTenant(writer, "shop") // with a secret and a deployment
	product := get("products/keys/first", "code-1 secret-1").with(shop.owner)
	writer.expect(product, product, product, get("products/keys/second", "code-1").with(shop.owner))

	const request = "GET /admin/v1/fleet/history?namespace=shop/products"
	nextMinute := time.Now().Truncate(time.Minute).Add(time.Minute)
	servicetest.Eventually(t, "the minute has ended", func() bool { return time.Now().After(nextMinute) })
	var want chart
	slowly(t, "the writer's chart has its reads", func() bool {
		want = servicetest.Decode[chart](t, writer.admin(request))
		sum, _ := want.sum()
		return sum.Reads == 4
	})

	// An instance that starts now knows the changes only from the history.
	got := servicetest.Decode[chart](t, p.start(readerBinary, t.TempDir()).admin(request))
	sum, loadSeconds := got.sum()
	if writers, _ := want.sum(); sum != writers || sum.Hits == 0 || sum.Loads != 2 || loadSeconds <= 0 {
		t.Errorf("the reader's chart has %+v with loads of %g s, want the writer's %+v with hits and 2 loads",
			sum, loadSeconds, writers)
	}
	if len(got.Deployments) != 1 || !reflect.DeepEqual(got.Deployments, want.Deployments) {
		t.Errorf("deployments = %+v, want the writer's one: %+v", got.Deployments, want.Deployments)
	}
	if len(got.Changes) == 0 || got.Changes[0].Name != "api-key" || !reflect.DeepEqual(got.Changes, want.Changes) {
		t.Errorf("changes = %+v, want the writer's, of which the secret is the last: %+v", got.Changes, want.Changes)
	}
}
