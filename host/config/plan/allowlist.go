package plan

import (
	"cmp"
	"strings"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
)

// namespaceFields are the fields that tenants may set in a namespace. A * is a name of their choice.
var namespaceFields = allow(`
	type codec ttl max-ttl absent-ttl ttl-jitter tombstone-ttl max-set-members tags cache-control redis-compat cross-region
	refresh-window stale-ttl stale-while-revalidate stale-if-error unknown-read read-failure invalidate-failure
	lease-ttl lease-wait compress.kind compress.min-bytes storage.max-bytes rate-limit.per-second rate-limit.burst
	local.enabled local.max-age local.degraded-max-age local.max-entries local.max-bytes
	loads.timeout loads.max-concurrent loads.max-queued loads.queue-wait loads.batch-window loads.batch-keys
	loads.soft-timeout loads.max-backoff loads.circuit-breaker.failures loads.circuit-breaker.cooldown
	left right on.pointer on.js.inline
	loader.deployable loader.settings.* loader.allow.namespaces
	loader.origin loader.js.inline loader.js.state loader.js.isolation
	loader.wasm.abi loader.wasm.entry loader.wasm.isolation loader.wasm.max-fuel
	loader.secrets.*.expose loader.secrets.*.mask loader.secrets.*.origins loader.secrets.*.params
	loader.secrets.*.oauth.token-url loader.secrets.*.oauth.client-id loader.secrets.*.oauth.client-secret
	loader.secrets.*.oauth.scopes loader.secrets.*.oauth.params.* loader.fetch.tls.ca loader.fetch.tls.cert loader.fetch.tls.key loader.fetch.tls.max-version
	loader.limits.timeout loader.limits.max-memory loader.limits.max-instances loader.limits.max-output-bytes
	loader.limits.max-http-requests loader.limits.max-http-bytes
	loader.sql.query loader.sql.result loader.sql.key loader.sql.tags loader.sql.batch-query
	loader.http.h2c loader.http.headers loader.http.default-ttl loader.http.pass-ttl loader.http.keep
	invalidate-on.table invalidate-on.key invalidate-on.tag invalidate-on.prefix`,
	map[string]*grant{"loader.allow.http": origins, "loader.http.origin": origins, "loader.http.follow-redirects": origins,
		"loader.allow.databases": databases, "loader.sql.database": databases, "invalidate-on.database": databases})

// routeFields are the fields that tenants may set in a route.
var routeFields = allow(`
	ttl.override ttl.status.* tags invalidates query.ignore query.only query.sort cookies.bypass cookies.key cookies.ignore vary purge
	path namespace key loader-headers cors.origins cors.credentials credentials credential-headers credential-parameters pass-host client-reload
	share-public implied-vary harmless-headers bypass-headers drop-set-cookie purge-secret`, map[string]*grant{"host": hosts})

// alternatives tell a tenant what to use in place of a forbidden field, by the field's name.
var alternatives = map[string]string{
	"file":      "use inline, or set deployable: true and deploy the code",
	"value":     "store the value with cocache-run secret put, or PUT …/secrets/NAME",
	"networks":  "the operator grants private networks in the plan",
	"ca-file":   `store the file as a secret, and set ca: "{{secret:NAME}}"`,
	"cert-file": `store the certificate and its key as one secret, and set cert: "{{secret:NAME}}"`,
	"key-file":  `store the certificate and its key as one secret, and set cert: "{{secret:NAME}}"`,
}

// allowed is a tree of field names.
type allowed struct {
	fields map[string]*allowed // empty in a leaf
	grant  *grant              // nil unless the plan must grant the value
}

func allow(paths string, granted map[string]*grant) *allowed {
	root := new(allowed)
	for path := range strings.FieldsSeq(paths) {
		root.add(path)
	}
	for path, g := range granted {
		root.add(path).grant = g
	}
	return root
}

// TenantsMaySet reports whether tenants may set the field of a namespace at path, or a field below it.
func TenantsMaySet(path []string) bool {
	rule := namespaceFields
	for _, name := range path {
		if len(rule.fields) == 0 {
			break
		}
		if rule = cmp.Or(rule.fields[name], rule.fields["*"]); rule == nil {
			return false
		}
	}
	return true
}

func (a *allowed) add(path string) *allowed {
	for name := range strings.SplitSeq(path, ".") {
		if a.fields == nil {
			a.fields = map[string]*allowed{}
		}
		if a.fields[name] == nil {
			a.fields[name] = new(allowed)
		}
		a = a.fields[name]
	}
	return a
}

// Screen checks one tenant's definition against a plan.
type Screen struct {
	*Plan
	Reader *field.Reader // receives the errors
	Tenant string
	// Strict is set for a new definition. A stored one keeps working when its plan is lowered: its
	// numbers are reduced to the maximums, and the fields that depend on them are adjusted.
	Strict bool
	// Offline names the namespaces of a stored definition that are left out. Its routes may still lead to them,
	// and their restrictions of secrets still apply.
	Offline []string

	remedy string // follows the report of an exceeded maximum
}

