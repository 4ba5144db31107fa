package config

import (
	"fmt"
	"time"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/tokens"
	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/runtime/policy"
)

// defaults is the configuration before anything is read.
func defaults() *Config {
	return &Config{
		Listen: Listen{HTTP: Listener{Address: "127.0.0.1:8080"}},
		Redis: Redis{
			Mode: Auto, KeyPrefix: "cocache:",
			CommandTimeout: time.Second, Heartbeat: 5 * time.Second, Broadcast: PubSub, EvictionPolicy: Refuse, AfterFailover: "auto",
		},
		Limits:   Limits{Limits: policy.Default().Limits, MaxInflightBytes: 256 << 20, MaxScansPerMinute: 10},
		Shutdown: Shutdown{Timeout: 30 * time.Second},
		Deploy:   defaultDeploy(),
		Disk:     defaultDisk,
		Metrics:  Metrics{MaxNamespaces: 200},
	}
}

// Fields are those of a whole file, with the defaults in them.
func Fields() field.Value { return defaults().value(nil) }

// IncludedFields are those of an included file.
func IncludedFields() field.Value {
	all := Fields().Fields
	auth := *all.Find("auth")
	auth.Value = field.Nested(field.Section{*auth.Fields.Find("tokens")})
	tenants := *all.Find("tenants")
	tenants.Value = field.Nested(field.Section{*tenants.Fields.Find("plans")})
	return field.Nested(field.Section{auth, tenants, *all.Find("namespaces")})
}

// Value has the fields of a whole file, with what the configuration holds.
func (c *Config) Value() field.Value { return c.value(nil) }

// Written is what the files say, by the same names.
func (c *Config) Written() *document.Node { return c.written }

// value has the fields of the whole file. The namespaces and tokens need what the other
// sections and other files say and are only kept here, to be read when all of those are.
func (c *Config) value(r *reader) field.Value {
	return field.AtLeast([]string{"namespaces", "include", "tenants"}, field.Section{
		{Name: "version", Required: true, Doc: "version of the configuration format", Value: version()},
		{Name: "include", Doc: "paths or glob patterns of files with more namespaces, auth.tokens and tenants.plans", Value: included()},
		{Name: "watch", Doc: "reload when this file or any file it refers to changes", Value: field.Switch(&c.Watch)},
		{Name: "listen", Restart: true, Doc: "network listeners (default: only http, on 127.0.0.1:8080)", Value: c.Listen.value()},
		{Name: "redis", Doc: "the shared Redis (default: embedded and not persistent; stores require an explicit setting)", Value: c.Redis.value()},
		{Name: "databases", Doc: "PostgreSQL databases by name, for loaders' queries and invalidate-on", Value: c.databasesValue()},
		{Name: "region", Doc: "exchange invalidations with fleets that have another Redis; adding or removing this section needs a restart", Value: c.Region.value()},
		{Name: "auth", Doc: "authentication (default: none, which allows only loopback and Unix socket listeners)", Value: c.Auth.value(r)},
		{Name: "limits", Doc: "size and resource limits", Value: field.Nested(c.Limits.fields())},
		{Name: "shutdown", Doc: "graceful shutdown", Value: field.Nested(field.Section{
			{Name: "delay", Doc: "how long to keep serving after reporting not ready", Value: field.TimeOrNone(&c.Shutdown.Delay)},
			{Name: "timeout", Doc: "how long to wait for in-flight requests", Value: field.Time(&c.Shutdown.Timeout)},
		})},
		{Name: "readiness", Doc: "conditions for /readyz", Value: field.Nested(field.Section{
			{Name: "require-redis", Doc: "report not ready while Redis is unavailable", Value: field.Switch(&c.Readiness.RequireRedis)},
		})},
		{Name: "metrics", Doc: "Prometheus metrics", Value: field.Nested(field.Section{
			{Name: "max-namespaces", Doc: "how many of the busiest namespaces get their own series; the rest are aggregated", Value: field.Count(&c.Metrics.MaxNamespaces, 1)},
		})},
		{Name: "deploy", Doc: "deployments to namespaces with loader.deployable", Value: c.Deploy.value()},
		{Name: "disk", Restart: true, Doc: "this instance's disk, for the responses of routes that are too large or too slow for Redis", Value: c.Disk.value()},
		{Name: "routes", Doc: "hosts and paths that listen.proxy serves from namespaces; the most specific host and path wins", Value: routesValue(&c.Routes)},
		{Name: "tenants", Doc: "tenants that are managed through the admin API; requires deploy.key, and turns authentication on", Value: c.tenantsValue()},
		{Name: "defaults", Doc: "defaults for caches; stores inherit only rate-limit, storage and local, joins only rate-limit, cache-control and cpu",
			Value: commonValue(r)},
		{Name: "namespaces", Doc: "namespaces by name; required unless there is include or tenants", Value: c.namespacesValue(r)},
	})
}

