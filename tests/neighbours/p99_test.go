package neighbours

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/prereq"
)

var (
	rounds    = flag.Int("rounds", 0, "TestP99: rounds per noise; 0 skips it")
	roundTime = flag.Duration("round", 4*time.Second, "TestP99: time of each part of a round")
	only      = flag.String("only", "", "TestP99: noises whose name has this in it")
	binary    = flag.String("binary", "", "test this cocache-run instead of the one that is built")
)

// noise is a tenant that asks for too much.
type noise struct {
	name   string
	tenant Client
	others map[string]Client // tenants who do not, by what they read
	loads  bool              // it is its loads that are too many
}

const script = `loader: { js: { isolation: trusted, inline: "export const load = key => key" } } }`

// noises are what is measured, with the namespaces that it takes.
func noises(t *testing.T, o *origin) (all []noise, namespaces string) {
	namespaces = `
  memory: { type: cache, ` + script + `
  redis: { type: cache, local: { enabled: false }, ` + script + `
  fifty: { type: cache, rate-limit: { per-second: 50 }, ` + script + `
  thousand: { type: cache, rate-limit: { per-second: 1000 }, ` + script + `
  few: { type: cache, local: { max-bytes: 64KiB }, loader: { js: { isolation: trusted, inline: "export const load = key => 'x'.repeat(1000)" } } }
`
	reader := Client{Protocol: "HTTP", Lines: 2, Keys: 100, Rate: 500}
	others := map[string]Client{}
	for _, name := range []string{"memory", "redis"} {
		reader.Namespace = name
		others[name] = reader
	}
	all = []noise{
		{"5,000 HTTP requests a second, 50 are allowed", Client{Protocol: "HTTP", Namespace: "fifty", Lines: 16, Rate: 5000}, others, false},
		{"as many HTTP requests as 16 connections carry, 50 are allowed", Client{Protocol: "HTTP", Namespace: "fifty", Lines: 16}, others, false},
		{"5,000 commands a second, 50 are allowed", Client{Protocol: "RESP", Namespace: "fifty", Lines: 16, Rate: 5000}, others, false},
		{"100,000 commands a second in pipelines, 1,000 are allowed", Client{Protocol: "RESP", Namespace: "thousand", Lines: 10, Together: 100, Keys: 1000, Rate: 100_000}, others, false},
		{"as many commands as 4 connections carry in pipelines, 1,000 are allowed", Client{Protocol: "RESP", Namespace: "thousand", Lines: 4, Together: 100, Keys: 1000}, others, false},
		{"500 HTTP requests a second for 100 times as many keys as fit in L2", Client{Protocol: "HTTP", Namespace: "few", Lines: 16, Keys: 6400, Rate: 500}, others, false},
	}
	for kind, loader := range loaders(t, o.URL) {
		name := strings.ReplaceAll(kind, " ", "-")
		for _, who := range []string{"busy-", "other-"} {
			namespaces += fmt.Sprintf("  %s%s: { type: cache, loads: { max-concurrent: %d }, loader: { %s, limits: { timeout: 10s, max-instances: %d } } }\n", who, name, places, loader, places)
		}
		loading := map[string]Client{"loads": {Protocol: "HTTP", Namespace: "other-" + name, Key: o.rows("other"), Lines: 5, Rate: 50}}
		crowd := Client{Protocol: "HTTP", Namespace: "busy-" + name, Lines: readers, Rate: readers, Patience: time.Second}
		crowd.Key = o.rows("busy")
		all = append(all, noise{kind + " that never ends", crowd, loading, true})
		crowd.Key = "fail/"
		all = append(all, noise{kind + " that fails", crowd, loading, true})
	}
	return all, namespaces
}

// TestP99 has rounds of three parts: the others alone; while the noisy tenant's client asks
// a process that does nothing but refuse; while it asks the service.
func TestP99(t *testing.T) {
	prereq.OptIn(t, *rounds > 0, "-rounds 7 on an idle machine")
	o := newOrigin(t)
	all, namespaces := noises(t, o)
	s := serve(t, namespaces)
	idle, pid := refusing(t)
	m := &machine{T: t, ours: []int{s.PID(), s.redis.PID(), pid}}
	page := &page{began: time.Now()}
	for _, n := range all {
		if !strings.Contains(n.name, *only) {
			continue
		}
		t.Run(n.name, func(t *testing.T) {
			var r []round
			for range *rounds {
				var now round
				m.undisturbed(func() { now = n.round(t, s.addr, idle) })
				r = append(r, now)
				t.Log(now)
			}
			page.add(n, r)
		})
	}
	t.Log(page.text(m))
}

// round is the parts of one round.
type round struct {
	alone, elsewhere, beside map[string]Told // by what the others read
	noise                    Told
}

func (n *noise) round(t *testing.T, service, idle map[string]string) (r round) {
	r.alone, _ = n.part(t, service, nil)
	if !n.loads {
		r.elsewhere, _ = n.part(t, service, idle)
	}
	r.beside, r.noise = n.part(t, service, service)
	return r
}

// part measures the others while the noisy tenant asks at an address; nil: it does not.
func (n *noise) part(t *testing.T, service, noisy map[string]string) (others map[string]Told, told Told) {
	if noisy == nil {
		return n.quiet(t, service), told
	}
	c := n.tenant
	c.Addr, c.Rank, c.For = noisy[c.Protocol], last, *roundTime+time.Second/2
	wait := asking(t, c)
	time.Sleep(time.Second / 4) // until it is under way
	others = n.quiet(t, service)
	return others, wait()[0]
}

// quiet is the others' part.
func (n *noise) quiet(t *testing.T, service map[string]string) map[string]Told {
	names := slices.Sorted(maps.Keys(n.others))
	clients := make([]Client, len(names))
	for i, name := range names {
		c := n.others[name]
		c.Addr, c.Rank, c.For = service[c.Protocol], first, *roundTime
		clients[i] = c
	}
	others := map[string]Told{}
	for i, told := range asking(t, clients...)() {
		others[names[i]] = told
	}
	return others
}
