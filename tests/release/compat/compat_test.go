// Package compat_test compares the working tree with every release: its Go
// API, its command line and network interfaces, and the data it stores.
// Expectations come from the released build itself, or are checked against it.
package compat_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// pairTests get a build that writes and one that reads. Each runs in both directions.
type pairTests map[string]func(t *testing.T, writerBinary, readerBinary string)

func TestBinary(t *testing.T) {
	t.Parallel()
	current := servicetest.Build(t)
	parallel(t, "exit codes", func(t *testing.T) { testExitCodes(t, current) })
	parallel(t, "format 3", func(t *testing.T) { testFormat3(t, current) })
	currentSurfaces := new(memo[surface])
	for _, release := range released.All() {
		parallel(t, release.String(), func(t *testing.T) { testRelease(t, release, current, currentSurfaces) })
	}
}

func testRelease(t *testing.T, release released.Release, current string, currentSurfaces *memo[surface]) {
	old := release.Binary(t)
	parallel(t, "example configurations", func(t *testing.T) { testExampleConfigurations(t, release, current) })
	parallel(t, "exit codes", func(t *testing.T) { testExitCodes(t, old) })
	parallel(t, "prefixes", func(t *testing.T) { testFleetWithPrefixes(t, release, current) })

	surfaces := map[string]func(*testing.T, string) surface{
		"command line": commandLine, "config fields": configFields, "network": networkSurface,
	}
	pairs := pairTests{"dump": testDump, "fleet": testFleet, "lost frame": testLossDetection}
	if release == released.First() {
		parallel(t, "fleet without tags", func(t *testing.T) { testFleetWithTags(t, old, current) })
	} else { // the first release lacks these features
		parallel(t, "many tags", func(t *testing.T) { testManyTags(t, old, current) })
		if !release.AtLeast("0.7.0") {
			parallel(t, "expiry of a tag", func(t *testing.T) { testExpiryInMixedFleet(t, old, current) })
		}
		surfaces["tenant network"] = tenantSurface
		maps.Copy(pairs, pairTests{
			"tagged dump": testTaggedDump, "tagged fleet": testTaggedFleet,
			"deployments": testDeployments, "quota": testQuota, "logs": testLogs,
		})
		parallel(t, "replication", func(t *testing.T) { testReplication(t, old, current) })
	}
	if release.AtLeast("0.3.0") && !release.AtLeast("0.7.0") {
		parallel(t, "expiry in another region", func(t *testing.T) { testExpiryInOlderRegion(t, old, current) })
	}
	if release.AtLeast("0.3.0") {
		surfaces["self-service metrics"] = selfServiceMetrics
		maps.Copy(pairs, pairTests{
			"self-service": testSelfService, "tenant copies": testTenantCopies, "export": testExport,
			"key rotation": testKeyRotation, "deletion": testDeletion, "missed deletion": testMissedDeletion,
			"usage": testUsage, "responses": testResponses, "region cursor": testRegionCursor,
		})
	}
	if release == released.Version("0.3.0") { // it has regions, but no home region
		parallel(t, "peer without a home region", func(t *testing.T) { testPeerWithoutHome(t, old, current) })
	}
	if release == released.Version("0.4.0") {
		parallel(t, "guarded page", func(t *testing.T) { testGuardedPage(t, old, current) })
	}
	if release.AtLeast("0.4.0") {
		surfaces["route metrics"] = routeMetrics
		surfaces["home region metrics"] = homeRegionMetrics
		maps.Copy(pairs, pairTests{
			"pending prefixes": testPendingPrefixes, "prefix frames": testPrefixFrames,
			"same rules": testSameRules, "changed rules": testChangedRules,
			"home region": testHomeRegion, "copied tenants": testCopiedTenants,
		})
	}
	if release.AtLeast("0.5.0") {
		isFirst := release == released.Version("0.5.0")
		parallel(t, "fetch handler old writer", func(t *testing.T) { testFetchHandler(t, old, current, false) })
		parallel(t, "spellings of a handler's URL", func(t *testing.T) { testSpellings(t, old, current) })
		parallel(t, "fetch handler new writer", func(t *testing.T) { testFetchHandler(t, current, old, isFirst) })
		parallel(t, "SDKs", func(t *testing.T) { testSDKs(t, release, current) })
		maps.Copy(pairs, pairTests{
			"invalidation log": testInvalidationLog, "key samples": testKeySamples,
			"audience": testAudience, "discarded values": testDiscardedValues,
		})
	}
	if release.AtLeast("0.6.0") {
		maps.Copy(pairs, pairTests{
			"saved invalidations": testSavedInvalidations, "revocations": testRevocations, "handler hosts": testHandlerHosts,
			"generation": testGeneration, "configurations": testConfigurations,
		})
		parallel(t, "repeated deployments", func(t *testing.T) { testRepeatedDeployments(t, old, current) })
		parallel(t, "crashed member", func(t *testing.T) { testCrashedMember(t, old, current) })
	}
	if release == released.Version("0.6.0") { // it keeps a suspension but ignores it, and writes no history with gaps
		parallel(t, "repeated deployments in regions", func(t *testing.T) { testRepeatedDeploymentsInRegions(t, old, current) })
		parallel(t, "suspension", func(t *testing.T) { testSuspension(t, old, current) })
		parallel(t, "suspension in regions", func(t *testing.T) { testSuspensionInRegions(t, old, current) })
	}
	if release == released.Version("0.7.0") {
		parallel(t, "served bytes", func(t *testing.T) { testServedBytes(t, old, current) })
	}
	if release.AtLeast("0.7.0") {
		maps.Copy(pairs, pairTests{
			"expired tags": testExpiredTags, "expired tags in regions": testExpiredTagsInRegions,
			"stored suspension": testStoredSuspension, "copied suspension": testCopiedSuspension,
			"deployment messages": testDeploymentMessages, "variant index": testVariantIndex,
		})
	}
	for name, list := range surfaces {
		parallel(t, name, func(t *testing.T) {
			wantSuperset(t, list(t, old), currentSurfaces.get(name, func() surface { return list(t, current) }))
		})
	}
	for name, test := range pairs {
		parallel(t, name+" old writer", func(t *testing.T) { test(t, old, current) })
		parallel(t, name+" new writer", func(t *testing.T) { test(t, current, old) })
	}
}

