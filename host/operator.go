package host

import (
	"context"
	"errors"
	"net/http"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/admin/web"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/effective"
	"github.com/cocache/cocache/host/figures"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/runtime/cache"
)

// Admin serves the admin plane by the configuration of the moment.
func (h *Host) Admin() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		g := h.serving()
		defer g.requests.Leave()
		g.admin.ServeHTTP(w, r)
	})
}

// operated are the options of the admin plane of a generation, which the data plane has a
// part of.
func (h *Host) operated(g *generation) admin.Options {
	at := g.cfg.Listen.Admin
	return admin.Options{Service: operator{h, g}, Metrics: h.metrics, Logger: h.log, Level: h.o.Levels,
		Access: g.access, Loopback: browsed(at), Hosts: at.Hosts, Page: web.Handler(), Logs: h.logs.Store,
		Deployments: func(ctx context.Context, namespace string) (deploy.Status, error) {
			return h.deployments.Status(ctx, namespace) // the first generation exists before h.deployments
		}}
}

// operator is what the admin plane may do to a service.
type operator struct {
	*Host
	of *generation
}

// Status implements admin.Service.
func (o operator) Status(ctx context.Context) admin.Status { return o.status(ctx) }

// Names implements admin.Service.
func (o operator) Names() []string { return o.of.Names() }

// Reload implements admin.Service.
func (o operator) Reload(ctx context.Context, dryRun bool) (admin.Reloaded, error) {
	done, err := o.Host.Reload(ctx, dryRun)
	if faults := faultsOf(err); len(faults) > 0 {
		return admin.Reloaded{}, &admin.RefusedError{Restart: errors.As(err, new(*RestartError)), Faults: faults}
	}
	return admin.Reloaded{Generation: done.Generation, Changed: done.Changed}, err
}

// lastReload is nil before the first.
func (h *Host) lastReload() *admin.Reload {
	last := h.reloads.last.Load()
	if last == nil {
		return nil
	}
	return &admin.Reload{At: last.at, OK: last.err == nil, Errors: faultsOf(last.err)}
}

// faultsOf are what an operator can mend; what else went wrong is in the log.
func faultsOf(err error) (all []problem.Fault) {
	var (
		faults  *config.Error
		restart *RestartError
		evicts  *EvictionError
	)
	switch {
	case errors.As(err, &faults):
		for _, f := range faults.Faults {
			all = append(all, problem.Fault{File: f.File, Line: f.Line, Column: f.Column, Path: f.Path, Message: f.Message})
		}
	case errors.As(err, &restart):
		for _, field := range restart.Fields {
			all = append(all, problem.Fault{Path: field, Message: "changing this field requires a restart"})
		}
	case errors.As(err, &evicts):
		all = append(all, problem.Fault{Path: "redis.eviction-policy", Message: evicts.Error()})
	case errors.Is(err, ErrNoFile), errors.As(err, new(*UnreadError)):
		all = append(all, problem.Fault{Message: err.Error()})
	}
	return all
}

// Namespace implements admin.Service.
func (o operator) Namespace(name string) (*admin.Namespace, bool) {
	n := o.of.namespaces[name]
	if n == nil {
		return nil, false
	}
	out := &admin.Namespace{Name: name, Type: n.api.Type(), Codec: n.cfg.Policy.Codec, Policy: effective.Namespace(n.cfg)}
	out.Verifier = o.verifierOf(n)
	if n.space != nil {
		out.Space = n.space
	}
	switch space := n.space.(type) {
	case *cache.Cache:
		out.Derived = space
	case *cache.Versioned:
		out.Derived = space
	}
	if code := n.cfg.Code(); code != nil {
		out.Loader = &admin.Loader{Engine: string(code.Engine), Digest: code.SHA256, Times: n.times}
	}
	return out, true
}

// figures are what the namespace itself has counted; its loader counts apart.
func (n *namespace) figures() figures.Figures {
	if n.space == nil {
		return n.times.Figures()
	}
	counted := figures.Of(n.space.Stats())
	if n.api.Leases != nil {
		counted.RemoteLeases = n.api.Leases.Stats()
	}
	f := n.times.Figures().Plus(counted)
	f.Storage = n.storage.Figures()
	return f
}
