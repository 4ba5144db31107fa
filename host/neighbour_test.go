package host_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
)

// soon is far below the time that a load or a lease may take in these tests, and
// far above what a machine under load needs.
const soon = 10 * time.Second

// patient is a namespace whose loads and leases would be waited for long.
const patient = "type: cache, lease-ttl: 1m, lease-wait: 1m, loads: { timeout: 1m }"

func TestALoaderReadsAnotherNamespace(t *testing.T) {
	s := serve(t, `
  users:
    type: cache
    loader:
      js:
        isolation: trusted
        inline: |
          export async function load(key, ctx) {
            const [namespace, id] = key.split("-")
            return { found: await ctx.get(namespace, id) }
          }
      allow: { namespaces: [orgs, notes] }
  orgs:
    type: cache
    loader:
      js:
        isolation: trusted
        inline: |
          export function load(key, ctx) {
            if (key === "none") return null
            if (key === "busy") return ctx.retry("come back", { after: "7s" })
            if (key === "broken") throw new Error("no such table")
            return { name: key, n: 1 }
          }
  notes: { type: cache, codec: string, loader: { js: { isolation: trusted, inline: "export const load = key => 'note ' + key" } } }
  others: { type: cache }
`)
	for key, want := range map[string]string{
		"orgs-7":      `{"found":{"name":"7","n":1}}`,
		"notes-7":     `{"found":"note 7"}`,
		"orgs-none":   `{"found":null}`,
		"others-7":    "loader.allow.namespaces",
		"users-7":     "loader.allow.namespaces",
		"nowhere-7":   "loader.allow.namespaces",
		"orgs-":       "", // the empty key is one like others
		"orgs-broken": "no such table",
	} {
		a := s.get("users", key)
		got := a.body
		if a.status != http.StatusOK {
			got = a.detail()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %d %s, want %s", key, a.status, a.body, want)
		}
	}
	if a := s.get("users", "orgs-busy"); a.status != http.StatusServiceUnavailable || a.header.Get("Retry-After") != "7" {
		t.Errorf("passing trouble next door: %d %s, Retry-After %s", a.status, a.body, a.header.Get("Retry-After"))
	}
}

// reads is a loader that reads the same key of the next namespace.
func reads(next, isolation string) string {
	return ", loader: { allow: { namespaces: [" + next + "] }, limits: { timeout: 50s }, js: { isolation: " + isolation + ", inline: " +
		"'export const load = async (key, ctx) => [await ctx.get(`" + next + "`, key)]' } }"
}

// TestRecursion: a load that comes back to its own key fails at once, and leaves
// no lease that the next reader would wait for.
func TestRecursion(t *testing.T) {
	s := serve(t, `
  a: { `+patient+reads("b", "process")+` }
  b: { `+patient+reads("a", "trusted")+` }
  x: { `+patient+reads("y", "trusted")+` }
  y: { `+patient+reads("z", "trusted")+` }
  z: { `+patient+reads("x", "trusted")+` }
`)
	for _, namespace := range []string{"a", "b", "a", "x", "y", "z", "x"} {
		a := s.get(namespace, "k")
		if a.status != http.StatusBadGateway || !strings.Contains(a.detail(), "recursive load: the key depends on itself") || a.took > soon {
			t.Errorf("%s: %d %s after %s", namespace, a.status, a.body, a.took)
		}
	}
}

// TestCrossedLoads: two loads that wait for each other's key end with the time
// of a load, and nothing of them is left.
func TestCrossedLoads(t *testing.T) {
	const crossing = `
  %: { type: cache, lease-wait: 1m, lease-ttl: 1m, loader: { allow: { namespaces: [@] }, limits: { timeout: 1s }, js: { isolation: trusted, inline:
    'export const load = async (key, ctx) => { if (key === "plain") return 1; await ctx.sleep(200); return ctx.get("@", key) }' } } }`
	s := serve(t, strings.NewReplacer("%", "a", "@", "b").Replace(crossing)+strings.NewReplacer("%", "b", "@", "a").Replace(crossing)+"\n")
	var both sync.WaitGroup
	for _, namespace := range []string{"a", "b"} {
		both.Go(func() {
			if a := s.get(namespace, "k"); a.status < 500 || a.took > soon {
				t.Errorf("%s: %d %s after %s", namespace, a.status, a.body, a.took)
			}
		})
	}
	both.Wait()
	for _, namespace := range []string{"a", "b"} {
		if a := s.get(namespace, "plain"); a.status != http.StatusOK || a.took > soon {
			t.Errorf("%s afterwards: %d %s after %s", namespace, a.status, a.body, a.took)
		}
	}
}
