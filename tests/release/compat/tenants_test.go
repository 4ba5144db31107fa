package compat_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// startTenants serves testdata/tenants.yaml, with the disk copy of its deployments in dir.
func startTenants(t *testing.T, binary string, server *redistest.Server, dir string) instance {
	t.Helper()
	shell := servicetest.Shell{Env: []string{"REDIS=" + server.Addr, "DEPLOY_DIR=" + dir}}
	return instance{Service: shell.Serve(t, binary, "testdata/tenants.yaml"), t: t, binary: binary}
}

// deploy uploads a script that returns value for every key.
func deploy(query, value string) exchange {
	return exchange{request: "POST deployed/deployments" + query, header: "Content-Type: text/javascript",
		body: fmt.Sprintf("export const load = () => %q", value), status: http.StatusCreated}
}

// tenantSurface checks the error codes and lists the metrics of deployments, quotas, tags and tickets.
func tenantSurface(t *testing.T, binary string) surface {
	const script = "Content-Type: text/javascript"
	i := startTenants(t, binary, redistest.Start(t), t.TempDir())
	i.expect(
		deploy("", "one"),
		exchange{"POST deployed/deployments", "export {", script, 422, `"invalid-artifact"`},
		exchange{"POST deployed/deployments", strings.Repeat(" ", 5000), script, 413, `"artifact-too-large"`},
		exchange{"POST deployed/deployments/rollback?version=9", "", "", 409, `"version-unavailable"`},
		exchange{"POST talkative/deployments", "1", script, 409, `"not-deployable"`},
		exchange{"DELETE talkative/tags/" + strings.Repeat("t", 5000), "", "", 400, `"invalid-tag"`},
		exchange{"POST talkative/keys/k/fill", "1", "Cocache-Ticket: x", 400, `"invalid-ticket"`},
		write("POST talkative/keys/k/fill", "1", i.ticket("talkative/keys/k")),
		write("DELETE talkative/tags/t", "", ""),
	)
	i.fillQuota()
	s := surface{}
	s.addMetrics(i.admin("GET /metrics"))
	return s.require(t, "metric cocache_storage_bytes gauge", "metric cocache_deployments_behind gauge", "metric cocache_remote_leases_total counter")
}

type history struct {
	Version     int
	Deployments []struct {
		Version                     int
		Engine, SHA256, Time, Token string
		Invalidate                  bool
	}
	Instances []struct{ Current bool }
}

func (i instance) history() history {
	i.t.Helper()
	return decode[history](i.t, i.expect(get("deployed/deployments", "")))
}

// testDeployments has one build deploy, and another find the deployments in Redis alone, on disk
// alone, and while both run.
func testDeployments(t *testing.T, writerBinary, readerBinary string) {
	server, restore := startRestorable(t)
	dir := t.TempDir()
	writer := startTenants(t, writerBinary, server, dir)
	writer.expect(
		deploy("", "one"),
		get("deployed/keys/discarded", `"one"`),
		deploy("?invalidate=true", "two"),
		write("PUT deployed/keys/kept", `"stored"`, ""),
	)
	want := writer.history()
	checkHistory := func(reader instance) {
		t.Helper()
		reader.expect(get("deployed/keys/new", `"two"`))
		// With only a disk copy, the record appears once the reader has written it back.
		reader.await(get("deployed/deployments", `"version":2`))
		if got := reader.history().Deployments; len(got) != 2 || !slices.Equal(got, want.Deployments) {
			t.Errorf("history = %+v, want %+v", got, want.Deployments)
		}
	}
	rollback := exchange{request: "POST deployed/deployments/rollback", status: http.StatusCreated}

	fromRedis := startTenants(t, readerBinary, restore(), t.TempDir())
	checkHistory(fromRedis)
	fromRedis.expect(get("deployed/keys/kept", `"stored"`), get("deployed/keys/discarded", `"two"`),
		rollback, get("deployed/keys/after-rollback", `"one"`))

	copied := t.TempDir()
	servicetest.Shell{}.Run(t, "cp", "-Rp", dir+"/.", copied)
	checkHistory(startTenants(t, readerBinary, redistest.Start(t), copied))

	peer := startTenants(t, readerBinary, server, t.TempDir())
	peer.expect(get("deployed/keys/k", `"two"`))
	writer.expect(deploy("?invalidate=true", "three"))
	peer.await(get("deployed/keys/k", `"three"`))
	servicetest.Eventually(t, "the writer lists both instances as current", func() bool {
		instances := writer.history().Instances
		return len(instances) == 2 && instances[0].Current && instances[1].Current
	})
}

