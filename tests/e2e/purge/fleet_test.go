// Package purge tests what happens to the data of namespaces that are purged, removed or recreated,
// or closed while Redis loses data, on fleets of real instances.
package purge

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	operatorToken = "operator-operator-operator-operator"
	// otherToken administers only the namespace "other".
	otherToken = "other-other-other-other-other-other"
	// deployedCode is the first tenant's upload. It would send any secret that it gets to its caller.
	deployedCode = `export function load(key, ctx) { console.log("old tenant read " + key); return "deployed" }`
)

// billing returns a deployable namespace whose configured loader returns its owner's name.
func billing(owner string) string {
	return fmt.Sprintf(`
  billing:
    codec: raw
    loader:
      deployable: true
      js: { inline: 'export function load() { return "%[1]s" }' }
      secrets: { key: { value: secret-of-%[1]s, expose: true } }
`, owner)
}

// fleet is a set of instances that share a Redis and have their own files.
type fleet struct {
	binary string
	redis  []*redistest.Server // empty with the embedded store
	config string              // the redis section
}

func newFleet(t *testing.T, binary, mode string) *fleet {
	backend := servicetest.StartBackend(t, mode)
	return &fleet{binary: binary, redis: backend.Servers, config: "redis: { " + backend.Settings + ", heartbeat: 1s }"}
}

// keys returns the names of the Redis keys that contain a text.
func (f *fleet) keys(t *testing.T, text string) (names []string) {
	for _, server := range f.redis {
		for name := range strings.FieldsSeq(server.Do(t, "KEYS", "*")) {
			if strings.Contains(name, text) {
				names = append(names, name)
			}
		}
	}
	return names
}

type instance struct {
	*servicetest.Process
	t     *testing.T
	fleet *fleet
	dir   string
}

// start starts an instance with an empty disk.
func (f *fleet) start(t *testing.T, namespaces string) *instance {
	i := &instance{t: t, fleet: f, dir: t.TempDir()}
	i.start(f.binary, namespaces)
	return i
}

func (i *instance) shell() servicetest.Shell {
	return servicetest.Shell{Dir: i.dir, Env: []string{"COCACHE_ADMIN_TOKEN=" + operatorToken, "XDG_CACHE_HOME=" + filepath.Join(i.dir, "cache")}}
}

func (i *instance) write(namespaces string) string {
	return servicetest.WriteFile(i.t, i.dir, "config.yaml", fmt.Sprintf(`version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
shutdown: { delay: 0s }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: state }
%s
auth:
  tokens:
    operator: { sha256: "%x", namespaces: ["*"], scopes: [read, write, deploy, admin] }
    other: { sha256: "%x", namespaces: [other], scopes: [admin] }
namespaces:
  other: { type: store, codec: raw }
%s`, i.fleet.config, sha256.Sum256([]byte(operatorToken)), sha256.Sum256([]byte(otherToken)), namespaces))
}

func (i *instance) start(binary, namespaces string) {
	i.Process = i.shell().Start(i.t, binary, i.write(namespaces))
}

func (i *instance) stop() {
	i.Signal(i.t, syscall.SIGTERM)
	i.Wait()
}

func (i *instance) restart(namespaces string) {
	i.stop()
	i.start(i.fleet.binary, namespaces)
}

func (i *instance) reload(namespaces string) {
	i.write(namespaces)
	i.command("reload")
}

func (i *instance) command(args ...string) string {
	i.t.Helper()
	return i.shell().Run(i.t, i.fleet.binary, append(args, "--admin", i.Admin)...)
}

// do sends a request such as "GET billing/logs".
func (i *instance) do(request, body string, headers ...string) servicetest.Response {
	i.t.Helper()
	return servicetest.Do(i.t, i.HTTP, servicetest.InNamespace(request), body, append(headers, "Authorization: Bearer "+operatorToken)...)
}

// must returns the body of a request that must succeed.
func (i *instance) must(request, body string, headers ...string) string {
	i.t.Helper()
	r := i.do(request, body, headers...)
	if r.Status >= http.StatusMultipleChoices {
		i.t.Fatalf("%s: %d %s", request, r.Status, r.Body)
	}
	return r.Body
}

// deploy makes billing run deployedCode, caches the key k, and waits for its log line.
func (i *instance) deploy() {
	i.t.Helper()
	i.must("POST billing/deployments?invalidate=true", deployedCode, "Content-Type: text/javascript")
	i.wantCode("deployed")
	servicetest.Eventually(i.t, "the log has the line", func() bool { return strings.Contains(i.must("GET billing/logs", ""), "old tenant") })
}

// wantCode checks the value of a key that may be cached, and that of a forced load.
func (i *instance) wantCode(want string) {
	i.t.Helper()
	if cached, loaded := i.must("GET billing/keys/k", ""), i.must("GET billing/keys/k", "", "Cache-Control: no-cache"); cached != want || loaded != want {
		i.t.Fatalf("read %q and then loaded %q, want %q", cached, loaded, want)
	}
}

func (i *instance) awaitCode(want string) {
	i.t.Helper()
	servicetest.Eventually(i.t, "billing returns "+want, func() bool { return i.do("GET billing/keys/k", "").Body == want })
}

// wantNothingInherited checks that billing has only what its owner has configured.
func (i *instance) wantNothingInherited(owner string) {
	i.t.Helper()
	i.wantCode(owner)
	if history := i.must("GET billing/deployments", ""); !strings.Contains(history, `"deployments":[]`) {
		i.t.Errorf("inherited a history: %s", history)
	}
	if log := i.must("GET billing/logs", ""); strings.Contains(log, "old tenant") {
		i.t.Errorf("inherited a log: %s", log)
	}
}

// files returns the paths below the instance's directory that contain a text.
func (i *instance) files(text string) (paths []string) {
	_ = filepath.WalkDir(i.dir, func(path string, _ fs.DirEntry, _ error) error { // files may vanish meanwhile
		if strings.Contains(strings.TrimPrefix(path, i.dir), text) {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func (i *instance) awaitDiskCopy() {
	servicetest.Eventually(i.t, "the instance has a disk copy", func() bool { return len(i.files("billing/record")) > 0 })
}
