// Package replicaset imitates a Redis primary with an asynchronous replica, for tests in a synctest
// bubble. It copies only strings, sets and streams, and its INFO has only the fields that describe replication.
package replicaset

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"github.com/cocache/cocache/tests/support/memredis"
)

// Set is one address whose server can be replaced. It is safe for concurrent use.
type Set struct {
	hideInfo bool

	mu      sync.Mutex
	servers []*miniredis.Miniredis // guarded by mu; the last is the primary
	offset  int64                  // guarded by mu; grows with every command
	refused string                 // guarded by mu; see RefuseScripts
	hidden  []string               // guarded by mu; see HideFields
}

// Snapshot is the data of a primary at one moment.
type Snapshot struct {
	history int // the primary's position in Set.servers, plus one
	offset  int64
	values  map[string]string
	sets    map[string][]string
	streams map[string][]miniredis.StreamEntry
	expiry  map[string]time.Time
}

// New starts an empty primary. With hideInfo, the servers refuse INFO.
func New(hideInfo bool) *Set {
	s := &Set{hideInfo: hideInfo}
	s.Restart(Snapshot{})
	return s
}

// Close stops all servers.
func (s *Set) Close() {
	s.mu.Lock()
	servers := s.servers
	s.mu.Unlock()
	for _, redis := range servers {
		redis.Close()
	}
}

// Primary returns the current server.
func (s *Set) Primary() *miniredis.Miniredis {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.servers[len(s.servers)-1]
}

// Dial connects to the current server. Earlier servers keep serving their connections.
func (s *Set) Dial(context.Context) (net.Conn, error) { return s.Primary().Dial() }

// Snapshot returns what a replica holds if its replication stalls now. It calls synctest.Wait, so
// that no script is half done.
func (s *Set) Snapshot() Snapshot {
	synctest.Wait()
	redis := s.Primary()
	s.mu.Lock()
	snapshot := Snapshot{history: len(s.servers), offset: s.offset, values: map[string]string{}, expiry: map[string]time.Time{}}
	s.mu.Unlock()
	snapshot.streams = map[string][]miniredis.StreamEntry{}
	snapshot.sets = map[string][]string{}
	for _, key := range redis.Keys() {
		if members, err := redis.Members(key); err == nil {
			snapshot.sets[key] = members
			continue
		}
		if entries, err := redis.Stream(key); err == nil {
			snapshot.streams[key] = slices.Clone(entries)
			continue
		}
		snapshot.values[key], _ = redis.Get(key)
		if ttl := redis.TTL(key); ttl > 0 {
			snapshot.expiry[key] = time.Now().Add(ttl)
		}
	}
	return snapshot
}

// With returns a copy in which one string has its current value, as if that key were on another
// primary of a cluster.
func (s *Set) With(data Snapshot, key string) Snapshot {
	data.values = maps.Clone(data.values)
	if value, err := s.Primary().Get(key); err == nil {
		data.values[key] = value
	}
	return data
}

// RefuseScripts makes every primary refuse the scripts that name a key. The empty key ends that.
func (s *Set) RefuseScripts(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused = key
}

// HideFields removes fields from every later reply to INFO.
func (s *Set) HideFields(names ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hidden = names
}

// Promote makes a replica with the given data the primary. It reports where its history forked.
func (s *Set) Promote(data Snapshot) { s.replace(data, data.history, data.offset+1, time.Time{}) }

// Restart starts a primary that has the given data and does not know where that came from.
func (s *Set) Restart(data Snapshot) { s.replace(data, 0, -1, time.Time{}) }

// SwitchToCopy makes a server the primary that started empty at the given time, and to which a
// client has written the given data.
func (s *Set) SwitchToCopy(data Snapshot, started time.Time) { s.replace(data, 0, -1, started) }

// replace starts a primary. If started is zero, it starts now and loads the data itself.
func (s *Set) replace(data Snapshot, parent int, nextOffset int64, started time.Time) {
	loaded := 0
	if started.IsZero() {
		started, loaded = time.Now(), len(data.values)+len(data.sets)+len(data.streams)
	}
	redis, scripts := memredis.NewWithHook()
	for key, value := range data.values {
		if expiry, expires := data.expiry[key]; !expires || time.Until(expiry) > 0 {
			_ = redis.Set(key, value) // fails only on a key of another type
			if expires {
				redis.SetTTL(key, time.Until(expiry))
			}
		}
	}
	for key, members := range data.sets {
		_, _ = redis.SetAdd(key, members...) // fails only on a key of another type
	}
	for key, entries := range data.streams {
		for _, e := range entries {
			_, _ = redis.XAdd(key, e.ID, e.Values) // fails only for IDs that are out of order
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.servers = append(s.servers, redis)
	id := len(s.servers)
	redis.Server().SetPreHook(func(peer *server.Peer, command string, args ...string) (answered bool) {
		s.mu.Lock()
		s.offset++
		offset, refused, hidden := s.offset, s.refused, s.hidden
		s.mu.Unlock()
		switch {
		case refused != "" && strings.HasPrefix(command, "EVAL") && slices.Contains(args, refused):
			peer.WriteError("ERR the test refuses this script")
		case !strings.EqualFold(command, "INFO"):
			return scripts(peer, command, args...)
		case s.hideInfo:
			peer.WriteError("NOPERM this user has no permissions to run the 'info' command")
		case len(args) > 0 && args[0] != "replication": // as Dragonfly answers for a section that it lacks
			peer.WriteBulk("")
		default:
			fields := map[string]any{"role": "master", "master_replid": id, "master_replid2": parent, "master_repl_offset": offset, "second_repl_offset": nextOffset}
			if len(args) == 0 {
				maps.Copy(fields, map[string]any{"run_id": id, "uptime_in_seconds": time.Now().Unix() - started.Unix(), "aof_enabled": 0, "rdb_last_load_keys_loaded": loaded})
			}
			peer.WriteBulk(formatInfo(fields, hidden))
		}
		return true
	})
}

func formatInfo(fields map[string]any, hidden []string) string {
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(hidden, name) {
			text = fmt.Appendf(text, "%s:%v\r\n", name, fields[name])
		}
	}
	return string(text)
}