func parallel(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		test(t)
	})
}

// memo has values that several tests need. They must not modify them.
type memo[T any] struct{ entries sync.Map }

// get computes the value of a key once. If that ends its test, the next caller tries again.
func (m *memo[T]) get(key string, compute func() T) T {
	type entry struct {
		sync.Mutex
		value *T
	}
	stored, _ := m.entries.LoadOrStore(key, new(entry))
	e := stored.(*entry)
	e.Lock()
	defer e.Unlock()
	if e.value == nil {
		e.value = new(compute())
	}
	return *e.value
}

// together runs subtests that mostly wait, all at once. Unlike parallel ones, they do not each count toward -parallel,
// so they cannot keep the tests that have work from running.
func together(t *testing.T, tests map[string]func(*testing.T)) {
	var group sync.WaitGroup
	for name, test := range tests {
		group.Go(func() { t.Run(name, test) })
	}
	group.Wait()
}

// slowly is [servicetest.Eventually] for a condition that takes seconds, and whose check is not cheap.
func slowly(t *testing.T, what string, holds func() bool) {
	t.Helper()
	var next time.Time
	servicetest.Eventually(t, what, func() bool {
		if time.Now().Before(next) {
			return false
		}
		next = time.Now().Add(250 * time.Millisecond)
		return holds()
	})
}

// origin returns "KEY@REVISION" for every key but "absent". Requests for keys
// that start with "held" block until release is called.
type origin struct {
	url             string
	revision, calls atomic.Int64
	release         func()
}

func startOrigin(t *testing.T) *origin {
	gate := make(chan struct{})
	o := &origin{release: sync.OnceFunc(func() { close(gate) })}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		key, revision := r.URL.Path[1:], o.revision.Load()
		o.calls.Add(1)
		if strings.HasPrefix(key, "held") {
			select {
			case <-gate:
			case <-t.Context().Done():
			}
		}
		if key == "absent" {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = fmt.Fprintf(w, `"%s@%d"`, key, revision)
	}))
	t.Cleanup(server.Close)
	o.url = server.URL
	return o
}

const operator = "Authorization: Bearer operator"

// instance is a running build. start serves testdata/config.yaml with it.
type instance struct {
	servicetest.Service
	t      *testing.T
	binary string
	origin *origin
	host   string // of the requests to the proxy listener that name none; "" is its address
}

func start(t *testing.T, binary string, redis *redistest.Server, o *origin) instance {
	t.Helper()
	shell := servicetest.Shell{Env: []string{"REDIS=" + redis.Addr, "ORIGIN=" + o.url}}
	return instance{Service: shell.Serve(t, binary, "testdata/config.yaml"), t: t, binary: binary, origin: o}
}

// process is an instance that a test stops early.
type process struct {
	instance
	running *servicetest.Process
}

// launch does not wait until the instance is ready.
func launch(t *testing.T, binary, config string, env ...string) process {
	t.Helper()
	running := servicetest.Shell{Env: env}.Launch(t, binary, config)
	return process{instance{Service: running.Service, t: t, binary: binary}, running}
}

