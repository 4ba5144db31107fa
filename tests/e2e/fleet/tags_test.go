package fleet_test

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
	"github.com/redis/go-redis/v9"
)

// testTags invalidates a tag that is on a value, a negative entry, a dependent value and a running load.
func (f *fleet) testTags(t *testing.T) {
	expect(t, f.a, "GET tagged/keys/org.absent", "", `"key-not-found"`)
	f.origin.answer("tagged/org", http.StatusOK, "1")
	f.origin.answer("tagged/other", http.StatusOK, "1")
	for _, s := range []servicetest.Service{f.a, f.b} {
		for _, path := range []string{"tagged/keys/org.1", "derived/keys/org.1", "tagged/keys/other.1"} {
			expect(t, s, "GET "+path, "", "200 1")
		}
	}
	wantContains(t, "explain", f.cli(t, "explain", "derived", "org.1"), `tag        "org" in tagged, holds`, `depends on "org.1" in tagged, holds`)

	var slow sync.WaitGroup
	t.Cleanup(slow.Wait)
	arrived, release := f.origin.hold(t, "tagged/org", http.StatusOK, "1")
	slow.Go(func() { expect(t, f.b, "GET tagged/keys/org.slow", "", "200 1") })
	servicetest.Eventually(t, "the slow load has begun", func() bool { return arrived() == 1 })
	f.origin.answer("tagged/org", http.StatusOK, "2")
	f.origin.answer("tagged/other", http.StatusOK, "2")
	expect(t, f.a, "DELETE tagged/tags/org", "", "204")
	release()
	slow.Wait()

	wantContains(t, "explain", f.cli(t, "explain", "derived", "org.1"), "next read  loader", "obsolete", `"org" in tagged, changed`)
	for _, path := range []string{"derived/keys/org.1", "tagged/keys/org.1", "tagged/keys/org.absent", "tagged/keys/org.slow"} {
		expect(t, f.a, "GET "+path, "", "200 2")
		servicetest.Eventually(t, "the other instance follows for "+path, func() bool { return send(t, f.b, "GET "+path, "").Body == "2" })
	}
	expect(t, f.a, "GET tagged/keys/other.1", "", "200 1")
	wantCounted(t, f.a, `cocache_writes_total{cocache_namespace="tagged",op="invalidate-tag",outcome="applied"}`)

	f.origin.answer("tagged/org", http.StatusOK, "3")
	expect(t, f.a, "DELETE tagged/keys/org.1", "", "204")
	expect(t, f.a, "GET derived/keys/org.1", "", "200 3")
}

func rowTags(n int) (tags []string) {
	for i := range n {
		tags = append(tags, fmt.Sprint("row:", i))
	}
	return tags
}

func (f *fleet) testTaggedPuts(t *testing.T) {
	for _, tag := range []string{"header", "line"} {
		expect(t, f.a, "PUT tagged/keys/put?tags=body", "a, line\r\n[\n1]", "204", "Cocache-Tags: header")
		expect(t, f.a, "GET tagged/keys/put", "", "200 [\n1]")
		expect(t, f.a, "DELETE tagged/tags/"+tag, "", "204")
		expect(t, f.a, "GET tagged/keys/put", "", `"key-not-found"`)
	}
	for _, invalidation := range []struct{ header, path string }{
		{"first,  second\t,,", "tags/second"},
		{"a/b c", "tags/a%2Fb%20c"},
		{"x%2Cy%25", "tags/x,y%25"},
		{"größe", "tags/gr%C3%B6%C3%9Fe"},
		{"..", "tags-b64/Li4"},
		{strings.Repeat("t,", 63) + strings.Repeat("t", 256), "tags/" + strings.Repeat("t", 256)},
		{strings.Join(rowTags(1000), ","), "tags/row:999"},
	} {
		expect(t, f.a, "PUT tagged/keys/put", "1", "204", "Cocache-Tags: "+invalidation.header)
		expect(t, f.b, "GET tagged/keys/put", "", "200 1", latest)
		expect(t, f.b, "DELETE tagged/"+invalidation.path, "", "204")
		expect(t, f.b, "GET tagged/keys/put", "", `"key-not-found"`)
	}

	expect(t, f.a, "PUT versioned/keys/k", "1", "204", "Cocache-Version: 5", "Cocache-Tags: v")
	expect(t, f.a, "DELETE versioned/tags/v", "", "204")
	expect(t, f.a, "GET versioned/keys/k", "", `"key-not-found"`)
	expect(t, f.a, "PUT versioned/keys/k", "1", `"version-not-newer"`, "Cocache-Version: 4")

	items := `{"items":[{"key":"batch.1","value":{"json":1},"tags":["own",{"b64":"_w"}]},{"key":"batch.2","value":{"json":2}},` +
		`{"key":"batch.3","value":{"json":3},"tags":[""]}]}`
	expect(t, f.a, "POST tagged/batch/put", items, `"status":204},{"key":"batch.3","status":400,"code":"invalid-tag"`, "Cocache-Tags: shared")
	expect(t, f.a, "POST tagged/batch/invalidate-tags", `{"tags":[{"b64":"_w"},""]}`,
		`{"items":[{"tag":{"b64":"_w"},"status":204},{"tag":"","status":400,"code":"invalid-tag"`)
	expect(t, f.a, "GET tagged/keys/batch.1", "", `"key-not-found"`)
	expect(t, f.a, "GET tagged/keys/batch.2", "", "200 2")
	expect(t, f.a, "DELETE tagged/tags/shared", "", "204")
	expect(t, f.a, "GET tagged/keys/batch.2", "", `"key-not-found"`)
}

