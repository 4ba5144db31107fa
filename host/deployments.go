package host

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/loading"
)

// errReloaded means that a reload came between opening a loader and switching to it.
var errReloaded = errors.New("the configuration was reloaded")

func (h *Host) openDeployments() {
	h.deployments = deploy.NewManager(h.redis, deployRuntime{h}, h.log)
	h.metrics.Register(h.deployments)
}

func (h *Host) closeDeployments() {
	h.reloads.one.Lock() // a reload may still be starting followers
	defer h.reloads.one.Unlock()
	if h.deployments != nil {
		h.deployments.Close()
	}
}

// deployRuntime implements deploy.Runtime.
type deployRuntime struct{ *Host }

func (h deployRuntime) Running(namespace string) deploy.Release {
	return h.now.Load().releases[namespace].Release
}

func (h deployRuntime) Check(ctx context.Context, namespace string, r deploy.Release, keys []string) error {
	g := h.serving()
	defer g.requests.Leave()
	ns, err := g.deployable(namespace)
	if err != nil {
		return err
	}
	return h.opener.Check(ctx, newRelease(ns, r).applyTo(ns), g.cfg.Deploy, g, keys)
}

func (h deployRuntime) Activate(ctx context.Context, namespace string, r deploy.Release) error {
	for {
		g := h.now.Load()
		ns, err := g.deployable(namespace)
		if err != nil {
			return err
		}
		next := newRelease(ns, r)
		ns = next.applyTo(ns)
		source, err := h.opener.OpenDeployed(ctx, ns, g.cfg.Deploy, nil)
		if err != nil {
			return err
		}
		if err = h.swapLoader(g.cfg, ns, next, source); err == nil {
			return nil
		}
		_ = source.GiveWay(context.Background(), nil) // it has never been called
		if !errors.Is(err, errReloaded) {
			return err
		}
	}
}

// deployable returns a namespace as the operator configured it.
func (g *generation) deployable(name string) (config.Namespace, error) {
	i := slices.IndexFunc(g.cfg.Namespaces, func(ns config.Namespace) bool { return ns.Name == name && ns.Deployable() })
	if i < 0 {
		return config.Namespace{}, deploy.ErrNotDeployable
	}
	return g.cfg.Namespaces[i], nil
}

// swapLoader publishes a generation that differs from the current one only in the loader of ns.
// As after a reload, running requests finish on the old loader. It returns errReloaded unless cfg,
// whose grants and limits source was opened with, is still in force.
func (h *Host) swapLoader(cfg *config.Config, ns config.Namespace, r release, source *loading.Source) error {
	h.reloads.swap.Lock()
	defer h.reloads.swap.Unlock()
	old := h.now.Load()
	if old.cfg != cfg {
		return errReloaded
	}
	next := new(*old)
	h.bind(next)
	next.sources, next.namespaces, next.releases = maps.Clone(old.sources), maps.Clone(old.namespaces), maps.Clone(old.releases)
	next.sources[ns.Name], next.releases[ns.Name] = source, r

	n, err := h.openNamespace(context.Background(), ns, source, old.namespaces[ns.Name], false) // waits for nothing
	if err != nil {
		return err
	}
	next.namespaces[ns.Name] = n
	for _, j := range cfg.Namespaces {
		if j.Join != nil && (j.Join.Left == ns.Name || j.Join.Right == ns.Name) {
			if next.namespaces[j.Name], err = h.openJoin(j, next.namespaces, next.sources[j.Name], old.namespaces[j.Name]); err != nil {
				return err
			}
		}
	}
	for name, n := range next.namespaces {
		if before := old.namespaces[name]; n != before {
			n.counted = before.counted
			n.counted.Hand(n.figures)
		}
	}
	h.publish(next, old)
	return nil
}

// afterPause returns the namespace to use in place of n. If this process was paused, it first
// waits for deployments that it may have missed.
func (h *Host) afterPause(n *namespace) *namespace {
	var waited bool
	switch join := n.cfg.Join; {
	case n.cfg.Deployable():
		waited = h.deployments.CatchUp(n.cfg.Name)
	case join != nil:
		releases := h.now.Load().releases
		for _, side := range []string{join.Left, join.Right} {
			if _, deployable := releases[side]; deployable && h.deployments.CatchUp(side) {
				waited = true
			}
		}
	}
	if waited {
		// A later generation is retired only after the requests of the earlier ones.
		if latest := h.now.Load().namespaces[n.cfg.Name]; latest != nil {
			return latest
		}
	}
	return n
}
