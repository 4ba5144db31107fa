package compat_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/fileorigin"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const filesConfig = `version: 1
listen: { http: { address: "${HTTP}" }, proxy: { address: "${PROXY}" } }
redis: { $redis }
shutdown: { delay: 0s }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: state }
limits: { max-value-bytes: 256KiB }
auth: { tokens: { operator: { sha256: $digest(operator), namespaces: ["*"], scopes: [read, write] } } }
routes: [{ host: files.test, path: /, namespace: site, purge: 127.0.0.0/8, purge-secret: off }]
namespaces: { site: { tags: true, loader: { http: { origin: "${ORIGIN}" } } } }
`

// TestRollingUpgradeWithLargeFiles has the last release meet the entry of a file that is on another instance's disk.
// The file keeps its ETag and its length, so only an invalidation can replace its body.
func TestRollingUpgradeWithLargeFiles(t *testing.T) {
	t.Parallel()
	const host, size = "Host: files.test", 2<<20 + 1
	file := &fileorigin.File{Validator: fileorigin.WrongETag, Tag: "videos"}
	file.Change(size)
	origin := httptest.NewServer(file)
	t.Cleanup(origin.Close)
	fleet := &servicetest.Fleet{Binary: released.Last().Binary(t), Redis: servicetest.StartBackend(t, "standalone"), Env: []string{"ORIGIN=" + origin.URL}}
	current, all := servicetest.Build(t), fleet.Add(t, 2, filesConfig).Start(t)
	upgraded, old := all[0], all[1]
	replace := func(in *servicetest.Instance) {
		in.Stop()
		in.Binary = current
		in.Configure(t, filesConfig+"disk: { max-bytes: 64MiB }\n") // the default is 0 on tmpfs
		in.Start(t)
	}
	isHit := func(in *servicetest.Instance) bool {
		r := in.Do(t, "GET /videos/1", "", host)
		return file.Current().Is(r.Body) && strings.HasPrefix(r.Header.Get("Cache-Status"), "cocache-disk; hit")
	}
	awaitHit := func(in *servicetest.Instance, when string) {
		servicetest.Eventually(t, in.Name+" has the current file on its disk "+when, func() bool { return isHit(in) })
	}
	expectWhole := func() {
		t.Helper()
		whole, part := old.Do(t, "GET /videos/1", "", host), old.Do(t, "GET /videos/1", "", host, "Range: bytes=1048570-1048579")
		if whole.Status != http.StatusOK || !file.Current().Is(whole.Body) || whole.Header.Get("Cocache-Body") != "" {
			t.Fatalf("the last release sent %d with %d bytes: %v", whole.Status, len(whole.Body), whole.Header)
		}
		if part.Status != http.StatusPartialContent || part.Body != whole.Body[1048570:1048580] {
			t.Fatalf("for a range, the last release sent %d with %d bytes: %v", part.Status, len(part.Body), part.Header)
		}
	}

	expectWhole() // which leaves the last release's entry
	replace(upgraded)
	awaitHit(upgraded, "after its upgrade")
	for _, invalidation := range [][]string{
		{"DELETE site/keys/%2Fvideos%2F1"}, {"DELETE site/tags/videos"}, {"DELETE site/prefixes/%2Fvideos%2F"}, {"PURGE /videos/1", host},
	} {
		expectWhole()
		before := file.Requests.Load()
		if !isHit(upgraded) || file.Requests.Load() != before {
			t.Fatal("a read through the last release has cost the other instance its file")
		}
		file.Change(size)
		old.Must(t, invalidation[0], "", invalidation[1:]...)
		awaitHit(upgraded, "after "+invalidation[0])
	}

	replace(old)
	awaitHit(old, "after its upgrade")
	if !isHit(upgraded) {
		t.Error("the second upgrade has cost the first instance its file")
	}
}
