package author

// loader dev --config copies from a configuration only what a loader needs. The development server
// never uses its Redis, listeners, tokens, regions or replication.

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cocache/cocache/host/config"
)

// project is a namespace in the user's own configuration.
type project struct {
	config    *config.Config
	namespace config.Namespace
}

// readProject also returns the files that it depends on.
func readProject(file, namespace string) (_ *project, names []string, _ error) {
	cfg, err := config.Load(file, nil, nil)
	if cfg != nil {
		names = cfg.Files
	}
	if err != nil {
		return nil, names, err
	}
	ns, err := findNamespace(cfg, namespace)
	if err != nil {
		return nil, names, err
	}
	return &project{cfg, ns}, names, nil
}

// loaderFile returns the file on the command line, or else the configured one.
func (p *project) loaderFile(given string) (string, error) {
	file := cmp.Or(given, p.namespace.Loader.File)
	if file == "" {
		return "", Misuse("the configuration names no loader file for %s; specify the file to run", p.namespace.Name)
	}
	return file, nil
}

// withEngineOptions returns c with the options that the configuration has for its engine.
func (p *project) withEngineOptions(c code) (code, error) {
	l, engine := p.namespace.Loader, config.Engine(c.engine)
	if l.Deployable && engine != config.Process {
		l = l.WithCode(engine, nil)
	}
	if l.Engine != engine {
		return c, Misuse("%s is a %s loader, which namespace %s does not accept", c.name, engine, p.namespace.Name)
	}
	options := map[config.Engine]tree{
		config.JS:      {"isolation": l.Isolation, "state": cmp.Or(l.State, "fresh")},
		config.Wasm:    {"isolation": l.Isolation, "abi": l.ABI, "entry": l.Entry},
		config.Process: {"args": l.Args},
	}[engine]
	if l.MaxFuel > 0 {
		options["max-fuel"] = l.MaxFuel
	}
	if len(l.Args) == 0 {
		delete(options, "args")
	}
	maps.Copy(c.section, options)
	return c, nil
}

// apply gives the only namespace of a generated configuration the project's policy and grants, and
// adds the namespaces that it reads.
func (p *project) apply(cfg *config.Config) {
	ns, own := &cfg.Namespaces[0], p.namespace.Loader
	ns.Policy, ns.CacheControl = p.namespace.Policy, p.namespace.CacheControl
	ns.Policy.Tags = ns.Policy.Tags || len(cfg.Routes) > 0 // loader-headers needs them
	l := ns.Loader
	l.Settings, l.Secrets, l.Limits, l.FetchTLS, l.FetchProxy = own.Settings, own.Secrets, own.Limits, own.FetchTLS, own.FetchProxy
	l.AllowHTTP, l.AllowNetworks, l.AllowNamespaces = own.AllowHTTP, own.AllowNetworks, own.AllowNamespaces
	l.AllowDatabases, l.Databases = own.AllowDatabases, own.Databases
	cfg.Limits.Limits = p.config.Limits.Limits

	for i := 0; i < len(cfg.Namespaces); i++ { // the list grows
		for _, input := range p.config.Namespaces {
			known := slices.ContainsFunc(cfg.Namespaces, func(ns config.Namespace) bool { return ns.Name == input.Name })
			if !known && reads(cfg.Namespaces[i], input.Name) {
				cfg.Namespaces = append(cfg.Namespaces, localCopy(input))
			}
		}
	}
	slices.SortFunc(cfg.Namespaces, func(a, b config.Namespace) int { return cmp.Compare(a.Name, b.Name) })
}

func reads(ns config.Namespace, name string) bool {
	if ns.Join != nil {
		return ns.Join.Left == name || ns.Join.Right == name
	}
	return ns.Loader != nil && slices.Contains(ns.Loader.AllowNamespaces, name)
}

// localCopy has no invalidate-on rules, quotas or deployments. A deployable namespace without code
// becomes a cache that clients write.
func localCopy(ns config.Namespace) config.Namespace {
	local := config.Namespace{Name: ns.Name, Policy: ns.Policy, CacheControl: ns.CacheControl, Join: ns.Join}
	if ns.Loader != nil && ns.Loader.Engine != "" {
		l := *ns.Loader
		l.Deployable = false
		local.Loader = &l
	}
	return local
}
