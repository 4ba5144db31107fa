package config

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/host/config/plan"
	"github.com/cocache/cocache/host/config/routes"
	"github.com/cocache/cocache/runtime/policy"
)

func (c *Config) tenantsValue() field.Value {
	return c.Tenants.Value(func() field.Section {
		return namespaceDefaults(nil, newNamespace("", typeCache, withDefaults(policy.Policy{})))
	})
}

// TenantFields describes a tenant's definition, for its schema.
func TenantFields() field.Value { return plan.DefinitionFields(Fields().Fields) }

// checkTenants compares the tenants section with the rest of the configuration.
func (r *reader) checkTenants(root *document.Node, c *Config) {
	n := root.Get("tenants")
	if n == nil {
		return
	}
	if root.Get("deploy") == nil {
		r.FailKey(n, "requires deploy.key, a secret that all instances share; generate one with: openssl rand -hex 32")
	}
	if root.Get("redis") == nil {
		r.FailKey(n, "tenants keep the only copy of their stores and usage in Redis, and require "+
			"redis.addresses, or redis.mode: embedded (not persistent)")
	}
	if c.Listen.Admin.Address == "" {
		r.Warn(n, "this instance serves tenants but cannot manage them, because it has no listen.admin")
	}
	for _, name := range c.Tenants.Names() {
		at := n.Get("plans", name)
		for _, database := range c.Tenants.Plans[name].Databases() {
			r.database(at.Get("allow", "databases"), database)
		}
		if r.Err() == nil {
			r.tryPlan(at, c, c.Tenants.Plans[name])
			r.warnCoveredGrants(at, c, c.Tenants.Plans[name])
		}
	}
}

// warnCoveredGrants reports the grants that overlap another part of the file, whatever a tenant's name is.
func (r *reader) warnCoveredGrants(at *document.Node, c *Config, p *plan.Plan) {
	for _, pattern := range p.Hosts() {
		granted := plan.HostClaim.Name(pattern)
		i := slices.IndexFunc(c.Routes, func(route routes.Spec) bool { return plan.HostClaim.Name(route.Host).Covers(granted) })
		if i < 0 {
			continue
		}
		effect := "tenants cannot add routes for %s, because routes[%d] serves %s"
		if c.Routes[i].Host == "" || strings.Contains(pattern, "{tenant}") {
			effect = "a tenant's route for %s takes that host from routes[%d], which serves %s"
		}
		r.Warn(at.Get("allow", "hosts"), effect+"; give that route a host that the plan does not grant", pattern, i, plan.HostClaim.Name(c.Routes[i].Host))
	}
	for _, reserved := range p.Reserved("{tenant}") {
		for _, other := range c.Tenants.Names() {
			if reserved.Name.Kind() == plan.OriginClaim && slices.ContainsFunc(c.Tenants.Plans[other].Shared(), func(shared plan.ClaimName) bool { return shared.Covers(reserved.Name) }) {
				r.Warn(at.Get("allow", "http"), "%s is not private, because a wildcard of plan %s grants it to all tenants of that plan", reserved.Name, other)
			}
		}
	}
}

// tryPlan reports defaults and maximums that contradict each other, which would refuse every tenant.
func (r *reader) tryPlan(at *document.Node, c *Config, p *plan.Plan) {
	trial := field.NewReader(nil)
	root := plan.Parse([]byte(`{"namespaces": {"example": {"loader": {"deployable": true}}}}`), trial.Faults)
	c.ReadTenant(plan.Screen{Plan: p, Reader: trial, Tenant: "example", Strict: true}, root, nil)
	for _, f := range trial.List() {
		path := strings.TrimPrefix(strings.TrimPrefix(f.Path, "defaults."), "namespaces.example.")
		r.FailKey(at, "the plan's defaults and maximums give an invalid namespace: %s: %s", path, strings.ReplaceAll(f.Message, plan.Place, "the plan"))
	}
}

