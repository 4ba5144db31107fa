package host

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/loading"
)

// release is what a deployable namespace runs in one generation.
type release struct {
	deploy.Release
	loader *config.Loader // the operator's settings with the release's code
}

func newRelease(ns config.Namespace, r deploy.Release) release {
	l := new(*ns.Loader)
	if r.Code != nil {
		l = l.WithCode(r.Engine, r.Code)
	}
	l.Version, l.Generation = r.Version, r.Generation
	return release{r, l}
}

// configured reports whether the release is the code in the configuration.
func (r release) configured() bool { return r.Code == nil && r.Err == nil }

// applyTo returns ns with the release's code. The zero release changes nothing.
func (r release) applyTo(ns config.Namespace) config.Namespace {
	ns.Loader = cmp.Or(r.loader, ns.Loader)
	return ns
}

// openSources opens the loaders of next. A configured loader that cannot run is an error. Deployed
// code that cannot run only makes its own namespace's loads fail: it belongs to a tenant, who
// must not be able to block a start or a reload.
func (h *Host) openSources(ctx context.Context, next, old *generation) (err error) {
	next.releases = h.resolveReleases(ctx, next.cfg, old)
	configured := *next.cfg
	configured.Namespaces = nil
	var deployed []config.Namespace
	for _, ns := range next.cfg.Namespaces {
		if r := next.releases[ns.Name]; r.configured() {
			configured.Namespaces = append(configured.Namespaces, r.applyTo(ns))
		} else {
			deployed = append(deployed, r.applyTo(ns))
		}
	}
	if old.number == 0 {
		next.sources, err = h.opener.Start(ctx, &configured)
	} else {
		next.sources, err = h.opener.Open(ctx, &configured, old.sources)
	}
	if err != nil {
		return err
	}
	before := maps.Clone(next.releases)
	var mu sync.Mutex // for next.sources and next.releases
	return sideBySide(deployed, func(ns config.Namespace) error {
		r := before[ns.Name]
		var s *loading.Source
		if r.Code != nil {
			s, r.Err = h.opener.OpenDeployed(ctx, ns, next.cfg.Deploy, old.sources[ns.Name])
		}
		if r.Err != nil {
			s = h.opener.Unavailable(ns, r.Err)
		}
		mu.Lock()
		defer mu.Unlock()
		next.sources[ns.Name], next.releases[ns.Name] = s, r
		return nil
	})
}

// resolveReleases finds what each deployable namespace of cfg must run. A reload keeps the running code.
func (h *Host) resolveReleases(ctx context.Context, cfg *config.Config, old *generation) map[string]release {
	releases := map[string]release{}
	deployable := slices.DeleteFunc(slices.Clone(cfg.Namespaces), func(ns config.Namespace) bool { return !ns.Deployable() })
	var mu sync.Mutex // for releases
	_ = sideBySide(deployable, func(ns config.Namespace) error {
		running, known := old.releases[ns.Name]
		r := running.Release
		if !known {
			r = h.deployments.Resolve(ctx, cfg, ns)
		}
		if !known && old.has(ns.Name) && r.Err != nil {
			r = deploy.Release{} // it has just become deployable, and keeps serving until Redis says otherwise
		}
		mu.Lock()
		defer mu.Unlock()
		releases[ns.Name] = newRelease(ns, r)
		return nil
	})
	return releases
}