// Namespace reports the fields that tenants may not set, and returns n without their values. known are
// all fields of the configuration; a name that is not among them is left for the reader to report.
func (s Screen) Namespace(n *document.Node, known field.Section) *document.Node {
	if at := n.Get("loader", "js", "isolation"); s.Strict && at != nil && at.Text != s.Isolation {
		s.Reader.Fail(at, "must be %s under plan %s", s.Isolation, s.Name)
	}
	if at := n.Get("loader", "js", "inline"); s.Strict && at != nil && s.RequiresJWT() {
		s.Reader.FailKey(at, "plan %s accepts no inline script (code-from: jwt); set deployable: true, and deploy the code with a JWT", s.Name)
	}
	if at := n.Get("on", "js", "inline"); s.Strict && at != nil && s.RequiresJWT() {
		s.Reader.FailKey(at, "plan %s accepts no inline script (code-from: jwt); use on.pointer", s.Name)
	}
	s.checkTemplates(n.Get("loader", "sql"), "key", "tags")
	s.checkTemplates(n.Get("invalidate-on"), "key", "tag", "prefix")
	return s.filter(n, namespaceFields, field.Nested(known))
}

// Rules reports whether the plan allows as many invalidate-on rules as the namespaces have together.
func (s Screen) Rules(namespaces *document.Node) bool {
	count := 0
	for _, e := range namespaces.Entries {
		if rules := e.Value.Get("invalidate-on"); rules != nil && rules.Kind == document.Mapping {
			count++
		} else if rules != nil {
			count += len(rules.Items)
		}
	}
	if s.Strict && count > s.Limits.Rules {
		s.Reader.FailKey(namespaces, "has %d invalidate-on rules, but plan %s allows %d (limits.rules)", count, s.Name, s.Limits.Rules)
		return false
	}
	return true
}

// Routes is like Namespace, for a list of routes or a single one.
func (s Screen) Routes(n *document.Node, known field.Section) *document.Node {
	items := n.Items
	if n.Kind == document.Mapping {
		items = []*document.Node{n}
	}
	if s.Strict && len(items) > s.Limits.Routes {
		s.Reader.FailKey(n, "has %d routes, but plan %s allows %d", len(items), s.Name, s.Limits.Routes)
		return &document.Node{Kind: document.Broken}
	}
	for _, item := range items {
		if item.Kind == document.Mapping && item.Get("host") == nil {
			s.Reader.Add(item.Key, document.Join(item.Path, "host"), "is required in a tenant's route")
		}
	}
	s.checkTemplates(n, "key", "tags", "invalidates")
	n = s.filter(n, routeFields, field.Nested(known))
	if n.Kind == document.Mapping {
		return s.limitRoute(n)
	}
	for i, item := range n.Items {
		n.Items[i] = s.limitRoute(item)
	}
	return n
}

// limitRoute applies the plan to a route's rules. A stored route loses purge with its grant, and keeps serving.
func (s Screen) limitRoute(n *document.Node) *document.Node {
	if at := n.Get("purge"); at != nil && !s.purge {
		if s.Strict {
			s.Reader.FailKey(at, "plan %s %s purge; the operator can grant it with allow.purge", s.Name, NotGranted)
		} else {
			s.Reader.Warn(at, "the plan %s purge, so PURGE requests go to the origin", NotGranted)
		}
		n = n.Without("purge", "purge-secret")
	}
	ttl, limit := n.Get("ttl"), s.ownMaximums().Get("max-ttl")
	if ttl == nil || limit == nil {
		return n
	}
	return n.With("ttl", s.Limit(ttl, everywhere(ttl, limit)))
}

// everywhere returns maximums of the shape of n, with one limit for all its values.
func everywhere(n, limit *document.Node) *document.Node {
	if n.Kind != document.Mapping {
		return limit
	}
	out := n.Only()
	for _, e := range n.Entries {
		out.Entries = append(out.Entries, document.Entry{Name: e.Name, Value: everywhere(e.Value, limit)})
	}
	return out
}

func (s Screen) filter(n *document.Node, rule *allowed, known field.Value) *document.Node {
	if rule.grant != nil {
		rule.grant.check(s.Reader, s.Plan, s.Tenant, n)
	}
	if len(rule.fields) == 0 && known.Fields == nil { // the reader accepts only scalars here
		return n
	}
	out := n.Only()
	out.Items = nil
	for _, item := range n.Items {
		out.Items = append(out.Items, s.filter(item, rule, known))
	}
	for _, e := range n.Entries {
		f := known.Fields.Find(e.Name)
		switch below := rule.fields[e.Name]; {
		case rule.fields["*"] != nil:
			e.Value = s.filter(e.Value, rule.fields["*"], known)
		case f == nil: // the reader reports it and suggests a spelling
		case below != nil:
			e.Value = s.filter(e.Value, below, f.Value)
		default:
			message := "tenants cannot set this field"
			if alternative := alternatives[e.Name]; alternative != "" {
				message += "; " + alternative
			}
			s.Reader.FailKey(e.Value, "%s", message)
			e.Value = &document.Node{Kind: document.Broken, Path: e.Value.Path, At: e.Value.At, Key: e.Value.Key}
		}
		out.Entries = append(out.Entries, e)
	}
	return out
}
