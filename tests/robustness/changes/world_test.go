//go:build linux

package changes_test

import (
	"crypto/sha256"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	operatorToken = "operator-token-0123456789abcdef"
	peerToken     = "peer-token-0123456789abcdef"
)

var transport = &http.Transport{MaxIdleConnsPerHost: 64}

// world has two instances in the home region eu, and one in us.
type world struct {
	binary    string
	origin    *origin
	eu, us    *region
	instances []*instance
	tenants   []*tenant
}

type region struct {
	name                       string
	primary, replica, sentinel *redistest.Server
	link                       *servicetest.Link // over which the other region reaches it
	instances                  []*instance
}

// instance is a place in a region. Its process is replaced after a kill.
type instance struct {
	name    string
	region  *region
	shell   servicetest.Shell
	process atomic.Pointer[servicetest.Process]
	down    atomic.Bool // it is killed or paused
}

func startWorld(t *testing.T) *world {
	w := &world{binary: servicetest.Build(t), origin: startOrigin(t), eu: startRegion(t, "eu"), us: startRegion(t, "us")}
	for _, r := range []*region{w.eu, w.eu, w.us} {
		peer, dir := w.peerOf(r), t.TempDir()
		servicetest.WriteFile(t, dir, "config.yaml", strings.Replace(servicetest.ReadFile(t, "testdata/config.yaml"), "PEER:", peer.name+":", 1))
		in := &instance{name: fmt.Sprint(r.name, "-", len(r.instances)+1), region: r, shell: servicetest.Shell{Dir: dir, Env: []string{
			"REGION=" + r.name, "SENTINEL=" + r.sentinel.Addr, "STATE=" + t.TempDir(), "ORIGIN=" + w.origin.url,
			"PEER_ADDRESS=" + peer.link.Addr, "PEER_TOKEN=" + peerToken, fmt.Sprintf("PEER_DIGEST=%x", sha256.Sum256([]byte(peerToken))),
			fmt.Sprintf("OPERATOR_DIGEST=%x", sha256.Sum256([]byte(operatorToken))),
		}}}
		r.instances, w.instances = append(r.instances, in), append(w.instances, in)
		w.launch(t, in)
	}
	for _, in := range w.instances {
		in.process.Load().AwaitReady(t)
	}
	return w
}

func startRegion(t *testing.T, name string) *region {
	r := &region{name: name, primary: redistest.Start(t), link: servicetest.NewLink(t, 20*time.Millisecond)}
	r.replica = redistest.StartReplica(t, r.primary)
	// A busy machine must not cause a failover that the test does not know of.
	r.sentinel = redistest.StartSentinel(t, r.primary, "sentinel down-after-milliseconds "+redistest.MasterName+" 60000")
	return r
}

func (w *world) peerOf(r *region) *region {
	if r == w.eu {
		return w.us
	}
	return w.eu
}

func (w *world) launch(t *testing.T, in *instance) {
	in.process.Store(in.shell.Launch(t, w.binary, "config.yaml"))
	in.down.Store(false)
	in.region.balance()
}

// balance sends the other region's requests to the instances that are running.
func (r *region) balance() {
	var addresses []string
	for _, in := range running(r.instances) {
		addresses = append(addresses, in.process.Load().HTTP)
	}
	r.link.SetTargets(addresses...)
}

func running(instances []*instance) []*instance {
	return slices.DeleteFunc(slices.Clone(instances), func(in *instance) bool { return in.down.Load() })
}

// failOver kills the primary, and has Sentinel promote the replica. The result makes the old primary a replica.
func (r *region) failOver(t *testing.T) (rejoin func()) {
	servicetest.Eventually(t, "Sentinel can promote the replica", func() bool {
		replicas := r.sentinel.Do(t, "SENTINEL", "REPLICAS", redistest.MasterName)
		return strings.Contains(replicas, "master-link-status\r\n$2\r\nok") && !strings.Contains(replicas, "disconnected")
	})
	r.primary.Kill(t)
	r.sentinel.Await(t, "+OK", "SENTINEL", "FAILOVER", redistest.MasterName)
	r.primary, r.replica = r.replica, r.primary
	return func() {
		host, port, _ := net.SplitHostPort(r.primary.Addr)
		r.sentinel.Await(t, "\r\nport\r\n$"+fmt.Sprint(len(port), "\r\n", port), "SENTINEL", "MASTER", redistest.MasterName)
		r.replica.Restart(t)
		r.replica.Do(t, "REPLICAOF", host, port)
		r.replica.Await(t, "master_link_status:up", "INFO", "replication")
	}
}

// send makes a request on the listener that has its path. The status is 0 if there is no response.
func (in *instance) send(token, request, body string, headers ...string) servicetest.Response {
	p := in.process.Load()
	address := p.HTTP
	if strings.Contains(request, " /admin/") {
		address = p.Admin
	}
	if isForProxy(request) {
		address = p.Proxy
	} else {
		headers = append(headers, "Authorization: Bearer "+token)
	}
	response, err := servicetest.TryOn(transport, address, request, body, headers...)
	if err != nil {
		return servicetest.Response{Body: err.Error()}
	}
	return response
}

func isForProxy(request string) bool { return strings.Contains(request, " /item") }

// insist repeats a request until it is carried out. 202 means that an invalidation is only queued.
func (in *instance) insist(t *testing.T, token, request, body string, headers ...string) servicetest.Response {
	for deadline := time.Now().Add(patience); ; time.Sleep(pollInterval) {
		response := in.send(token, request, body, headers...)
		if response.Status/100 == 2 && response.Status != http.StatusAccepted {
			return response
		}
		if response.Status/100 == 4 || time.Now().After(deadline) {
			t.Errorf("%s: %s: %d %s", in.name, request, response.Status, response.Body)
			return response
		}
	}
}
