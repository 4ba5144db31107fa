//go:build linux

package regions_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	clientToken   = "client-token-0123456789abcdef"
	peerToken     = "peer-token-0123456789abcdef"
	authorization = "Authorization: Bearer " + clientToken
	// logLength exceeds the writes of an episode, so that only the fault that is meant to causes a gap.
	logLength = 300
)

var transport = &http.Transport{MaxIdleConnsPerHost: 16}

// world is three regions, whose loaders read one primary and its standby.
type world struct {
	binary           string
	primary, standby *pgtest.Server
	regions          []*region
	instances        []*instance
	counters         [rowCount]int // as committed
}

type region struct {
	name      string
	redis     *redistest.Server
	shell     servicetest.Shell
	links     map[*region]*servicetest.Link // over which it pulls the others' logs
	instances [2]*instance
}

// instance is a place in a region. Its process is replaced after a kill.
type instance struct {
	name    string
	region  *region
	process atomic.Pointer[servicetest.Process]
}

func startWorld(t *testing.T, binary string) *world {
	w := &world{binary: binary, primary: pgtest.Start(t)}
	w.primary.Exec(t, fmt.Sprintf("create table counters (id int primary key, n int default 0); insert into counters select generate_series(0, %d)", rowCount-1))
	w.standby = w.primary.Standby(t)
	for _, name := range []string{"eu", "us", "ap"} {
		r := &region{name: name, redis: redistest.Start(t), links: map[*region]*servicetest.Link{}}
		r.shell = servicetest.Shell{Dir: t.TempDir(), Env: []string{
			"REGION=" + name, "REDIS=" + r.redis.Addr, "PRIMARY_URL=" + w.primary.URL, "STANDBY_URL=" + w.standby.URL, fmt.Sprint("LOG_LENGTH=", logLength),
			fmt.Sprintf("CLIENT_DIGEST=%x", sha256.Sum256([]byte(clientToken))), fmt.Sprintf("PEER_DIGEST=%x", sha256.Sum256([]byte(peerToken))),
		}}
		for i := range r.instances {
			r.instances[i] = &instance{name: fmt.Sprint(name, "-", i+1), region: r}
		}
		w.regions, w.instances = append(w.regions, r), append(w.instances, r.instances[:]...)
	}
	for _, r := range w.regions {
		config := servicetest.ReadFile(t, "testdata/config.yaml")
		for _, peer := range w.regions {
			if peer != r {
				r.links[peer] = servicetest.NewLink(t, 0)
				config += fmt.Sprintf("    %s: { url: \"http://%s\", token: %s }\n", peer.name, r.links[peer].Addr, peerToken)
			}
		}
		servicetest.WriteFile(t, r.shell.Dir, "config.yaml", config)
	}
	for _, in := range w.instances {
		w.launch(t, in)
	}
	return w
}

func (w *world) launch(t *testing.T, in *instance) {
	in.process.Store(in.region.shell.Launch(t, w.binary, "config.yaml"))
	var addresses []string
	for _, in := range in.region.instances {
		if p := in.process.Load(); p != nil {
			addresses = append(addresses, p.HTTP)
		}
	}
	for peer := range in.region.links {
		peer.links[in.region].SetTargets(addresses...)
	}
}

// send makes a request on the HTTP listener. The status is 0 if there is no response.
func (in *instance) send(request, body string, headers ...string) servicetest.Response {
	response, err := servicetest.TryOn(transport, in.process.Load().HTTP, request, body, append(headers, authorization)...)
	if err != nil {
		return servicetest.Response{Body: err.Error()}
	}
	return response
}

// metric returns the sum of the series that match a selector, over some instances.
func metric(t *testing.T, selector string, instances ...*instance) (sum float64) {
	t.Helper()
	for _, in := range instances {
		response := in.send("GET /metrics", "")
		if response.Status != http.StatusOK {
			t.Fatalf("%s: GET /metrics = %d %s", in.name, response.Status, response.Body)
		}
		sum += servicetest.Sum(t, response.Body, selector)
	}
	return sum
}
