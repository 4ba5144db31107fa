package deploy

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/runtime/l1"
)

const heartbeat = 5 * time.Second

// inFleet runs a test in a bubble.
func inFleet(t *testing.T, test func(*testing.T, fleet)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, newFleet(t)) })
}

// elapse lets time pass, and then lets everything finish that has become due.
func elapse(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// tenantNamespace returns the storage names of two namespaces per tenant.
func tenantNamespace(n int) string { return fmt.Sprintf("tenant%d~id~ns%d", n/2, n%2) }

// host is an instance that serves tenants. It implements Definitions.
type host struct {
	*Manager
	fleet   fleet
	cfg     *config.Config
	loaders map[string]*instance // the Runtime of each open namespace
	removed sync.Map             // the names that are no longer defined
	added   sync.Map             // the result of Added by name
	// before is called with each script that the host sends, and can delay or fail it.
	before atomic.Pointer[func(s *l1.RecordScript, key string) error]

	requiresJWT atomic.Bool // the plan has code-from: jwt
}

// startHost starts a host with the first n namespaces open.
func (f fleet) startHost(n int, changes ...func(*config.Config)) *host {
	h := &host{fleet: f, loaders: map[string]*instance{}, cfg: &config.Config{
		Redis:  config.Redis{Heartbeat: heartbeat},
		Deploy: config.Deploy{Key: fleetKey, Dir: f.TempDir(), MaxHistory: 3, MaxPerMinute: 100},
	}}
	for _, change := range changes {
		change(h.cfg)
	}
	h.Manager = NewManager(h, roster.New(h, ""), nil, nil, discard)
	f.Cleanup(h.Close)
	h.ServeTenants(h)
	for i := range n {
		h.open(tenantNamespace(i), &instance{})
	}
	return h
}

func (h *host) Added(name string) time.Time {
	found, _ := h.added.Load(name)
	at, _ := found.(time.Time)
	return at
}

func (h *host) Config() *config.Config { return h.cfg }

func (h *host) Namespace(_ context.Context, name string) (config.Namespace, bool) {
	_, removed := h.removed.Load(name)
	return config.Namespace{Name: name, Loader: &config.Loader{Deployable: true, RequiresJWT: h.requiresJWT.Load()}}, !removed
}

func (h *host) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error) {
	if before := h.before.Load(); before != nil {
		if err := (*before)(s, key); err != nil {
			return nil, err
		}
	}
	return h.fleet.redis.Eval(ctx, s, key, args...)
}

func (h *host) intercept(before func(s *l1.RecordScript, key string) error) { h.before.Store(&before) }

func (h *host) open(name string, loader *instance) {
	ns, _ := h.Namespace(h.ctx, name)
	follower := h.NewFollower(h.cfg, ns, loader)
	loader.release, h.loaders[name] = follower.Resolve(h.ctx), loader
	follower.Start()
}

func (h *host) close(name string) {
	follower, _ := h.follower(name)
	follower.Stop()
}

func (h *host) deploy(name, code string) {
	h.fleet.Helper()
	if _, err := h.Deploy(h.fleet.Context(), Request{Namespace: name}, config.JS, []byte(code)); err != nil {
		h.fleet.Fatal(err)
	}
}

func (h *host) code(name string) string { return codeOf(h.fleet.Context(), h.loaders[name].Running()) }

// codeOf returns what a first load would run, or "".
func codeOf(ctx context.Context, r Release) string {
	if r.Stored != nil {
		r.Code, _ = r.Stored.Read(ctx)
	}
	return string(r.Code)
}

// listed returns the number of instances in the rollout of a namespace.
func (h *host) listed(name string) int {
	h.fleet.Helper()
	status, err := h.Status(h.fleet.Context(), name)
	if err != nil {
		h.fleet.Fatal(err)
	}
	return len(status.Instances)
}

// codeInRedis returns what an instance without a disk copy would run.
func (f fleet) codeInRedis(name string, changes ...func(*config.Config)) string {
	changes = append(changes, func(c *config.Config) { c.Namespaces[0].Name = name })
	return codeOf(f.Context(), f.prepare(changes...).own.Resolve(f.Context()))
}

// lose deletes the keys of one namespace, like the loss of one server of a cluster.
func (f fleet) lose(name, code string) {
	s := store{f.redis, name}
	for _, key := range []string{s.recordKey(), s.artifactKey(sum(code)), s.reports().Key} {
		f.set(key, "")
	}
}

var errUnreachable = &l1.Error{Op: "test", Err: l1.ErrAway}
