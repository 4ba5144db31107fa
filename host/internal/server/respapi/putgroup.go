package respapi

// This file sends consecutive plain SETs to Redis together, if they have arrived together. It waits for
// no further command. A group runs as one script, so it keeps the order of its commands.

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/runtime/cache"
)

// putGroup is the puts that have been begun but not sent. They have distinct keys of one namespace.
type putGroup struct {
	calls []call
	puts  []cache.Put // their values are in the connection's buffer
	bytes int         // of the keys and values
}

// putGroups keeps idle connections from holding the memory of a group.
var putGroups = sync.Pool{New: func() any { return new(putGroup) }}

func (k *call) plainSet() (value []byte, ttl time.Duration, ok bool) {
	o, err := parseSetOptions("set", k.args[1:])
	conditional := o.match.Absent || o.match.Exists
	needsUpdate := o.get || o.timing == "KEEPTTL" || o.expiry.At != 0
	return k.args[0], o.expiry.TTL, err == nil && !conditional && !needsUpdate
}

func plainSetFor(unit string) func(*call) ([]byte, time.Duration, bool) {
	return func(k *call) ([]byte, time.Duration, bool) {
		expiry, err := timeFormats[unit].parsePositive(k.cmd.name, k.args[0])
		return k.args[1], expiry.TTL, err == nil
	}
}

// deferPut adds a prepared command to the group, and reports whether it can be part of one.
// The caller must call sendPuts before it writes any reply, or runs any other command.
func (s *session) deferPut(k *call) bool {
	if k.cmd.plainPut == nil || k.space.Keyspace == nil {
		return false
	}
	value, ttl, ok := k.cmd.plainPut(k)
	bytes := len(k.key) + len(value)
	rewritesKeys := k.space.HTTP != nil || k.space.ResolveWrite != nil
	if !ok || rewritesKeys || !k.space.Keyspace.KeepsOrder(1, bytes) {
		return false
	}
	if s.puts != nil && !s.puts.accepts(k, bytes) {
		s.sendPuts()
	}
	if s.puts == nil {
		s.puts, _ = putGroups.Get().(*putGroup)
	}
	k.follow()
	k.args = nil
	g := s.puts
	g.calls = append(g.calls, *k)
	g.puts = append(g.puts, cache.Put{Key: k.key, Value: value, TTL: ttl})
	g.bytes += bytes
	return true
}

func (g *putGroup) accepts(k *call, bytes int) bool {
	return k.space == g.calls[0].space && k.space.Keyspace.KeepsOrder(len(g.puts)+1, g.bytes+bytes) &&
		!slices.ContainsFunc(g.puts, func(p cache.Put) bool { return p.Key == k.key })
}

// sendPuts runs the group and writes its replies. It reports whether there was one.
func (s *session) sendPuts() bool {
	g := s.puts
	if g == nil {
		return false
	}
	s.puts = nil
	errs := make([]error, len(g.puts))
	panicked := g.run(errs)
	for i := range g.calls {
		g.calls[i].answer(writeOK, cmp.Or(panicked, errs[i]))(s.conn.Out)
	}
	clear(g.calls)
	clear(g.puts)
	*g = putGroup{calls: g.calls[:0], puts: g.puts[:0]}
	putGroups.Put(g)
	return true
}

// run sets the error of each put that fails.
func (g *putGroup) run(errs []error) (panicked error) {
	first := &g.calls[0]
	defer first.recoverInto(&panicked)
	first.space.Keyspace.InOrder(g.puts, func() {
		for i, err := range putAllIn(first.writing(), first.space, g.puts) {
			if err != nil {
				errs[i] = g.calls[i].fault(first.space, err)
			}
		}
	})
	return nil
}

// putAllIn stores values in a cache or a store.
func putAllIn(ctx context.Context, space *directory.Namespace, puts []cache.Put) []error {
	if space.Cache != nil {
		return space.Cache.PutAll(ctx, puts)
	}
	return space.Store.PutAll(ctx, puts)
}