func (f *fleet) testTagErrors(t *testing.T) {
	long, tags := strings.Repeat("t", 257), func(n int) string { return `{"tags":["t"` + strings.Repeat(`,"t"`, n-1) + `]}` }
	for _, test := range []struct{ request, body, header, code, detail string }{
		{"PUT tagged/keys/refused", "1", "Cocache-Tags: " + long, "invalid-tag", "limit of 256"},
		{"PUT tagged/keys/refused", "1", "Cocache-Tags: " + strings.Join(rowTags(4097), ","), "invalid-tag", "limit of 4096"},
		{"PUT tagged/keys/refused", "1", "Cocache-Tags: 100%", "invalid-tag", "%25"},
		{"PUT tagged/keys/refused?tags=body", "1", "", "invalid-tag", "line of tags"},
		{"PUT tagged/keys/refused?tags=t", "1", "", "invalid-request", "must be body"},
		{"PUT store/keys/refused?tags=body", "t\n1", "", "invalid-tag", "type cache"},
		{"PUT plain/keys/refused", "1", "Cocache-Tags: t", "invalid-tag", "tags: true"},
		{"PUT store/keys/refused", "1", "Cocache-Tags: t", "invalid-tag", "type cache"},
		{"DELETE tagged/tags/" + long, "", "", "invalid-tag", "limit of 256"},
		{"DELETE tagged/tags-b64/=", "", "", "invalid-tag", "empty"},
		{"DELETE tagged/tags-b64/!", "", "", "invalid-tag", "base64url"},
		{"DELETE tagged/tags/a/b", "", "", "not-found", "%2F"},
		{"DELETE plain/tags/t", "", "", "invalid-tag", "tags: true"},
		{"DELETE store/tags/t", "", "", "wrong-type", "store"},
		{"DELETE join/tags/t", "", "", "wrong-type", "join"},
		{"DELETE versioned/tags/t", "", "Cocache-Version: 7", "precondition-unsupported", ""},
		{"POST tagged/tags/" + long + "/expire", "", "", "invalid-tag", "limit of 256"},
		{"POST tagged/tags-b64/!/expire", "", "", "invalid-tag", "base64url"},
		{"POST plain/tags/t/expire", "", "", "invalid-tag", "tags: true"},
		{"POST store/tags/t/expire", "", "", "wrong-type", "store"},
		{"DELETE tagged/tags/t/expire", "", "", "method-not-allowed", "POST"},
		{"POST tagged/batch/expire-tags", tags(101), "", "batch-too-large", "max-batch-keys"},
		{"GET tagged/tags/t", "", "", "method-not-allowed", "DELETE"},
		{"POST tagged/batch/invalidate-tags", `{"keys":["t"]}`, "", "invalid-request", "expected tags"},
		{"POST tagged/batch/invalidate-tags", tags(101), "", "batch-too-large", "max-batch-keys"},
	} {
		wantContains(t, test.request, send(t, f.a, test.request, test.body, test.header).Body, `"code":"`+test.code+`"`, test.detail)
	}
	expect(t, f.a, "GET tagged/keys/refused", "", `"key-not-found"`)

	// A batch uses one unit of the rate limit per tag.
	expect(t, f.a, "POST limited/batch/invalidate-tags", tags(100), "200")
	expect(t, f.a, "DELETE limited/tags/t", "", `"rate-limited"`)
	wantContains(t, "RESP", command(t, f.a, "TAG.INVALIDATE", "limited:t"), "LIMITED rate-limited")
	expect(t, f.a, "POST limited/tags/t/expire", "", `"rate-limited"`)
	wantContains(t, "RESP", command(t, f.a, "TAG.EXPIRE", "limited:t"), "LIMITED rate-limited")
}

func (f *fleet) testOtherInterfaces(t *testing.T) {
	for name, invalidate := range map[string]func(){
		"RESP": func() {
			wantContains(t, "RESP", command(t, f.a, "TAG.INVALIDATE", "tagged:id:7,8", "versioned:unused"), "2")
		},
		"CLI": func() {
			wantContains(t, "CLI", f.cli(t, "invalidate-tag", "tagged", "unused", "id:7,8"), `"id:7,8": invalidated`)
		},
	} {
		expect(t, f.a, "PUT tagged/keys/"+name, "1", "204", "Cocache-Tags: id:7%2C8")
		invalidate()
		expect(t, f.a, "GET tagged/keys/"+name, "", `"key-not-found"`)
	}
	wantContains(t, "RESP", command(t, f.a, "TAG.INVALIDATE", "plain:t"), "ERR invalid-tag")
	wantContains(t, "RESP", command(t, f.a, "TAG.INVALIDATE", "store:t"), "WRONGTYPE")

	out, err := exec.Command(f.binary, "invalidate-tag", "--address", f.a.HTTP, "plain", "t").CombinedOutput()
	wantContains(t, "CLI", fmt.Sprint(string(out), err), "set tags: true", "1 of 1 tags were not invalidated", "exit status 1")
}

// command returns the reply to a RESP command, or its error.
func command(t *testing.T, s servicetest.Service, args ...any) string {
	client := redis.NewClient(&redis.Options{Addr: s.RESP, ReadTimeout: -1, MaxRetries: -1})
	defer func() { _ = client.Close() }()
	reply, err := client.Do(t.Context(), args...).Result()
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(reply)
}
