package registry

import (
	"reflect"
	"slices"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
)

// definition is everything that a version is built from.
type definition struct {
	namespace config.Namespace // as the operator wrote it
	// These are zero unless the namespace is deployable.
	settings config.Deploy
	release  deploy.Release
}

// define returns the definition of a namespace of cfg, before any deployment.
func define(cfg *config.Config, ns config.Namespace) definition {
	if ns.Deployable() {
		return definition{namespace: ns, settings: cfg.Deploy}
	}
	return definition{namespace: ns}
}

// sameConfiguration reports whether a version of d can stay when a reload asks for next. A process
// plug-in without a checksum never can, because its file may have changed.
func (d definition) sameConfiguration(next definition) bool {
	if code := next.namespace.Code(); code != nil && code.Engine == config.Process && code.SHA256 == "" {
		return false
	}
	return d.settings == next.settings && SameNamespace(d.namespace, next.namespace)
}

// isDeployed reports whether the code belongs to a tenant rather than to the configuration.
func (d definition) isDeployed() bool { return d.release.Code != nil || d.release.Err != nil }

// effective returns the operator's settings with the code of the release.
func (d definition) effective() config.Namespace {
	ns := d.namespace
	if !ns.Deployable() {
		return ns
	}
	ns.Loader = new(*ns.Loader)
	if d.release.Code != nil {
		ns.Loader = ns.Loader.WithCode(d.release.Engine, d.release.Code)
	} else if d.release.Stored != nil {
		ns.Loader = ns.Loader.WithStoredCode(d.release.Engine, d.release.SHA256, d.release.Stored.Read)
	}
	ns.Loader.Version = d.release.Version
	ns.Loader.Generation += d.release.Generation // a tenant's definition can raise it too
	return ns
}

// inputNames returns the namespaces that the join or the loader reads.
func (d definition) inputNames() []string {
	switch ns := d.namespace; {
	case ns.Join != nil:
		return []string{ns.Join.Left, ns.Join.Right}
	case ns.Loader != nil:
		return ns.Loader.AllowNamespaces
	}
	return nil
}

// SameNamespace reports whether a and b differ at most in where the files define them.
func SameNamespace(a, b config.Namespace) bool {
	return reflect.DeepEqual(withoutPositions(a), withoutPositions(b))
}

func withoutPositions(ns config.Namespace) *config.Namespace {
	if ns.Loader != nil {
		ns.Loader = new(*ns.Loader)
	}
	if ns.Join != nil && ns.Join.Script != nil {
		ns.Join = new(*ns.Join)
		ns.Join.Script = new(*ns.Join.Script)
	}
	if code := ns.Code(); code != nil {
		code.At = config.Fault{}
	}
	ns.InvalidateOn = slices.Clone(ns.InvalidateOn)
	for i := range ns.InvalidateOn {
		ns.InvalidateOn[i].At = config.Fault{}
	}
	return &ns
}
