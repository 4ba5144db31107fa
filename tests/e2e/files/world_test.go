package files_test

import (
	"flag"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/fileorigin"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var binary = flag.String("binary", "", "test this cocache-run instead of building one")

const (
	mebibyte = 1 << 20
	host     = "Host: files.test"
	diskHit  = "cocache-disk; hit"
	secret   = "the-secret-key-of-the-origin"
)

// settings is what the tests vary in the configuration.
type settings struct {
	maxValueBytes, diskBytes int
	namespace                string // further fields of the namespace site
	hasRegions               bool
}

var usual = settings{maxValueBytes: 256 << 10, diskBytes: 256 * mebibyte}

func (s settings) String() string {
	config := fmt.Sprintf(`version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}", h2c: true }
redis: { $redis }
shutdown: { delay: 0s }
deploy: { key: the-key-that-all-regions-share, dir: state }
disk: { dir: bodies, max-bytes: %d }
limits: { max-value-bytes: %d }
auth:
  tokens:
    operator: { sha256: $digest(operator), namespaces: "*", scopes: [admin, read, write] }
    peer: { sha256: $digest(peer), scopes: [replicate, replicate-tenants] }
tenants: { plans: { basic: { allow: { http: "${ORIGIN}", networks: 127.0.0.0/8, hosts: ["{tenant}.example.com"] } } } }
routes:
  - { host: files.test, path: /, namespace: site, purge: 127.0.0.0/8, purge-secret: off }
  - { host: files.test, path: /keyed/, namespace: site, credentials: key }
  - { host: files.test, path: /masked/, namespace: masked }
namespaces:
  site: { tags: true, local: { max-age: 1h }, loader: { http: { origin: "${ORIGIN}" } }, %s }
  masked:
    loader:
      http: { origin: "${ORIGIN}", headers: { X-Api-Key: "{{secret:api}}" } }
      secrets: { api: { value: %s } }
`, s.diskBytes, s.maxValueBytes, s.namespace, secret)
	if s.hasRegions {
		config += "region: { $region, home: eu }\n"
	}
	return config
}

// origin serves the handlers that a test adds.
type origin struct {
	*http.ServeMux
	url string
}

func startOrigin(t *testing.T) origin {
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return origin{mux, server.URL}
}

// add serves the first version of a file.
func (o origin) add(path string, file *fileorigin.File, size int64) *fileorigin.File {
	file.Change(size)
	o.Handle(path, file)
	return file
}

// newFleet returns a fleet in front of the origin, with its own Redis.
func (o origin) newFleet(t *testing.T, region string) *servicetest.Fleet {
	f := &servicetest.Fleet{Binary: *binary, Region: region, Redis: servicetest.StartBackend(t, "standalone"), Env: []string{"ORIGIN=" + o.url}}
	if f.Binary == "" {
		f.Binary = servicetest.Build(t)
	}
	return f
}

func (o origin) startInstances(t *testing.T, count int, s settings) servicetest.Group {
	return o.newFleet(t, "").Add(t, count, s.String()).Start(t)
}

// purges returns each kind of request that invalidates /NAME/file, which has the tag NAME.
func purges(name string) []string {
	path := "/" + name + "/file"
	return []string{
		"DELETE site/keys/" + url.PathEscape(path),
		"DELETE site/tags/" + name,
		"DELETE site/prefixes/" + url.PathEscape("/"+name+"/"),
		"PURGE " + path,
	}
}

// purge returns when the instance has carried out a request of purges.
func purge(t *testing.T, in *servicetest.Instance, request string) {
	t.Helper()
	var headers []string
	if strings.HasPrefix(request, "PURGE") {
		headers = append(headers, host)
	}
	if r := in.Do(t, request, "", headers...); r.Status != http.StatusOK && r.Status != http.StatusNoContent {
		t.Fatalf("%s: %s: %d %s", in.Name, request, r.Status, r.Body)
	}
}

// expectFile reads the current version of a file, and returns the response's Cache-Status.
func expectFile(t *testing.T, in *servicetest.Instance, hostHeader, path string, file *fileorigin.File) string {
	t.Helper()
	r := in.Do(t, "GET "+path, "", hostHeader)
	if r.Status != http.StatusOK || !file.Current().Is(r.Body) {
		t.Fatalf("%s: %s: got %d with %d wrong bytes: %v", in.Name, path, r.Status, len(r.Body), r.Header)
	}
	return r.Header.Get("Cache-Status")
}

// expectHit is expectFile for a file that must come from the disk alone.
func expectHit(t *testing.T, in *servicetest.Instance, hostHeader, path string, file *fileorigin.File) {
	t.Helper()
	before := file.Requests.Load()
	status := expectFile(t, in, hostHeader, path, file)
	if requests := file.Requests.Load() - before; !strings.HasPrefix(status, diskHit) || requests > 0 {
		t.Fatalf("%s: %s has the Cache-Status %q, and caused %d requests to the origin", in.Name, path, status, requests)
	}
}

// cacheFile reads a file twice, which must make it a hit.
func cacheFile(t *testing.T, in *servicetest.Instance, hostHeader, path string, file *fileorigin.File) {
	t.Helper()
	expectFile(t, in, hostHeader, path, file)
	expectHit(t, in, hostHeader, path, file)
}

func diskFolder(in *servicetest.Instance) string { return filepath.Join(in.Dir, "bodies") }

// filesOnDisk returns the paths and the total size of the files in disk.dir that are not empty.
func filesOnDisk(in *servicetest.Instance) (paths []string, bytes int64) {
	_ = filepath.WalkDir(diskFolder(in), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return nil // the instance deletes files meanwhile
		}
		if info, err := entry.Info(); err == nil && info.Size() > 0 {
			paths = append(paths, path)
			bytes += info.Size()
		}
		return nil
	})
	return paths, bytes
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
