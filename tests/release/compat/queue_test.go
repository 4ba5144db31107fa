package compat_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const members = "cocache:{}!members"

// soleMember matches Redis's reply with one line, of an instance that has no deadline and owes no sweep.
var soleMember = regexp.MustCompile(`^\$\d+\r\nv1 (\w+) \w+ \w+ \d+ (0 0|9999999999 0.*)\r\n$`)

// testSavedInvalidations stops one build while Redis refuses its invalidations, and gives its directory to the other.
// A file that cannot be read invalidates its whole namespace, and release 0.6.0 sweeps for an instance that is not replaced.
// The entries that must stay therefore matter as much as those that must go.
func testSavedInvalidations(t *testing.T, writerBinary, readerBinary string) {
	eu, us := newRegion(t, "eu"), newRegion(t, "us")
	dir := t.TempDir()
	eu.more, eu.shutdownTimeout = fmt.Sprintf("deploy: { key: %q, dir: %q }\n", firstKey, dir), "500ms"
	writer, peer := startRegions(t, eu, us, writerBinary, writerBinary)
	awaitSoleMember := func(except string) (id string) {
		servicetest.Eventually(t, "the region has one member", func() bool {
			if match := soleMember.FindStringSubmatch(eu.redis.Do(t, "GET", members)); match != nil {
				id = match[1]
			}
			return id != "" && id != except
		})
		return id
	}
	writerID := awaitSoleMember("")

	const oddKey = "keyed/keys/a%20%22b%22%0A%C3%A9%FF" // it needs quoting in the file
	for _, path := range []string{oddKey, "keyed/keys/p.one", "keyed/keys/kept", "tagged/keys/kept"} {
		writer.expect(write("PUT "+path, `"stored"`, ""))
	}
	writer.expect(write("PUT tagged/keys/k", `"stored"`, "Cocache-Tags: t"))
	peer.expect(write("PUT versioned/keys/recorded", `"stored"`, "Cocache-Version: 1"))
	peer.expect(write("PUT versioned/keys/kept", `"stored"`, "Cocache-Version: 1"))

	queued := func(request string) exchange { return exchange{request: request, status: http.StatusAccepted} }
	eu.redis.Do(t, "ACL", "SETUSER", "default", "-xadd") // only the record for the region log fails
	writer.expect(queued("DELETE versioned/keys/recorded").with("Cocache-Version: 5"))
	eu.redis.RequireReplica(t)
	writer.expect(queued("DELETE "+oddKey), queued("DELETE keyed/prefixes/p."), queued("DELETE tagged/tags/t"))
	writer.stop()
	if code := writer.running.Wait(); code != servicetest.ExitUndelivered {
		t.Fatalf("the writer's exit code is %d, want %d", code, servicetest.ExitUndelivered)
	}

	eu.redis.Do(t, "CONFIG", "SET", "min-replicas-to-write", "0")
	eu.redis.Do(t, "ACL", "SETUSER", "default", "+xadd")
	reader := member{eu.launch(t, readerBinary, us), dir}
	reader.running.AwaitReady(t)
	servicetest.Eventually(t, "the reader has delivered the files", func() bool { return len(reader.filesWith(".queue")) == 0 })
	awaitSoleMember(writerID)

	reader.expect(absent(oddKey), absent("keyed/keys/p.one"), absent("tagged/keys/k"))
	reader.expect(get("keyed/keys/kept", `"stored"`), get("tagged/keys/kept", `"stored"`))
	peer.await(absent("versioned/keys/recorded"))
	peer.expect(
		exchange{"PUT versioned/keys/recorded", "1", "Cocache-Version: 4", http.StatusConflict, `"version-not-newer"`},
		get("versioned/keys/kept", `"stored"`),
	)
}

const sweepingConfig = `version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
redis: { addresses: ["${REDIS}"], command-timeout: 20s, after-failover: sweep }
shutdown: { delay: 0s }
namespaces: { cache: { type: cache } }
`

// testCrashedMember crashes the current build beside a release that suspects every instance. Release 0.6.0 would
// give the line a deadline at its first renewal, and sweep when that has passed.
func testCrashedMember(t *testing.T, oldBinary, currentBinary string) {
	redis := redistest.Start(t)
	config := servicetest.WriteFile(t, t.TempDir(), "config.yaml", sweepingConfig)
	shell := servicetest.Shell{Env: []string{"REDIS=" + redis.Addr, "STATE_DIRECTORY=" + t.TempDir()}}
	crashing := shell.Start(t, currentBinary, config)
	redis.Await(t, "v1 ", "GET", members)
	crashing.Kill()
	id := soleMember.FindStringSubmatch(redis.Do(t, "GET", members))[1]

	shell.Start(t, oldBinary, config)
	var lines string
	servicetest.Eventually(t, "the release is a member", func() bool {
		lines = redis.Do(t, "GET", members)
		return strings.Count(lines, "v1 ") == 2
	})
	if !regexp.MustCompile(`v1 ` + id + ` \w+ \w+ \d+ 9999999999 0`).MatchString(lines) {
		t.Errorf("the line of %s has a deadline: %s", id, lines)
	}
}