// stop shuts the instance down gracefully.
func (p process) stop() {
	p.t.Helper()
	p.running.Signal(p.t, syscall.SIGTERM)
	p.running.Wait()
}

// exchange is a request and the response that it must get. A relative path is below /v1/namespaces/.
// A path that starts with /admin/ goes to the admin listener, and any other to the proxy listener.
// header has one header per line.
type exchange struct {
	request, body, header string
	status                int
	contains              string
}

// get is a successful read.
func get(path, contains string) exchange {
	return exchange{request: "GET " + path, status: http.StatusOK, contains: contains}
}

// absent is a read of a key that does not exist.
func absent(path string) exchange {
	return exchange{request: "GET " + path, status: http.StatusNotFound, contains: `"key-not-found"`}
}

// with returns the exchange with one more request header.
func (e exchange) with(header string) exchange {
	e.header += "\n" + header
	return e
}

// write is a successful PUT, POST or DELETE.
func write(request, body, header string) exchange {
	return exchange{request: request, body: body, header: header, status: http.StatusNoContent}
}

// try sends the request, and returns an error unless it gets the expected response.
func (i instance) try(e exchange) (servicetest.Response, error) {
	address, request, header := i.HTTP, servicetest.InNamespace(e.request), operator+"\n"+e.header
	if strings.Contains(e.request, " /admin/") {
		address, request = i.Admin, e.request
	} else if strings.Contains(e.request, " /") {
		address, request, header = i.Proxy, e.request, "Host: "+i.host+"\n"+e.header
	}
	r, err := servicetest.Try(address, request, e.body, strings.Split(header, "\n")...)
	if err == nil && (r.Status != e.status || !strings.Contains(r.Body, e.contains)) {
		err = fmt.Errorf("%s: %s = %d %.300q, want %d with %.80q", i.binary, e.request, r.Status, r.Body, e.status, e.contains)
	}
	return r, err
}

// expect runs exchanges in order and returns the last response.
func (i instance) expect(exchanges ...exchange) (last servicetest.Response) {
	i.t.Helper()
	for _, e := range exchanges {
		var err error
		if last, err = i.try(e); err != nil {
			i.t.Error(err)
		}
	}
	return last
}

// await repeats a request until it gets the expected response.
func (i instance) await(e exchange) {
	i.t.Helper()
	var err error
	defer func() {
		if err != nil {
			i.t.Log("last attempt:", err)
		}
	}()
	servicetest.Eventually(i.t, e.request+" returns "+e.contains, func() bool {
		_, err = i.try(e)
		return err == nil
	})
}

// background starts an exchange and returns a function that waits for it.
func (i instance) background(e exchange) (wait func()) {
	var group sync.WaitGroup
	group.Go(func() { i.expect(e) })
	i.t.Cleanup(group.Wait)
	return group.Wait
}

// takeLease starts a read of a held key and returns once it has reached the origin.
func (i instance) takeLease(e exchange) (wait func()) {
	i.t.Helper()
	calls := i.origin.calls.Load()
	wait = i.background(e)
	servicetest.Eventually(i.t, e.request+" reaches the origin", func() bool { return i.origin.calls.Load() > calls })
	return wait
}

// admin returns the body of a successful request to the admin listener.
func (i instance) admin(request string) string {
	i.t.Helper()
	r := servicetest.Do(i.t, i.Admin, request, "", operator)
	if r.Status != http.StatusOK {
		i.t.Fatalf("%s: %s = %d %s", i.binary, request, r.Status, r.Body)
	}
	return r.Body
}

func decode[T any](t *testing.T, r servicetest.Response) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(r.Body), &value); err != nil {
		t.Fatalf("decode %.300q: %v", r.Body, err)
	}
	return value
}

func (i instance) explain(path string) string {
	i.t.Helper()
	return i.admin("GET /admin/v1/namespaces/" + path + "/explain")
}

// metric returns the value of a series, or -1 if there is none.
func (i instance) metric(series string) float64 {
	i.t.Helper()
	_, rest, _ := strings.Cut(i.admin("GET /metrics"), "\n"+series+" ")
	var value float64
	if _, err := fmt.Sscan(rest, &value); err != nil {
		return -1
	}
	return value
}

// metricsWith lists the metrics whose names have a prefix.
func (i instance) metricsWith(prefix string) surface {
	i.t.Helper()
	s := surface{}
	s.addMetrics(i.admin("GET /metrics"))
	maps.DeleteFunc(s, func(name string, _ bool) bool { return !strings.HasPrefix(name, "metric "+prefix) })
	return s
}