// ReadTenant reads the namespaces and routes of a tenant's definition, which plan.Parse has parsed,
// and returns them as a configuration of their own. secrets are the tenant's stored secrets. The
// result must not be used if the screen's reader has errors.
func (c *Config) ReadTenant(s plan.Screen, root *document.Node, secrets map[string]string) *Config {
	own := &Config{Limits: c.Limits, Databases: c.Databases, Region: c.Region}
	r := c.tenantReader(s.Reader, nothing(root, "namespaces"))
	if n := root.Get("namespaces"); n != nil && r.IsMapping(n) {
		if s.Strict && len(n.Entries) > s.Limits.Namespaces {
			r.FailKey(n, "has %d namespaces, but plan %s allows %d", len(n.Entries), s.Name, s.Limits.Namespaces)
			return own
		}
		if !s.Rules(n) {
			return own
		}
		r.namespaces = c.screenNamespaces(s, n.Without(s.Offline...), root.Get("routes"), secrets)
	}
	r.defaults, r.Stored = s.Defaults(), !s.Strict
	r.strict, r.secrets = s.Strict, secrets
	r.readNamespaces(own)
	settleTenantSecrets(own, root.Get("namespaces"), secrets)
	for _, name := range s.Offline {
		r.types[name] = ""
	}
	for _, e := range r.namespaces.Entries {
		n, ns := e.Value, named(own.Namespaces, e.Name)
		if ns == nil {
			continue
		}
		finishTenantNamespace(s, n, ns)
		if ns.Policy.Type.Sole() && c.Redis.Embedded() {
			r.Warn(n.Get("type"), "this service has no Redis, so the store's data is lost when it restarts")
		}
	}
	if n := root.Get("routes"); n != nil {
		routes := routesValue(&own.Routes)
		n = s.Routes(n, routes.Fields)
		routes.Read(r.Reader, n)
		r.checkRouteTargets(n, own)
		if len(own.Routes) > 0 && c.Listen.Proxy.Address == "" {
			r.Warn(n, "this instance serves no routes, because it has no listen.proxy")
		}
	}
	r.checkUnmatchedRules(own)
	return own
}

func (c *Config) tenantReader(errors *field.Reader, namespaces *document.Node) *reader {
	return &reader{Reader: errors, namespaces: namespaces, tenant: true, code: files.Library{}, databases: c.Databases,
		copied: c.Region.Home != "" && len(c.Region.Peers) > 0}
}

// knownNamespaceFields is shared, and must not be modified. Building it costs as much as reading a namespace.
var knownNamespaceFields = sync.OnceValue(func() field.Section {
	return namespaceFields(nil, newNamespace("", typeCache, withDefaults(policy.Policy{})))
})

// screenNamespaces returns the namespaces as the reader may see them.
func (c *Config) screenNamespaces(s plan.Screen, all, routes *document.Node, secrets map[string]string) *document.Node {
	known, limits := knownNamespaceFields(), s.AllMaximums()
	screened, defaults := all.Only(), s.Defaults()
	for _, e := range all.Entries {
		n := s.Namespace(e.Value, known)
		if !s.Strict {
			n = withoutLostDefaults(withRequiredFields(n, e.Name, all, routes), defaults)
		}
		if c.Redis.Embedded() {
			n = s.LimitToEmbedded(n, cmp.Or(c.Redis.EmbeddedMaxBytes, DefaultEmbeddedMaxBytes))
		}
		n = withSecrets(s.Reader, s.Limit(n, applicable(limits, n)), secrets)
		screened.Entries = append(screened.Entries, document.Entry{Name: e.Name, Value: n})
	}
	if maximums := s.Maximums(); maximums != nil {
		// Many defaults depend on other fields, so only a trial shows which of them are too large. The
		// second trial sees the defaults that follow from the first one's changes.
		c.imposeMaximums(s, screened, maximums, (*Namespace).Value)
		c.imposeMaximums(s, screened, maximums, (*Namespace).enforcedValue)
	}
	return screened
}

