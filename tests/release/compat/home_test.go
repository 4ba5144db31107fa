package compat_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// linkedRegion is a platform whose home region is eu. One of its instances runs at a time.
type linkedRegion struct {
	platform
	link *servicetest.Link // over which the peer reaches it
}

func newLinkedRegions(t *testing.T) (eu, us linkedRegion) {
	eu = linkedRegion{newPlatform(t, redistest.Start(t)), servicetest.NewLink(t, 0)}
	us = linkedRegion{eu.platform, servicetest.NewLink(t, 0)}
	us.redis = redistest.Start(t)
	const settings = `    peer: { sha256: "%x", scopes: [replicate, replicate-tenants] }
region: { name: %s, home: eu, peers: { %s: { url: "http://%s", token: %s } } }
`
	digest := sha256.Sum256([]byte(peerToken))
	eu.more = fmt.Sprintf(settings, digest, "eu", "us", us.link.Addr, peerToken)
	us.more = fmt.Sprintf(settings, digest, "us", "eu", eu.link.Addr, peerToken)
	return eu, us
}

// start returns when the instance serves. It reports itself as degraded until its peer runs too.
func (r linkedRegion) start(binary, dir string) member {
	r.t.Helper()
	m := r.launch(binary, dir)
	r.link.SetTargets(m.HTTP)
	servicetest.Eventually(r.t, binary+" serves", func() bool {
		response, err := servicetest.Try(m.HTTP, "GET /readyz", "")
		return err == nil && response.Status == http.StatusOK
	})
	return m
}

// awaitFollower waits until the home region reports that the follower has all of its records, without a problem.
func awaitFollower(home member, c tenant) {
	home.t.Helper()
	home.await(get(c.path()+"/regions", `"state":"current"`))
	servicetest.Eventually(home.t, home.binary+" reports a follower without problems", func() bool {
		status := home.admin("GET /admin/v1/status")
		return strings.Contains(status, `"name":"us","state":"following"`) && !strings.Contains(status, `"problems":[{`)
	})
}

// testHomeRegion lets one build follow the other, which changes a tenant in every way.
func testHomeRegion(t *testing.T, homeBinary, followerBinary string) {
	eu, us := newLinkedRegions(t)
	home, follower := eu.start(homeBinary, t.TempDir()), us.start(followerBinary, t.TempDir())
	shop := eu.createTenant(home, "shop")
	awaitFollower(home, shop)
	shop.awaitServed(follower)
	refusal := shop.putSecret("secret-2")
	refusal.status, refusal.contains = http.StatusConflict, `"not-home-region"`
	follower.expect(refusal)

	home.expect(shop.putSecret("secret-2"), shop.deploy("code-2"))
	shop.awaitLoad(follower, "code-2 secret-2")
	second := shop.issue(home, "second")
	home.expect(shop.revoke("owner"))
	follower.await(refused(shop.owner))
	follower.await(absent("carts/keys/ada").with(second)) // the data of a store stays in its region

	copied := shop.describe(follower).ID
	shop.remove(home)
	follower.await(shop.notFound())
	us.awaitRemoved(copied, follower)
}

// testRepeatedDeploymentsInRegions has a release follow a history that has messages and has lost repetitions.
func testRepeatedDeploymentsInRegions(t *testing.T, oldBinary, currentBinary string) {
	eu, us := newLinkedRegions(t)
	home, follower := eu.start(currentBinary, t.TempDir()), us.start(oldBinary, t.TempDir())
	shop := eu.createTenant(home, "shop")
	repeated := shop.deploy("code-2")
	repeated.request += "?message=repeated"
	for range 11 { // more than deploy.max-history
		home.expect(repeated)
	}
	list := get("products/deployments", `"version":12`).with(shop.owner)
	follower.await(list)
	awaitFollower(home, shop)
	got, want := decode[history](t, follower.expect(list)), decode[history](t, home.expect(list))
	if len(got.Deployments) != 10 || !slices.Equal(got.Deployments, want.Deployments) {
		t.Errorf("the follower has the history %+v, want %+v", got.Deployments, want.Deployments)
	}
	home.expect(get("products/deployments", `"message":"repeated"`).with(shop.owner),
		exchange{"POST products/deployments/rollback", "", shop.owner, http.StatusCreated, `"rollbackTo":1`})
	shop.awaitLoad(follower, "code-1 secret-1")
}

// testCopiedTenants gives one build what another has stored in a home region and in its follower.
func testCopiedTenants(t *testing.T, writerBinary, readerBinary string) {
	eu, us := newLinkedRegions(t)
	home, follower := eu.start(writerBinary, t.TempDir()), us.start(writerBinary, t.TempDir())
	shop := eu.createTenant(home, "shop")
	awaitFollower(home, shop)
	shop.awaitServed(follower)
	follower.expect(shop.putCart("carts"))
	want := shop.describe(follower)
	home.stop()
	follower.stop()

	// Without its home region, the follower has only its disk copy, or only its Redis.
	emptied := us
	emptied.redis = redistest.Start(t)
	fromDisk := emptied.start(readerBinary, follower.dir)
	shop.wantDescription(fromDisk, want)
	shop.awaitServed(fromDisk)
	fromDisk.stop()
	follower = us.start(readerBinary, t.TempDir())
	shop.wantDescription(follower, want)
	shop.awaitServed(follower)

	// The links still tie the records together. Otherwise the follower's would be a tenant of its own.
	home = eu.start(readerBinary, home.dir)
	second := shop.issue(home, "second")
	home.expect(shop.revoke("owner"))
	follower.await(refused(shop.owner))
	awaitFollower(home, shop)
	follower.expect(get("carts/keys/ada", `"kettle"`).with(second), refused(shop.revoked))
}

// homeRegionMetrics lists the metrics of a home region with a follower.
func homeRegionMetrics(t *testing.T, binary string) surface {
	eu, us := newLinkedRegions(t)
	home := eu.start(binary, t.TempDir())
	us.start(binary, t.TempDir())
	awaitFollower(home, eu.createTenant(home, "shop"))
	return home.metricsWith("cocache_region_").require(t, "metric cocache_region_up gauge")
}

// testDiscardedValues has a follower get a changed secret late, so that it raises the generation of the cache.
// Another build must find that generation in the follower's record.
func testDiscardedValues(t *testing.T, writerBinary, readerBinary string) {
	eu, us := newLinkedRegions(t)
	home, follower := eu.start(writerBinary, t.TempDir()), us.start(writerBinary, t.TempDir())
	shop := eu.createTenant(home, "shop")
	awaitFollower(home, shop)
	shop.awaitServed(follower)
	product := func(key, want string) exchange { return get("products/keys/"+key, want).with(shop.owner) }
	follower.stored(product("discarded", "secret-1"))
	follower.stop()

	home.expect(shop.putSecret("secret-2"))
	follower = us.start(writerBinary, follower.dir)
	shop.awaitLoad(follower, "code-1 secret-2")
	follower.stored(product("kept", "secret-2"))
	follower.stop()

	follower = us.start(readerBinary, t.TempDir())
	shop.awaitLoad(follower, "code-1 secret-2")
	if got := follower.explain("shop%2Fproducts/keys/discarded"); !strings.Contains(got, `"obsolete":"generation"`) {
		t.Errorf("explain of a discarded value = %s, want an obsolete generation", got)
	}
	follower.expect(product("kept", "secret-2").with("Cache-Control: only-if-cached"), product("discarded", "secret-2"))
}
