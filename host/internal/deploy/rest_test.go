package deploy

import (
	"bufio"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/tenants/quota"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/l1"
)

// restingNamespaces are so many that each follower rests for four heartbeats.
const restingNamespaces = 4 * syncsPerHeartbeat

// commandCount returns how many commands a server has run, including those inside scripts.
func commandCount(t *testing.T, server *embedded.Server) (n int) {
	conn, err := server.Dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if _, err := conn.Write([]byte("*2\r\n$4\r\nINFO\r\n$5\r\nstats\r\n")); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if _, err := fmt.Sscanf(lines.Text(), "total_commands_processed:%d", &n); err == nil {
			return n
		}
	}
	t.Fatal("INFO has no count of commands")
	return 0
}

// Deployments and quotas are the only parts of the service whose idle commands grow with the namespaces.
// The other parts need less than 20 of the 120 commands per second that an instance may cause.
func TestIdleNamespacesCauseFewCommands(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const namespaces, maxPerSecond, window = 400, 100, 30 * time.Second
		server := embedded.New()
		server.InSteps()
		t.Cleanup(server.Close)
		f := connect(t, l1.Options{Mode: l1.Standalone, Addresses: []string{"embedded"}, Dial: server.Dial})
		var quotas []*quota.Quota
		for i := range namespaces {
			s, d := store{f.redis, tenantNamespace(i)}, Deployment{SHA256: sum("code"), Bytes: len("code"), Time: time.Now()}
			f.set(s.artifactKey(d.SHA256), "code")
			f.set(s.recordKey(), newSigner(s.namespace, config.Deploy{Key: fleetKey}).encode(record{}.with(d, 1)))
			quotas = append(quotas, quota.New(f.redis, s.namespace, 1<<20, nil))
		}
		f.startHost(namespaces)
		monitor := &quota.Monitor{Redis: f.redis, Log: discard}
		go monitor.Run(t.Context(), func() []*quota.Quota { return slices.Clone(quotas) })
		elapse(watchTime + heartbeat)
		before := commandCount(t, server)
		elapse(window)
		if perSecond := (commandCount(t, server) - before) / int(window.Seconds()); perSecond > maxPerSecond {
			t.Errorf("%d commands per second, want at most %d", perSecond, maxPerSecond)
		}
	})
}

// restingPair returns two hosts that run "one" in a namespace. The second has many namespaces, which rest.
func (f fleet) restingPair() (a, b *host, name string) {
	a, b, name = f.startHost(1), f.startHost(restingNamespaces), tenantNamespace(0)
	a.deploy(name, "one")
	elapse(watchTime + heartbeat)
	f.awaitLongRest(b, name)
	return a, b, name
}

// awaitLongRest returns just after a sync that is followed by the longest rest.
func (f fleet) awaitLongRest(h *host, name string) {
	f.Helper()
	follower, _ := h.follower(name)
	for range 10 * heartbeat / pollInterval {
		elapse(pollInterval)
		s, _ := follower.snapshot()
		if h.pauses.now()-s.readAt <= pollInterval && follower.nextSync(nil) == 4*heartbeat {
			return
		}
	}
	f.Fatal("the follower does not rest")
}

func TestRestingFollowerGetsADeploymentAtOnce(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		a, b, name := f.restingPair()
		a.deploy(name, "two")
		elapse(pollInterval)
		if got := b.code(name); got != "two" {
			t.Errorf("after one poll the instance runs %q", got)
		}
	})
}

func TestRestingFollowerGetsADeploymentWhoseNotificationIsLost(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		a, b, name := f.restingPair()
		var swapped atomic.Bool
		a.intercept(func(s *l1.RecordScript, _ string) error {
			if s == swapScript {
				time.Sleep(2 * pollInterval) // the other instance reads the old record once more
				swapped.Store(true)
			}
			if s == announceScript && swapped.Load() {
				return errUnreachable
			}
			return nil
		})
		a.deploy(name, "two")
		elapse(heartbeat)
		if got := b.code(name); got != "two" {
			t.Errorf("after one heartbeat the instance runs %q", got)
		}
	})
}

func TestDeploymentThatCannotBeAnnouncedIsRefused(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		a, name := f.startHost(1), tenantNamespace(0)
		a.intercept(func(s *l1.RecordScript, _ string) error {
			if s == announceScript {
				return errUnreachable
			}
			return nil
		})
		_, err := a.Deploy(t.Context(), Request{Namespace: name}, config.JS, []byte("code"))
		if !errors.As(err, new(*UnavailableError)) || f.codeInRedis(name) != "" {
			t.Errorf("got %v, and Redis has %q", err, f.codeInRedis(name))
		}
	})
}

func TestRestingInstanceIsListedOnlyWhileItRuns(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		a, b, name := f.restingPair()
		for range 8 {
			elapse(heartbeat)
			if n := a.listed(name); n != 2 {
				t.Fatalf("%d instances are listed, want 2", n)
			}
		}
		f.awaitLongRest(b, name)
		b.intercept(func(*l1.RecordScript, string) error { return errUnreachable })
		elapse(missedReports*heartbeat + time.Second)
		if n := a.listed(name); n != 1 {
			t.Errorf("%d instances are listed three heartbeats after one of two has crashed", n)
		}
	})
}

func TestPartialLossIsRepairedWithinAHeartbeat(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		a, b, name := f.restingPair()
		closed := tenantNamespace(restingNamespaces)
		a.Close()
		b.open(closed, &instance{})
		b.deploy(closed, "closed")
		elapse(watchTime + heartbeat)
		b.close(closed)
		f.awaitLongRest(b, name)
		f.lose(closed, "closed")
		for i := 0; i < restingNamespaces; i += 3 { // of these, only the first has a deployment
			f.lose(tenantNamespace(i), "one")
		}
		elapse(heartbeat)
		if open, closed := f.codeInRedis(name), f.codeInRedis(closed); open != "one" || closed != "closed" {
			t.Errorf("Redis has %q and %q", open, closed)
		}
	})
}

func TestRestingFollowerRepairsWhatAnotherInstanceNeeds(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		a, b, name := f.restingPair()
		a.Close()
		s := store{f.redis, name}
		for _, key := range []string{s.artifactKey(sum("one")), s.recordKey()} {
			f.set(key, "damaged")
			c := f.startHost(1)
			elapse(time.Second + heartbeat/2)
			if got := c.code(name); got != "one" {
				t.Errorf("after damage to %s, a new instance runs %q", key, got)
			}
			c.Close()
			elapse(watchTime + heartbeat)
			f.awaitLongRest(b, name)
		}
	})
}