// imposeMaximums reads the namespaces in all, and sets each field whose value exceeds its maximum to that maximum.
func (c *Config) imposeMaximums(s plan.Screen, all, maximums *document.Node, value func(*Namespace) field.Value) {
	trial, effective := c.tenantReader(s.Reader.Fresh(), all), &Config{Limits: c.Limits}
	trial.defaults = s.Defaults()
	trial.readNamespaces(effective)
	for i, e := range all.Entries {
		if ns := named(effective.Namespaces, e.Name); ns != nil {
			all.Entries[i].Value = plan.Impose(s, e.Value, plan.Exceeded(value(ns).Fields, applicable(maximums, e.Value)))
		}
	}
}

// enforcedValue is like Value, but a setting that lifts a limit shows what the runtime then allows.
func (ns *Namespace) enforcedValue() field.Value {
	enforced := *ns
	loads := &enforced.Policy.Loads
	if l := ns.Loader; l != nil && l.HTTP != nil && !l.HTTP.LimitsForwards {
		loads.MaxConcurrent = math.MaxInt
	}
	if loads.CircuitBreaker.Failures == 0 {
		loads.CircuitBreaker.Failures = math.MaxInt
	}
	if loads.SoftTimeout == policy.Off && ns.Policy.StaleIfError != policy.Off {
		loads.SoftTimeout = loads.Timeout
	}
	return enforced.Value()
}

// applicable returns the maximums for a namespace. They apply to the same types as defaults do.
func applicable(maximums, ns *document.Node) *document.Node {
	kind, skeleton := typeCache, ns.Only()
	if n := ns.Get("type"); n != nil {
		kind = n.Text
	}
	if loader := ns.Get("loader"); loader != nil {
		skeleton = skeleton.With("loader", loader.Only())
	}
	return inherit(skeleton, maximums, kind)
}

// finishTenantNamespace sets what only the plan decides.
func finishTenantNamespace(s plan.Screen, n *document.Node, ns *Namespace) {
	ns.Tenant = s.Tenant
	code := ns.Code()
	if code == nil {
		return
	}
	if code.source.JS.Isolation = s.Isolation; code.Engine == JS {
		code.Isolation = s.Isolation
	}
	code.DatabaseConnections, code.OriginConnections = s.Limits.DatabaseConnections, s.Limits.OriginConnections
	code.RequiresJWT = s.RequiresJWT()
	// A join's script and an http loader do not take their limits from the plan's defaults.
	code.Limits.Timeout = time.Duration(s.Bound(int64(code.Limits.Timeout), "loader", "limits", "timeout"))
	if maximums := s.Maximums().Get("loader"); maximums != nil && ns.Join != nil {
		s.Reader.Fresh().Section(plan.Exceeded(code.fields(), maximums.Only("limits")), code.fields())
	}
	if code.HTTP != nil {
		code.OriginGranted = s.NamesOrigin(code.HTTP.Origin) && !slices.ContainsFunc(code.AllowHTTP, func(origin string) bool { return !s.NamesOrigin(origin) })
		code.HTTP.RedirectsGranted = !slices.ContainsFunc(code.HTTP.FollowRedirects, func(origin string) bool { return !s.NamesOrigin(origin) })
	}
	if len(code.AllowHTTP) > 0 || code.HTTP != nil {
		code.AllowNetworks = append(code.AllowNetworks, s.Networks...)
	}
	// Scripts share a worker only if their limits are equal, so arbitrary ones would multiply the workers.
	limit, memory := n.Get("loader", "limits", "max-memory"), code.Limits.MaxMemory
	if s.Strict && s.Isolation == "shared" && limit != nil && !inherited(limit) && memory&(memory-1) != 0 {
		s.Reader.Fail(limit, "must be a power of two, such as 32MiB, because plan %s shares workers", s.Name)
	}
}
