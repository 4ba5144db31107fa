package registry

import (
	"context"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/internal/access"
)

// View is one generation of the configuration, and the directory of its namespaces. It is
// immutable and needs no release. A deployment does not replace it.
//
// An outdated view returns the active versions of those of its namespaces that still exist. It never
// returns a namespace that was added later, which its tokens were not meant for.
type View struct {
	Generation int // 0 until the first configuration is applied
	Since      time.Time
	Config     *config.Config

	registry *Registry
}

var _ access.Acquirer[*directory.Namespace] = (*View)(nil)

// Acquire returns a namespace for a client's request. If the process was paused, it first waits
// for the deployments that it may have missed (I24).
func (v *View) Acquire(ctx context.Context, name string) (*directory.Namespace, access.Handle, bool) {
	e := v.find(name)
	if e == nil {
		return nil, nil, false
	}
	e.catchUp(ctx)
	version, ok := e.acquire()
	if !ok {
		return nil, nil, false
	}
	return &version.api, version, true
}

// AcquireVersion returns a namespace for work that serves no values, and so never waits.
// The caller must release it.
func (v *View) AcquireVersion(name string) (*Version, bool) {
	e := v.find(name)
	if e == nil {
		return nil, false
	}
	return e.acquire()
}

// Namespace implements directory.Directory, which cannot keep a namespace open. Use Acquire.
func (v *View) Namespace(name string) (*directory.Namespace, bool) {
	namespace, handle, ok := v.Acquire(context.Background(), name)
	if ok {
		handle.Release()
	}
	return namespace, ok
}

// Names returns the names of the namespaces, in the order of the configuration.
func (v *View) Names() []string {
	names := make([]string, len(v.Config.Namespaces))
	for i := range names {
		names[i] = v.Config.Namespaces[i].Name
	}
	return names
}

func (v *View) find(name string) *entry {
	if e := v.registry.find(name); e != nil && e.addedIn <= v.Generation {
		return e
	}
	return nil
}
