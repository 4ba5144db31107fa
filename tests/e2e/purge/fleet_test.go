// Package purge tests what happens to the data of namespaces that are purged, removed or recreated,
// or closed while Redis loses data, on fleets of real instances.
package purge

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// deployedCode is the first tenant's upload. It would send any secret that it gets to its caller.
const deployedCode = `export function load(key, ctx) { console.log("old tenant read " + key); return "deployed" }`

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

type fleet struct {
	servicetest.Fleet
	config string // the redis section, and any that a test adds
}

func newFleet(t *testing.T, binary, mode string) *fleet {
	return &fleet{servicetest.Fleet{Binary: binary, Redis: servicetest.StartBackend(t, mode)}, "redis: { $redis, heartbeat: 1s }"}
}

// keys returns the names of the Redis keys that contain a text.
func (f *fleet) keys(t *testing.T, text string) (names []string) {
	for _, server := range f.Redis.Servers {
		for name := range strings.FieldsSeq(server.Do(t, "KEYS", "*")) {
			if strings.Contains(name, text) {
				names = append(names, name)
			}
		}
	}
	return names
}

// withNamespaces returns a configuration. The token "other" administers only the namespace of that name.
func (f *fleet) withNamespaces(namespaces string) string {
	return fmt.Sprintf(`version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
shutdown: { delay: 0s }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: state }
%s
auth:
  tokens:
    operator: { sha256: $digest(operator), namespaces: ["*"], scopes: [read, write, deploy, admin] }
    other: { sha256: $digest(other), namespaces: [other], scopes: [admin] }
namespaces:
  other: { type: store, codec: raw }
%s`, f.config, namespaces)
}

type instance struct {
	*servicetest.Instance
	t     *testing.T
	fleet *fleet
}

// start starts an instance with an empty disk.
func (f *fleet) start(t *testing.T, namespaces string) *instance {
	return &instance{f.Add(t, 1, f.withNamespaces(namespaces)).Start(t)[0], t, f}
}

func (f *fleet) startTwo(t *testing.T, config string) (a, b *instance) {
	both := f.Add(t, 2, config).Start(t)
	return &instance{both[0], t, f}, &instance{both[1], t, f}
}

func (i *instance) restart(namespaces string) {
	i.Stop()
	i.Configure(i.t, i.fleet.withNamespaces(namespaces))
	i.Start(i.t)
}

func (i *instance) reload(namespaces string) { i.Reload(i.t, i.fleet.withNamespaces(namespaces)) }

// deploy makes billing run deployedCode, caches the key k, and waits for its log line.
func (i *instance) deploy() {
	i.t.Helper()
	i.Must(i.t, "POST billing/deployments?invalidate=true", deployedCode, "Content-Type: text/javascript")
	i.wantCode("deployed")
	servicetest.Eventually(i.t, "the log has the line", func() bool { return strings.Contains(i.Must(i.t, "GET billing/logs", ""), "old tenant") })
}

// wantCode checks the value of a key that may be cached, and that of a forced load.
func (i *instance) wantCode(want string) {
	i.t.Helper()
	if cached, loaded := i.Must(i.t, "GET billing/keys/k", ""), i.Must(i.t, "GET billing/keys/k", "", "Cache-Control: no-cache"); cached != want || loaded != want {
		i.t.Fatalf("read %q and then loaded %q, want %q", cached, loaded, want)
	}
}

func (i *instance) awaitCode(want string) {
	i.t.Helper()
	servicetest.Eventually(i.t, "billing returns "+want, func() bool { return i.Do(i.t, "GET billing/keys/k", "").Body == want })
}

// wantNothingInherited checks that billing has only what its owner has configured.
func (i *instance) wantNothingInherited(owner string) {
	i.t.Helper()
	i.wantCode(owner)
	if history := i.Must(i.t, "GET billing/deployments", ""); !strings.Contains(history, `"deployments":[]`) {
		i.t.Errorf("inherited a history: %s", history)
	}
	if log := i.Must(i.t, "GET billing/logs", ""); strings.Contains(log, "old tenant") {
		i.t.Errorf("inherited a log: %s", log)
	}
}

// files returns the paths below the instance's directory that contain a text.
func (i *instance) files(text string) (paths []string) {
	_ = filepath.WalkDir(i.Dir, func(path string, _ fs.DirEntry, _ error) error { // files may vanish meanwhile
		if strings.Contains(strings.TrimPrefix(path, i.Dir), text) {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func (i *instance) awaitDiskCopy() {
	servicetest.Eventually(i.t, "the instance has a disk copy", func() bool { return len(i.files("billing/record")) > 0 })
}
