package host

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/drain"
	"github.com/cocache/cocache/host/httpapi"
	"github.com/cocache/cocache/host/loading"
	"github.com/cocache/cocache/host/respapi"
	"github.com/cocache/cocache/host/tenant"
)

// generation is what one configuration serves. A reload puts another in its place; what
// has begun in this one ends there.
type generation struct {
	number     int
	since      time.Time
	cfg        *config.Config
	sources    loading.Sources
	namespaces map[string]*namespace
	access     *tenant.Access // nil: everybody may do everything
	plane      http.Handler
	view       respapi.View
	admin      http.Handler
	requests   *drain.Group

	releases   map[string]release // of the deployable namespaces
	afterPause func(*namespace) *namespace
}

// starting is what serves until the first generation is open: nothing, by the rules of the
// configuration.
func (h *Host) starting(cfg *config.Config) *generation {
	bare := *cfg
	bare.Namespaces = nil
	return h.newGeneration(0, &bare)
}

// newGeneration is one without a namespace yet.
func (h *Host) newGeneration(number int, cfg *config.Config) *generation {
	g := &generation{number: number, since: time.Now(), cfg: cfg, namespaces: map[string]*namespace{}, afterPause: h.afterPause}
	if len(cfg.Auth.Tokens) > 0 {
		g.access = tenant.NewAccess(cfg.Auth.Tokens)
	}
	h.bind(g)
	return g
}

// bind gives g its own handlers and count of requests.
func (h *Host) bind(g *generation) {
	g.requests = drain.NewGroup()
	g.plane, g.admin = h.plane(g), admin.New(h.operated(g))
	g.view = respapi.View{Namespaces: g, Access: g.access, Limits: g.limits(), Starting: g.number == 0}
}

// prepare opens what a configuration names beside what serves now. All that can fail does so
// before it takes anything over.
func (h *Host) prepare(ctx context.Context, cfg *config.Config) (*generation, error) {
	old := h.now.Load()
	next := h.newGeneration(old.number+1, cfg)
	stop := h.tellProgress()
	err := h.openSources(ctx, next, old)
	stop()
	if err != nil {
		return nil, err
	}
	if err = h.openNew(ctx, next, old); err == nil {
		err = h.succeed(next, old)
	}
	if err != nil {
		return nil, errors.Join(err, next.abandon(old))
	}
	return next, nil
}

// eagerNamespaces is how many namespaces, in the order of their names, subscribe before
// they are read. A small service then finds missing channel rights before it reports ready.
const eagerNamespaces = 8

// openNew opens the namespaces that were not there, side by side: without a Redis each
// waits for one as long as a command may take.
func (h *Host) openNew(ctx context.Context, next, old *generation) error {
	isOld := func(ns config.Namespace) bool { return ns.Join != nil || old.has(ns.Name) }
	eager := next.Names()[:min(eagerNamespaces, len(next.cfg.Namespaces))]
	var mu sync.Mutex // for next.namespaces
	err := sideBySide(slices.DeleteFunc(slices.Clone(next.cfg.Namespaces), isOld), func(ns config.Namespace) error {
		if err := h.reloads.room(ctx, ns.Name); err != nil {
			return err
		}
		if err := h.reloads.backlogs.admit(ns); err != nil {
			return err
		}
		n, err := h.openNamespace(ctx, next.releases[ns.Name].applyTo(ns), next.sources[ns.Name], nil, !slices.Contains(eager, ns.Name))
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		next.namespaces[ns.Name] = n
		return nil
	})
	return cmp.Or(err, context.Cause(ctx)) // one that was opened in a hurry may have learned nothing of Redis
}

// sideBySide does one thing to all, each on a goroutine of its own, and waits for them.
func sideBySide[T any](all []T, do func(T) error) error {
	errs := make([]error, len(all))
	var doing sync.WaitGroup
	for i, one := range all {
		doing.Go(func() { errs[i] = do(one) })
	}
	doing.Wait()
	return errors.Join(errs...)
}

// succeed takes over what was there, under its new policy and with its new loader, and
// lays the joins over all that.
func (h *Host) succeed(next, old *generation) error {
	for _, ns := range next.cfg.Namespaces {
		if ns.Join != nil || !old.has(ns.Name) {
			continue
		}
		n, err := h.openNamespace(context.Background(), next.releases[ns.Name].applyTo(ns), next.sources[ns.Name], old.namespaces[ns.Name], false) // which waits for nothing
		if err != nil {
			return err
		}
		next.namespaces[ns.Name] = n
	}
	for _, ns := range next.cfg.Namespaces {
		if ns.Join == nil {
			continue
		}
		n, err := h.openJoin(ns, next.namespaces, next.sources[ns.Name], old.namespaces[ns.Name])
		if err != nil {
			return err
		}
		next.namespaces[ns.Name] = n
	}
	return nil
}