// testRepeatedDeployments has a release continue a history that has messages and has lost repetitions.
func testRepeatedDeployments(t *testing.T, oldBinary, currentBinary string) {
	server := redistest.Start(t)
	old, current := startTenants(t, oldBinary, server, t.TempDir()), startTenants(t, currentBinary, server, t.TempDir())
	old.expect(deploy("", "one"))
	for range 11 { // more than deploy.max-history
		current.expect(deploy("?message=repeated", "two"))
	}
	if got, want := old.history().Deployments, current.history().Deployments; len(got) != 10 || !slices.Equal(got, want) {
		t.Errorf("the release has the history %+v, want %+v", got, want)
	}
	old.expect(exchange{"POST deployed/deployments/rollback", "", "", http.StatusCreated, `"rollbackTo":1`})
	unchanged, rolledBack := deploy("?if-changed=true", "one"), deploy("?if-changed=true", "two")
	unchanged.status, unchanged.contains = http.StatusOK, `"changed":false`
	rolledBack.status, rolledBack.contains = http.StatusConflict, `"rolled-back"`
	current.expect(unchanged, rolledBack, get("deployed/deployments/code", "one"))
	if got, want := current.history(), old.history(); got.Version != 13 || !slices.Equal(got.Deployments, want.Deployments) {
		t.Errorf("history = %+v, want the release's %+v", got, want)
	}
}

var (
	quarterOfQuota = `"` + strings.Repeat("x", 16<<10) + `"`
	overQuota      = exchange{"PUT metered/keys/fourth", quarterOfQuota, "", http.StatusInsufficientStorage, `"storage-quota-exceeded"`}
)

// fillQuota stores as much as fits, and waits until a scan has measured it.
func (i instance) fillQuota() {
	i.t.Helper()
	for _, key := range []string{"first", "second", "third"} {
		i.await(write("PUT metered/keys/"+key, quarterOfQuota, ""))
	}
	i.expect(overQuota)
	i.awaitUsage()
}

func (i instance) awaitUsage() {
	i.t.Helper()
	servicetest.Eventually(i.t, "the usage is that of three values", func() bool {
		used := i.metric(`cocache_storage_bytes{cocache_namespace="metered"}`)
		return used > 48<<10 && used < 50<<10
	})
}

// testQuota checks that a build uses the counter of another. It may not scan, which would rebuild it.
func testQuota(t *testing.T, writerBinary, readerBinary string) {
	server := redistest.Start(t)
	startTenants(t, writerBinary, server, t.TempDir()).fillQuota()
	server.Do(t, "ACL", "SETUSER", "default", "-scan")
	reader := startTenants(t, readerBinary, server, t.TempDir())
	reader.awaitUsage()
	reader.expect(overQuota, write("PUT metered/keys/small", "1", ""))
}

type logPage struct {
	Entries []struct{ Time, Kind, Level, Message, Code, Stack, Key, RequestID, Instance, SHA256 string }
	Cursor  string
}

// testLogs checks that a build reads the log of another, continues from its cursor and appends to it.
func testLogs(t *testing.T, writerBinary, readerBinary string) {
	server := redistest.Start(t)
	failLoad := func(i instance, key string) {
		i.expect(exchange{"GET talkative/keys/" + key, "", "", http.StatusBadGateway, `"loader-failed"`})
		i.await(get("talkative/logs", "loading "+key))
		i.await(get("talkative/logs", "no row "+key))
	}
	read := func(i instance, query string) logPage {
		return decode[logPage](t, i.expect(get("talkative/logs"+query, "")))
	}
	writer := startTenants(t, writerBinary, server, t.TempDir())
	failLoad(writer, "first")
	before := read(writer, "")

	reader := startTenants(t, readerBinary, server, t.TempDir())
	failLoad(reader, "second")
	added := read(reader, "?cursor="+url.QueryEscape(before.Cursor))
	if len(before.Entries) != 2 || len(added.Entries) != 2 {
		t.Errorf("want a line and a failure on each side of the cursor, got %+v and %+v", before, added)
	}
	want := slices.Concat(before.Entries, added.Entries)
	for _, i := range []instance{reader, writer} {
		if got := read(i, "").Entries; !slices.Equal(got, want) {
			t.Errorf("%s: log = %+v, want %+v", i.binary, got, want)
		}
	}
}
