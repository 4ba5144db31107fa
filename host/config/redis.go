package config

import (
	"errors"
	"regexp"
	"slices"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/endpoint"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/files"
)

// DefaultEmbeddedMaxBytes is the default size limit of the embedded store.
const DefaultEmbeddedMaxBytes = 128 << 20

// ofServer are fields that a Redis inside this process does not have.
var ofServer = []string{"addresses", "db", "username", "password", "sentinel", "tls", "broadcast", "eviction-policy"}

func (c *Redis) value() field.Value {
	fields := c.fields()
	if c.Embedded() {
		fields = slices.DeleteFunc(fields, func(f field.Field) bool { return slices.Contains(ofServer, f.Name) })
	}
	v := field.Nested(fields).Then(c.check)
	v.Some = []string{"addresses", "mode"} // check knows better what to say
	read := v.Read
	v.Read = func(r *field.Reader, n *document.Node) {
		if n.Kind == document.Null || n.Kind == document.Mapping && len(n.Entries) == 0 {
			r.FailKey(n, "has nothing under it: leave it out for a Redis inside this process, or name addresses")
			return
		}
		read(r, n)
	}
	return v
}

func (c *Redis) fields() field.Section {
	return field.Section{
		{Name: "mode", Doc: "how the nodes stand together; auto asks them",
			Value: field.OneOf(&c.Mode, string(Auto), string(Standalone), string(Sentinel), string(Cluster), string(Embedded))},
		{Name: "addresses", Doc: "host:port of one node or more, or of the sentinels; required unless embedded", Example: "127.0.0.1:6379",
			Value: field.Texts(&c.Addresses, endpoint.Server, endpoint.Call)},
		{Name: "db", Doc: "number of the database", Value: field.Count(&c.DB, 0)},
		{Name: "username", Doc: "for AUTH", Value: field.Text(&c.Username)},
		{Name: "password", Doc: "for AUTH", Value: field.SecretText(&c.Password)},
		{Name: "sentinel", Doc: "what mode sentinel needs, and no other has", Value: c.Sentinels.value().When(c.Mode == Sentinel)},
		{Name: "tls", Doc: "of the connection, and of those to sentinels", Value: c.TLS.value()},
		{Name: "key-prefix", Doc: "before every key and channel; one prefix is one cache",
			Value: field.Checked(&c.KeyPrefix, prefix, prefix.Check("letters, digits and : _ . - only, at most 64 characters"))},
		{Name: "command-timeout", Doc: "of one command", Value: field.Time(&c.CommandTimeout)},
		{Name: "heartbeat", Doc: "between two signs of life on the invalidation channel", Value: field.Time(&c.Heartbeat)},
		{Name: "broadcast", Doc: "of changes: every server passes on all of them, or each of a cluster its own (Redis 7)",
			Value: field.OneOf(&c.Broadcast, string(PubSub), string(Sharded))},
		{Name: "eviction-policy", Doc: "of stores on a server that may evict any key (maxmemory-policy allkeys-*)",
			Value: field.OneOf(&c.EvictionPolicy, string(Refuse), string(Warn))},
		{Name: "embedded-max-bytes", Doc: "size limit in mode embedded (default 128MiB); cache entries are evicted, store data never is",
			Example: "128MiB", Value: field.Unless(&c.EmbeddedMaxBytes, field.Bytes(&c.EmbeddedMaxBytes))},
	}
}

var prefix = field.Kind{Name: "prefix", Pattern: regexp.MustCompile(`^[A-Za-z0-9:_.-]{0,64}$`), Plain: []string{"number", "boolean"}}

// check compares the fields with the mode.
func (c *Redis) check(r *field.Reader, n *document.Node) {
	if r.Failed(n.Get("mode")) {
		return
	}
	addresses := n.Get("addresses")
	switch {
	case c.Embedded():
		for _, name := range ofServer {
			if f := n.Get(name); f != nil {
				r.FailKey(f, "not with mode embedded, where Redis is inside this process")
			}
		}
		return
	case addresses == nil:
		r.Add(n.Key, document.Join(n.Path, "addresses"), "is missing: name one, or write mode: embedded for a Redis inside this process")
	case addresses.Kind == document.List && len(addresses.Items) == 0:
		r.Fail(addresses, "is empty: name one, or write mode: embedded for a Redis inside this process")
	case c.Mode == Standalone && len(c.Addresses) > 1:
		r.Fail(addresses, "a standalone Redis has one address, here are %d", len(c.Addresses))
	}
	switch sentinel := n.Get("sentinel"); {
	case c.Mode == Sentinel && sentinel == nil:
		r.Add(n.Key, document.Join(n.Path, "sentinel.master"), "is missing: the name by which the sentinels know the servers")
	case c.Mode != Sentinel && sentinel != nil:
		r.FailKey(sentinel, "needs mode: sentinel, where the addresses are those of sentinels")
	}
	if limit := n.Get("embedded-max-bytes"); limit != nil {
		r.FailKey(limit, "requires mode: embedded; limit an external Redis with its maxmemory setting")
	}
	if db := n.Get("db"); c.Mode == Cluster && c.DB != 0 {
		r.Fail(db, "a cluster has only database 0")
	}
	if b := n.Get("broadcast"); c.Broadcast == Sharded && c.Mode != Cluster {
		r.Fail(b, "sharded channels are a cluster's: write mode: cluster, or leave this out")
	}
}

func (s *Sentinels) value() field.Value {
	return field.Nested(field.Section{
		{Name: "master", Required: true, Doc: "the name by which the sentinels know the servers", Example: "mymaster",
			Value: field.Checked(&s.Master, field.AnyText, notEmpty)},
		{Name: "username", Doc: "for AUTH at the sentinels", Value: field.Text(&s.Username)},
		{Name: "password", Doc: "for AUTH at the sentinels", Value: field.SecretText(&s.Password)},
	})
}

func notEmpty(s string) (string, error) {
	if s == "" {
		return "", errors.New("is empty")
	}
	return s, nil
}

func (t *TLS) value() field.Value {
	return field.Nested(field.Section{
		{Name: "enabled", Required: true, Doc: "whether the connection is encrypted", Value: field.Switch(&t.Enabled)},
		{Name: "ca-file", Doc: "authorities to trust, PEM; left out: the system's", Example: "ca.pem", Value: content(&t.CAFile, t.CA)},
		{Name: "cert-file", Needs: "key-file", Doc: "the certificate to show, PEM", Example: "client.pem", Value: content(&t.CertFile, t.Cert)},
		{Name: "key-file", Needs: "cert-file", Doc: "its key, PEM", Example: "client-key.pem", Value: content(&t.KeyFile, t.Key)},
		{Name: "server-name", Doc: "expected in the certificate; left out: the address's host", Example: "redis.internal",
			Value: field.Unless(&t.ServerName, field.Text(&t.ServerName))},
	}).Then(t.check)
}

// content is a file that is a part of the configuration; empty text names none.
func content(path *string, data []byte) field.Value {
	v := field.Unless(path, field.Text(path))
	if data != nil {
		v.Content = files.Sum(data)
	}
	return v
}

func (t *TLS) check(r *field.Reader, n *document.Node) {
	if t.Enabled {
		t.CA = files.Authorities(r, n.Get("ca-file"), t.CAFile)
		t.Cert, t.Key = files.Pair(r, n, t.CertFile, t.KeyFile)
	}
}
