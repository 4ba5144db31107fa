package fleet_test

import (
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const removedConfig = `version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
redis: { addresses: "${REDIS}", command-timeout: 20s }
shutdown: { timeout: 500ms }
namespaces: { n: { type: cache, ttl: 1h } }
`

// An instance that is removed during an outage takes its saved queue with it. The other one repairs that.
func testRemovedDuringAnOutage(t *testing.T, binary string) {
	const key = " /v1/namespaces/n/keys/k"
	link := servicetest.NewLink(t, 0)
	redis := redistest.Start(t)
	link.SetTargets(redis.Addr)
	start := func() *servicetest.Process {
		dir := t.TempDir()
		shell := servicetest.Shell{Env: []string{"REDIS=" + link.Addr, "STATE_DIRECTORY=" + dir}}
		return shell.Start(t, binary, servicetest.WriteFile(t, dir, "config.yaml", removedConfig))
	}
	staying, removed := start(), start()
	statusOf := func(p *servicetest.Process, method string) int {
		return servicetest.Do(t, p.HTTP, method+key, "").Status
	}
	servicetest.Do(t, staying.HTTP, "PUT"+key, `"old"`)
	servicetest.Eventually(t, "both are members", func() bool {
		return strings.Count(redis.Do(t, "GET", "cocache:{}!members"), "v1 ") == 2
	})
	if status := statusOf(staying, "GET"); status != http.StatusOK {
		t.Fatalf("the value was not stored: %d", status)
	}

	link.Cut()
	for _, p := range []*servicetest.Process{staying, removed} {
		servicetest.Eventually(t, "the outage is noticed", func() bool {
			statusOf(p, "GET")
			return strings.Contains(p.Log(), "continuing without Redis")
		})
	}
	if status := statusOf(removed, "DELETE"); status != http.StatusAccepted {
		t.Fatalf("the invalidation was not queued: %d", status)
	}
	servicetest.Eventually(t, "the queue is reported", func() bool {
		return strings.Contains(servicetest.Do(t, removed.Admin, "GET /readyz?verbose", "").Body, "invalidations are pending")
	})
	removed.Signal(t, syscall.SIGTERM)
	if code := removed.Wait(); code != servicetest.ExitUndelivered {
		t.Errorf("the exit code is %d", code)
	}
	wantContains(t, "log", removed.Log(), "or else run invalidate-all on: n\n")
	link.Restore()

	servicetest.Eventually(t, "the old value is back", func() bool { return statusOf(staying, "GET") == http.StatusOK })
	servicetest.Eventually(t, "the instance has a deadline", func() bool {
		return strings.Count(redis.Do(t, "GET", "cocache:{}!members"), " 0 0") == 1
	})
	servicetest.Eventually(t, "the old value is gone", func() bool { return statusOf(staying, "GET") == http.StatusNotFound })
	wantContains(t, "log", staying.Log(), "of an instance that has ended; sweeping caches")
}

// Redis loses an invalidation in a crash, and the only instance that remembers it stops before Redis returns.
func testRestartedWithRedis(t *testing.T, binary string) {
	const key = " /v1/namespaces/n/keys/k"
	redis := redistest.Start(t)
	dir := t.TempDir()
	shell := servicetest.Shell{Env: []string{"REDIS=" + redis.Addr, "STATE_DIRECTORY=" + dir}}
	config := servicetest.WriteFile(t, dir, "config.yaml", removedConfig)
	first := shell.Start(t, binary, config)
	servicetest.Do(t, first.HTTP, "PUT"+key, `"old"`)
	redis.Await(t, "v1 ", "GET", "cocache:{}!members")
	redis.Do(t, "SAVE")
	servicetest.Do(t, first.HTTP, "DELETE"+key, "")
	redis.Kill(t)
	first.Signal(t, syscall.SIGTERM)
	first.Wait()
	redis.Restart(t)
	if redis.Do(t, "EXISTS", "cocache:{}n:k") != ":1\r\n" {
		t.Fatal("the old value has not returned to Redis")
	}

	second := shell.Start(t, binary, config)
	servicetest.Eventually(t, "the old value is gone", func() bool {
		return servicetest.Do(t, second.HTTP, "GET"+key, "").Status == http.StatusNotFound
	})
}