// abandon closes what was opened for a generation that will not serve.
func (g *generation) abandon(old *generation) error {
	var errs []error
	for name, n := range g.namespaces {
		if n.space != nil && !old.has(name) {
			errs = append(errs, n.space.Close(context.Background()))
		}
	}
	return errors.Join(append(errs, g.sources.Abandon(old.sources))...)
}

func (g *generation) has(name string) bool { return g.namespaces[name] != nil }

// close closes what next does not take over, side by side, so that each namespace has all
// of ctx's time. Loaders that were replaced end first: they may read a namespace that goes.
func (g *generation) close(ctx context.Context, next *generation, b *backlogs) error {
	var kept, gone []string
	for name := range g.namespaces {
		if next.has(name) {
			kept = append(kept, name)
		} else {
			gone = append(gone, name)
		}
	}
	return errors.Join(
		sideBySide(kept, func(name string) error { return g.sources[name].GiveWay(ctx, next.sources[name]) }),
		sideBySide(gone, func(name string) error { return g.end(ctx, name, b) }))
}

// end closes a namespace with all that it has, and leaves its pending invalidations to b.
func (g *generation) end(ctx context.Context, name string, b *backlogs) (err error) {
	n := g.namespaces[name]
	if n.space != nil {
		err = b.retire(ctx, name, n.space)
	}
	err = errors.Join(err, g.sources[name].GiveWay(ctx, nil))
	n.counted.Close()
	return err
}

// serving is the generation of the moment, which must be left again.
func (h *Host) serving() *generation {
	for {
		if g := h.now.Load(); g.requests.Enter() {
			return g
		}
	}
}

// ServeHTTP serves a request by the configuration of the moment, to its end.
func (h *Host) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/v1/") { // and not for its health
		h.awaitStart()
	}
	g := h.serving()
	defer g.requests.Leave()
	g.plane.ServeHTTP(w, r)
}

// resp speaks the protocol of Redis, each command by the configuration of the moment.
func (h *Host) resp() *respapi.Server {
	return respapi.New(respapi.Options{
		Serving: func() (*respapi.View, func()) {
			h.awaitStart()
			g := h.serving()
			return &g.view, g.requests.Leave
		},
		Version: h.o.Version, Logger: h.log, Observe: h.metrics.Command, Trace: h.o.Tracer.Command,
		AuthFailed: func() { h.metrics.AuthFailed("resp") },
	})
}

// limits are those of requests.
func (g *generation) limits() directory.Limits {
	l := g.cfg.Limits
	return directory.Limits{MaxKeyBytes: l.MaxKeyBytes, MaxValueBytes: l.MaxValueBytes, MaxBatchKeys: l.MaxBatchKeys,
		MaxBatchBytes: l.MaxBatchBytes, MaxInflightBytes: l.MaxInflightBytes}
}

// plane is the data plane over HTTP with health and metrics beside it.
func (h *Host) plane(g *generation) http.Handler {
	return httpapi.New(httpapi.Options{
		Namespaces: g, Limits: g.limits(), Deployments: h.deployments, Logs: h.logs.Store,
		Access: g.access, Latest: func() *tenant.Access { return h.now.Load().access }, Failed: func() { h.metrics.AuthFailed("http") },
		Loopback: browsed(g.cfg.Listen.HTTP), Hosts: g.cfg.Listen.HTTP.Hosts,
		Starting: g.number == 0, Draining: func() bool { return h.life.Load() == draining },
		Logger: h.log, Observe: h.metrics.Request, Trace: h.o.Tracer.Request, Fallback: admin.Probes(h.operated(g)),
	})
}

// Namespace is one of the directory that the planes serve.
func (g *generation) Namespace(name string) (*directory.Namespace, bool) {
	n, ok := g.namespaces[name]
	if !ok {
		return nil, false
	}
	if len(g.releases) > 0 {
		n = g.afterPause(n)
	}
	return &n.api, true
}

// Names are those of the namespaces, in the order of the configuration.
func (g *generation) Names() []string {
	names := make([]string, len(g.cfg.Namespaces))
	for i, ns := range g.cfg.Namespaces {
		names[i] = ns.Name
	}
	return names
}