func version() field.Value {
	one := "1"
	v := field.Checked(&one, field.Word, func(s string) (string, error) {
		if s != one {
			return "", fmt.Errorf("must be 1, got %q", s)
		}
		return s, nil
	})
	v.Words = []string{one}
	return v
}

// included is read before the other fields, and nothing of it is left in a configuration.
func included() field.Value {
	v := field.Texts(new([]string), field.AnyText, nil)
	v.Read = func(*field.Reader, *document.Node) {}
	return v.When(false)
}

func (a *Auth) value(r *reader) field.Value {
	return field.Nested(field.Section{
		{Name: "anonymous", Doc: "allow every operation without a token, even from other machines", Value: field.Switch(&a.Anonymous)},
		{Name: "tokens", Doc: "access tokens by name; generate one with cocache-run token new",
			Value: tokens.Tokens(&a.Tokens, func(n *document.Node) { r.tokens = n })},
		{Name: "oidc", Doc: "identity providers whose JWTs are accepted as tokens, by name", Value: providersValue(&a.OIDC)},
	})
}

func (l *Limits) fields() field.Section {
	return field.Section{
		{Name: "max-key-bytes", Restart: true, Doc: "maximum size of a key or a set member", Value: field.Bytes(&l.MaxKeyBytes)},
		{Name: "max-value-bytes", Doc: "maximum size of a value, at most 512MiB; routes cache larger files on disk", Value: field.Bytes(&l.MaxValueBytes)},
		{Name: "max-batch-keys", Doc: "maximum number of keys in a batch", Value: field.Count(&l.MaxBatchKeys, 1)},
		{Name: "max-batch-bytes", Doc: "maximum total size of the keys and values in a batch", Value: field.Bytes(&l.MaxBatchBytes)},
		{Name: "max-inflight-bytes", Doc: "maximum total size of in-flight request bodies per tenant, or per namespace of this file; memory use is about four times this", Value: field.Bytes(&l.MaxInflightBytes)},
		{Name: "max-loader-memory", Doc: "memory of all JS workers and Wasm instances above which idle ones are closed, and pools stop growing; default: a third of the memory limit",
			Example: "2GiB", Value: field.Unless(&l.MaxLoaderMemory, field.Memory(&l.MaxLoaderMemory))},
		{Name: "max-local-bytes", Doc: "maximum memory of all namespaces' in-process caches, shared fairly between tenants; default: two thirds of the container's memory or of GOMEMLIMIT, or a quarter of the machine's",
			Example: "1GiB", Value: field.Unless(&l.MaxLocalBytes, field.Memory(&l.MaxLocalBytes))},
		{Name: "max-buffer-bytes", Doc: "memory for large answers and for the responses that routes are storing; beyond it, they wait or are streamed from the origin; default: a sixteenth of the memory limit",
			Example: "256MiB", Value: field.Unless(&l.MaxBufferBytes, field.Memory(&l.MaxBufferBytes))},
		{Name: "max-scans-per-minute", Doc: "how often each tenant may start a scan of Redis, as invalidate-all and verify do, across all instances", Value: field.Count(&l.MaxScansPerMinute, 1)},
	}
}

// HighestValueLimit is the highest limits.max-value-bytes. It is the default of Redis's proto-max-bulk-len.
const HighestValueLimit = 512 << 20

// checkValueLimit refuses a limit that admits values which Redis cannot store. n is that field.
func (r *reader) checkValueLimit(n *document.Node, l *Limits) {
	if l.MaxValueBytes > HighestValueLimit && !r.Failed(n) {
		r.Fail(n, "must be at most %s, which is the most that Redis stores in one value (proto-max-bulk-len); "+
			"routes cache larger files on disk, whatever this limit is", units.SizeText(HighestValueLimit))
	}
}

// leaveRoom has all requests together bring as much as one may, or that one would always be
// refused.
func (r *reader) leaveRoom(n *document.Node, l *Limits) {
	switch one := max(l.MaxBatchBytes, l.MaxValueBytes); {
	case l.MaxInflightBytes >= one:
	case n == nil:
		l.MaxInflightBytes = one
	case !r.Failed(n):
		r.Fail(n, "must be at least %s, the size of one request allowed by max-batch-bytes and max-value-bytes", units.SizeText(one))
	}
}
