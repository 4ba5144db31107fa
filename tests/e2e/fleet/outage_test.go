package fleet_test

import (
	"flag"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

var outage = flag.Duration("outage", 4*time.Second, "how long the origin is down in TestFleet/outage")

// testOutage reads cached keys on three instances while the origin is down.
func (f *fleet) testOutage(t *testing.T) {
	var paths []string // namespace/key
	for _, namespace := range []string{"if-error", "revalidate"} {
		f.origin.answer(namespace+"/outage", http.StatusOK, `"before"`)
		for i := range 10 {
			paths = append(paths, fmt.Sprintf("%s/outage.%d", namespace, i))
		}
	}
	get := func(path string) string { return "GET " + strings.Replace(path, "/", "/keys/", 1) }
	setOrigin := func(status int, body string) {
		f.origin.answer("if-error/outage", status, body)
		f.origin.answer("revalidate/outage", status, body)
	}
	for _, path := range paths {
		expect(t, f.a, get(path), "", `200 "before"`)
	}

	setOrigin(http.StatusInternalServerError, "")
	began := time.Now()
	var reads atomic.Int64
	var readers sync.WaitGroup
	for reader := range 6 {
		readers.Go(func() {
			for i := reader; time.Since(began) < *outage && !t.Failed(); i++ {
				expect(t, f.instances[reader%3], get(paths[i%len(paths)]), "", `200 "before"`)
				reads.Add(1)
				time.Sleep(5 * time.Millisecond) // each request uses a port
			}
		})
	}
	readers.Wait()

	failedCalls := 0
	for _, path := range paths {
		calls := f.origin.callsOf(path)[1:]
		failedCalls += len(calls)
		for i := 1; i < len(calls); i++ {
			// Redis counts whole milliseconds.
			if gap := calls[i].Sub(calls[i-1]); gap < time.Second-time.Millisecond {
				t.Errorf("the origin got two calls for %s within %s", path, gap)
			}
		}
	}
	t.Logf("%d reads of %d keys in %s made %d origin calls", reads.Load(), len(paths), *outage, failedCalls)
	if failedCalls == 0 {
		t.Error("no key was revalidated during the outage")
	}

	for _, path := range []string{paths[0], paths[len(paths)-1]} {
		expect(t, f.a, strings.Replace(get(path), "GET", "DELETE", 1), "", "204")
		expect(t, f.b, get(path), "", `"loader-failed"`)
	}
	setOrigin(http.StatusOK, `"after"`)
	for _, path := range paths {
		servicetest.Eventually(t, path+" is reloaded", func() bool { return send(t, f.b, get(path), "").Body == `"after"` })
	}
}

func (f *fleet) testExpiredAnswers(t *testing.T) {
	f.origin.answer("if-error/marked", http.StatusInternalServerError, "")
	f.origin.hold(t, "revalidate/marked", http.StatusOK, `"new"`)
	f.origin.hold(t, "slow/marked", http.StatusOK, `"new"`)
	for _, namespace := range []string{"if-error", "revalidate", "slow"} {
		expect(t, f.a, "PUT "+namespace+"/keys/marked?ttl=1ms", `"old"`, "204")
	}
	expect(t, f.a, "PUT store/keys/marked", `{"ref":"marked"}`, "204")
	time.Sleep(5 * time.Millisecond)

	for namespace, detail := range map[string]string{
		"if-error": "stale-if-error", "join": "stale-if-error", "revalidate": "stale-while-revalidate", "slow": "stale-soft-timeout",
	} {
		r := expect(t, f.a, "GET "+namespace+"/keys/marked", "", `"old"`)
		status := regexp.MustCompile(`^cocache-l1; hit; ttl=-[1-9]\d*; detail=` + detail + `$`)
		if !status.MatchString(r.Header.Get("Cache-Status")) || r.Header.Get("Cache-Control") != "no-store" || r.Header.Get("Cocache-TTL") != "0" {
			t.Errorf("%s: headers = %v", namespace, r.Header)
		}
		batch := send(t, f.b, "POST "+namespace+"/batch/get", `{"keys":["marked"]}`)
		wantContains(t, "batch/get of "+namespace, batch.Body, `"status":200,"source":"stale","ttl":0`, "detail="+detail, `"old"`)
		wantContains(t, "GET over RESP", command(t, f.b, "GET", namespace+":marked"), `"old"`)
	}
	expect(t, f.a, "GET if-error/keys/marked", "", `"loader-failed"`, latest)
	wantContains(t, "explain", f.cli(t, "explain", "revalidate", "marked"), "next read  stale", "Redis      expired", "may be served for")
	wantCounted(t, f.a, `cocache_expired_reads_total{cocache_namespace="slow",reason="soft-timeout"}`)

	f.origin.answer("if-error/reloaded", http.StatusOK, `"new"`)
	expect(t, f.a, "PUT if-error/keys/reloaded?ttl=1ms", `"old"`, "204")
	time.Sleep(5 * time.Millisecond)
	reloaded := expect(t, f.a, "GET if-error/keys/reloaded", "", `"new"`)
	wantContains(t, "Cache-Status of a reload", reloaded.Header.Get("Cache-Status"), "cocache-l1; fwd=stale; stored")
}

func (f *fleet) testRetryDelay(t *testing.T) {
	f.origin.answer("plain/throttled", http.StatusTooManyRequests, "")
	for range 210 {
		if r := expect(t, f.a, "GET plain/keys/throttled", "", `"loader-retry"`); r.Status != http.StatusServiceUnavailable || r.Header.Get("Retry-After") == "" {
			t.Fatalf("got %d with %v, want 503 with Retry-After", r.Status, r.Header)
		}
	}
	if calls := len(f.origin.callsOf("plain/throttled")); calls != 1 {
		t.Errorf("the origin got %d requests during the delay that it asked for", calls)
	}
	wantContains(t, "explain", f.cli(t, "explain", "plain", "throttled"), "next read  error", "backoff    this instance will not load")
	wantCounted(t, f.a, `cocache_loads_suppressed_total{cocache_namespace="plain",reason="backoff"}`)

	// An invalidation on any instance ends the delay.
	f.origin.answer("plain/throttled", http.StatusOK, "1")
	expect(t, f.b, "DELETE plain/keys/throttled", "", "204")
	servicetest.Eventually(t, "the key is loaded", func() bool { return send(t, f.a, "GET plain/keys/throttled", "").Body == "1" })
}

func (f *fleet) testBackoff(t *testing.T) {
	const reads = 210
	f.origin.answer("plain/failing", http.StatusInternalServerError, "")
	for range reads {
		expect(t, f.a, "GET plain/keys/failing", "", `"loader-failed"`)
		time.Sleep(time.Second / 70)
	}
	if calls := len(f.origin.callsOf("plain/failing")); calls > reads/4 {
		t.Errorf("%d of %d reads reached the origin", calls, reads)
	}
	f.origin.answer("plain/failing", http.StatusOK, "1")
	expect(t, f.a, "DELETE plain/keys/failing", "", "204")
	expect(t, f.a, "GET plain/keys/failing", "", "200 1")
}

func (f *fleet) testCircuitBreaker(t *testing.T) {
	f.origin.answer("breaker/k", http.StatusInternalServerError, "")
	expect(t, f.a, "GET breaker/keys/k.1", "", `"loader-failed"`)
	expect(t, f.a, "GET breaker/keys/k.2", "", `"loader-failed"`)
	r := expect(t, f.a, "GET breaker/keys/k.3", "", `"loaderCode":"circuit-open"`)
	if calls := len(f.origin.callsOf("breaker/k.3")); r.Status != http.StatusServiceUnavailable || r.Header.Get("Retry-After") == "" || calls > 0 {
		t.Errorf("got %d with %v after %d origin calls, want 503 with Retry-After after none", r.Status, r.Header, calls)
	}
	wantCounted(t, f.a, `cocache_circuit_open{cocache_namespace="breaker"}`)
	wantContains(t, "explain", f.cli(t, "explain", "breaker", "k.4"), "next read  error", "circuit    open")
}

// testNoQueue has five instances read one key whose load stores nothing. The four that
// waited must then be at the origin together, so that no reader waits for a third load.
func (f *fleet) testNoQueue(t *testing.T) {
	for key, status := range map[string]int{"fails": http.StatusInternalServerError, "no-store": http.StatusNonAuthoritativeInfo} {
		want := "200 1"
		if key == "fails" {
			want = `"loader-failed"`
		}
		var readers sync.WaitGroup
		t.Cleanup(readers.Wait)
		first, releaseFirst := f.origin.hold(t, "plain/"+key, status, "1")
		for _, s := range f.instances {
			readers.Go(func() { expect(t, s, "GET plain/keys/"+key, "", want) })
		}
		for _, s := range f.instances {
			servicetest.Eventually(t, "the read has begun", func() bool {
				explanation := servicetest.Do(t, s.Admin, "GET /admin/v1/namespaces/plain/keys/"+key+"/explain", "").Body
				return first() == 1 && strings.Contains(explanation, `"next":"flight"`)
			})
		}
		time.Sleep(700 * time.Millisecond) // the duration of the load
		others, releaseOthers := f.origin.hold(t, "plain/"+key, status, "1")
		releaseFirst()
		servicetest.Eventually(t, "the other instances load together", func() bool { return others() == len(f.instances)-1 })
		releaseOthers()
		readers.Wait()
	}
}
