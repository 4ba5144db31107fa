package compat_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const peerToken = "peer-token-0123456789abcdef"

// region outlives its instances, of which one runs at a time.
type region struct {
	name  string
	redis *redistest.Server
	link  *servicetest.Link // over which the peer pulls the log
	more  string            // ends its configuration, starting in the region section

	namespaces      string // further lines of the section namespaces
	shutdownTimeout string // also bounds the wait for Redis to accept queued invalidations
}

func newRegion(t *testing.T, name string) region {
	return region{name: name, redis: redistest.Start(t), link: servicetest.NewLink(t, 0), shutdownTimeout: "30s"}
}

func (r region) launch(t *testing.T, binary string, peer region) process {
	config := strings.Replace(servicetest.ReadFile(t, "testdata/region.yaml"), "PEER:", peer.name+":", 1) + r.more
	config = strings.Replace(config, "\nnamespaces:\n", "\nnamespaces:\n"+r.namespaces, 1)
	p := launch(t, binary, servicetest.WriteFile(t, t.TempDir(), "region.yaml", config),
		"REGION="+r.name, "REDIS="+r.redis.Addr, "PEER_ADDRESS="+peer.link.Addr, "SHUTDOWN_TIMEOUT="+r.shutdownTimeout,
		"PEER_TOKEN="+peerToken, fmt.Sprintf("PEER_SHA256=%x", sha256.Sum256([]byte(peerToken))))
	r.link.SetTargets(p.HTTP)
	return p
}

// startRegions returns when each instance has read the other's log to its end.
func startRegions(t *testing.T, eu, us region, euBinary, usBinary string) (inEU, inUS process) {
	inEU, inUS = eu.launch(t, euBinary, us), us.launch(t, usBinary, eu)
	inEU.running.AwaitReady(t)
	inUS.running.AwaitReady(t)
	return inEU, inUS
}

// testRegionCursor swaps the builds of two regions while us is behind eu. One build then serves the
// other's records, and the other continues from the first one's cursor.
func testRegionCursor(t *testing.T, writerBinary, readerBinary string) {
	eu, us := newRegion(t, "eu"), newRegion(t, "us")
	source, follower := startRegions(t, eu, us, readerBinary, writerBinary)
	for _, path := range []string{"keyed/keys/before", "keyed/keys/missed", "keyed/keys/after", "keyed/keys/kept", "whole/keys/k"} {
		follower.expect(write("PUT "+path, `"stored"`, ""))
	}
	follower.expect(write("PUT tagged/keys/k", `"stored"`, "Cocache-Tags: t"), write("PUT versioned/keys/k", `"stored"`, "Cocache-Version: 1"))

	// invalidate returns the header that makes a read in another region wait for the write.
	invalidate := func(path, header string) string {
		position := source.expect(write("DELETE "+path, "", header)).Header.Get("Cocache-Position")
		if position == "" {
			t.Fatalf("%s: DELETE %s has no position", source.binary, path)
		}
		return "Cocache-Position: " + position
	}
	follower.expect(absent("keyed/keys/before").with(invalidate("keyed/keys/before", "")))
	follower.expect(write("PUT keyed/keys/before", `"again"`, ""))
	follower.stop()

	invalidate("keyed/keys/missed", "")
	invalidate("tagged/tags/t", "")
	source.admin("POST /admin/v1/namespaces/whole/invalidate-all")
	position := invalidate("versioned/keys/k", "Cocache-Version: 5")
	source.stop()

	source, follower = startRegions(t, eu, us, writerBinary, readerBinary)
	follower.expect(
		absent("keyed/keys/missed").with(position), absent("tagged/keys/k"), absent("whole/keys/k"), absent("versioned/keys/k"),
		exchange{"PUT versioned/keys/k", "1", "Cocache-Version: 4", http.StatusConflict, `"version-not-newer"`},
	)
	follower.expect(
		absent("keyed/keys/after").with(invalidate("keyed/keys/after", "")),
		get("keyed/keys/kept", `"stored"`),  // a sweep would remove it
		get("keyed/keys/before", `"again"`), // and so would reading the log from its start
	)
	for peer, p := range map[string]process{"eu": follower, "us": source} {
		if sweeps := p.metric(`cocache_region_sweeps_total{peer="` + peer + `"}`); sweeps != 0 {
			t.Errorf("%s: sweeps for %s = %v, want 0", p.binary, peer, sweeps)
		}
	}
}

// testPeerWithoutHome gives the current build a home region, which its released peer knows nothing of.
func testPeerWithoutHome(t *testing.T, old, current string) {
	eu, us := newRegion(t, "eu"), newRegion(t, "us")
	eu.more = fmt.Sprintf("  home: eu\ndeploy: { key: the-key-of-the-home-region, dir: %q }\n", t.TempDir())
	home, peer := startRegions(t, eu, us, current, old)
	for _, p := range [][2]process{{home, peer}, {peer, home}} {
		p[1].expect(write("PUT keyed/keys/k", `"stored"`, ""))
		position := p[0].expect(write("DELETE keyed/keys/k", "", "")).Header.Get("Cocache-Position")
		p[1].expect(absent("keyed/keys/k").with("Cocache-Position: " + position))
	}
	servicetest.Eventually(t, "the peer is shown as not following", func() bool {
		return strings.Contains(home.admin("GET /admin/v1/status"), `"name":"us","state":"not-following"`)
	})
}
