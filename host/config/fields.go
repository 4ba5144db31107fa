package config

import (
	"fmt"
	"time"

	"github.com/cocache/cocache/host/config/access"
	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/units"
)

// defaults is the configuration before anything is read.
func defaults() *Config {
	return &Config{
		Listen: Listen{HTTP: Listener{Address: "127.0.0.1:8080"}},
		Redis: Redis{
			Mode: Auto, KeyPrefix: "cocache:",
			CommandTimeout: time.Second, Heartbeat: 5 * time.Second, Broadcast: PubSub, EvictionPolicy: Refuse,
		},
		Limits:   Limits{Limits: policy.Default().Limits, MaxInflightBytes: 256 << 20},
		Shutdown: Shutdown{Timeout: 30 * time.Second},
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
	return field.Nested(field.Section{auth, *all.Find("namespaces")})
}

// Value has the fields of a whole file, with what the configuration holds.
func (c *Config) Value() field.Value { return c.value(nil) }

// Written is what the files say, by the same names.
func (c *Config) Written() *document.Node { return c.written }

// value has the fields of the whole file. The namespaces and tokens need what the other
// sections and other files say and are only kept here, to be read when all of those are.
func (c *Config) value(r *reader) field.Value {
	return field.AtLeast([]string{"namespaces", "include"}, field.Section{
		{Name: "version", Required: true, Doc: "version of this format", Value: version()},
		{Name: "include", Doc: "more files, with namespaces and auth.tokens alone; * is any name in a folder", Value: included()},
		{Name: "watch", Doc: "whether to read all files again when one changes", Value: field.Switch(&c.Watch)},
		{Name: "listen", Restart: true, Doc: "where requests are taken; left out: HTTP on loopback", Value: c.Listen.value()},
		{Name: "redis", Doc: "where values are kept; left out: in this process, gone with it, which stores refuse", Value: c.Redis.value()},
		{Name: "auth", Doc: "who may ask; left out: everybody on this machine, and nobody else", Value: c.Auth.value(r)},
		{Name: "limits", Doc: "of requests", Value: field.Nested(c.Limits.fields())},
		{Name: "shutdown", Doc: "how the process ends", Value: field.Nested(field.Section{
			{Name: "delay", Doc: "not ready, and still serving", Value: field.TimeOrNone(&c.Shutdown.Delay)},
			{Name: "timeout", Doc: "for requests under way", Value: field.Time(&c.Shutdown.Timeout)},
		})},
		{Name: "readiness", Doc: "when the process asks for traffic", Value: field.Nested(field.Section{
			{Name: "require-redis", Doc: "not ready while Redis is away", Value: field.Switch(&c.Readiness.RequireRedis)},
		})},
		{Name: "metrics", Doc: "how many there are", Value: field.Nested(field.Section{
			{Name: "max-namespaces", Doc: "with series of their own, the busiest; the others share one name", Value: field.Count(&c.Metrics.MaxNamespaces, 1)},
		})},
		{Name: "defaults", Doc: "of all caches; stores take rate-limit and local from here, joins rate-limit and cache-control",
			Value: commonValue(r)},
		{Name: "namespaces", Doc: "at least one, here or in included files", Value: c.namespacesValue(r)},
	})
}

func version() field.Value {
	one := "1"
	v := field.Checked(&one, field.Word, func(s string) (string, error) {
		if s != one {
			return "", fmt.Errorf("must be 1, is %q", s)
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
		{Name: "anonymous", Doc: "whether everybody may do everything, from other machines too", Value: field.Switch(&a.Anonymous)},
		{Name: "tokens", Doc: "by a name for messages; cocache-run token new makes one",
			Value: access.Tokens(&a.Tokens, func(n *document.Node) { r.tokens = n })},
	})
}

func (l *Limits) fields() field.Section {
	return field.Section{
		{Name: "max-key-bytes", Restart: true, Doc: "length of a key, and of a member of a set", Value: field.Bytes(&l.MaxKeyBytes)},
		{Name: "max-value-bytes", Doc: "length of a value", Value: field.Bytes(&l.MaxValueBytes)},
		{Name: "max-batch-keys", Doc: "keys of a batch", Value: field.Count(&l.MaxBatchKeys, 1)},
		{Name: "max-batch-bytes", Doc: "keys and values of a batch together", Value: field.Bytes(&l.MaxBatchBytes)},
		{Name: "max-inflight-bytes", Doc: "bodies of a namespace's requests under way; memory takes some four times that", Value: field.Bytes(&l.MaxInflightBytes)},
		{Name: "max-loader-memory", Doc: "memory of all JS workers and Wasm instances above which idle ones are closed; default: a third of the container's or machine's memory",
			Example: "2GiB", Value: field.Unless(&l.MaxLoaderMemory, field.Bytes(&l.MaxLoaderMemory))},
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
		r.Fail(n, "one request alone may bring %s, by max-batch-bytes and max-value-bytes", units.SizeText(one))
	}
}
