package embedded

import (
	"container/list"
	"strings"
	"time"

	"github.com/alicebob/miniredis/v2"

	"github.com/cocache/cocache/runtime/entry"
)

const (
	// Estimated bookkeeping in bytes, here and in miniredis.
	keyOverhead    = 512
	memberOverhead = 64

	// compactAfter is the least number of deletions between two compactions.
	compactAfter = 10_000
)

// record describes one key. Its strings share their memory with miniredis. The
// zero record is a key that does not exist.
type record struct {
	value   string
	members []string // nil unless the key is a set
	size    int64
	pinned  int64         // the part of size that eviction cannot free
	recency *list.Element // nil unless the key can be evicted
}

// keyspace tracks the size of every key and enforces a Limit. Its caller must
// ensure that nothing else uses the database during a call.
type keyspace struct {
	redis        *miniredis.Miniredis
	limit        Limit
	records      map[string]record
	evictable    list.List // keys, least recently used first
	used, pinned int64
	deletions    int // since the last compaction
	compactions  int
}

func newKeyspace(redis *miniredis.Miniredis, limit Limit) *keyspace {
	return &keyspace{redis: redis, limit: limit, records: map[string]record{}}
}

// apply runs a command that may change keys, then evicts other entries to make
// room. If that cannot free enough, it restores the keys and returns false.
// Commands that do not add data, such as invalidations, always fit.
func (k *keyspace) apply(keys []string, command func()) (fits bool) {
	type snapshot struct {
		record
		ttl time.Duration
	}
	before := make(map[string]snapshot, len(keys))
	for _, key := range keys {
		before[key] = snapshot{k.records[key], k.redis.TTL(key)}
	}
	command()
	var unpinned int64
	for key := range before {
		r := k.track(key)
		unpinned += r.size - r.pinned
	}
	if k.pinned+unpinned > k.limit.MaxBytes {
		for key, old := range before {
			k.replace(key, old.record, old.ttl)
		}
		return false
	}
	for k.used > k.limit.MaxBytes && k.evictable.Len() > 0 {
		k.evict(k.evictable.Front().Value.(string))
	}
	return true
}

// track updates the record of key and marks it as most recently used.
func (k *keyspace) track(key string) record {
	old := k.records[key]
	if old.recency != nil {
		k.evictable.Remove(old.recency)
	}
	r := k.measure(key, old)
	k.used += r.size - old.size
	k.pinned += r.pinned - old.pinned
	if r.pinned < r.size {
		r.recency = k.evictable.PushBack(key)
	}
	if r.size > 0 {
		k.records[key] = r
	} else if old.size > 0 {
		delete(k.records, key)
		k.deletions++
	}
	return r
}

func (k *keyspace) measure(key string, old record) record {
	base := int64(keyOverhead + len(key))
	if members, err := k.redis.Members(key); err == nil && len(members) > 0 {
		size := base
		for _, member := range members {
			size += int64(memberOverhead + len(member))
		}
		return record{members: members, size: size, pinned: size}
	}
	value, err := k.redis.Get(key)
	if err != nil {
		return record{}
	}
	r := record{value: value, size: base + int64(len(value))}
	if r.size == old.size && value == old.value { // decoding would hash a store's value on every read
		r.pinned = old.pinned
	} else if tombstone, _, ok := k.afterEviction(key, value); !ok {
		r.pinned = r.size
	} else if tombstone != "" {
		r.pinned = base + int64(len(tombstone))
	}
	return r
}

// afterEviction returns the tombstone that must replace value so that no older
// version can be stored, or "" if none is needed. ok is false if value must stay.
// Store values are recognized by their digest, so they are safe even while their
// namespace is missing from the configuration.
func (k *keyspace) afterEviction(key, value string) (tombstone string, ttl time.Duration, ok bool) {
	if isTag(key) {
		return "", 0, true
	}
	e, err := entry.Decode(value)
	if err != nil || e.Digest != "" || e.State == entry.Lease || e.State == entry.Tombstone {
		return "", 0, false
	}
	now := time.Now().UnixMilli()
	t := entry.Entry{State: entry.Tombstone}
	if e.FloorUntil > now {
		t.Floor, t.FloorUntil = e.Floor, e.FloorUntil
	}
	if e.Version > 0 && k.limit.TombstoneTTL != nil {
		if until := min(e.Until, now+k.limit.TombstoneTTL(key).Milliseconds()); until > now {
			t.Floor, t.FloorUntil = max(t.Floor, e.Version), max(t.FloorUntil, until)
		}
	}
	if t.Floor == 0 {
		return "", 0, true
	}
	tombstone, err = entry.Encode(t)
	return tombstone, time.Duration(t.FloorUntil-now) * time.Millisecond, err == nil
}

// isTag reports whether a key is a tag, or the journal of tags. Losing either only causes misses.
func isTag(key string) bool {
	_, rest, _ := strings.Cut(key, "{}")
	owner, _, _ := strings.Cut(rest, ":")
	return strings.HasSuffix(owner, "!tags")
}

func (k *keyspace) evict(key string) {
	r := k.records[key]
	var tombstone string
	var ttl time.Duration
	if r.pinned > 0 { // room was reserved for a tombstone
		tombstone, ttl, _ = k.afterEviction(key, r.value)
	}
	k.replace(key, record{value: tombstone, size: int64(len(tombstone))}, ttl)
}

// replace overwrites key with the content of r; a ttl of 0 means no expiry.
func (k *keyspace) replace(key string, r record, ttl time.Duration) {
	k.redis.Del(key) // rules out a wrong type, which is the only error of the writes below
	switch {
	case r.members != nil:
		_, _ = k.redis.SetAdd(key, r.members...)
	case r.size > 0:
		_ = k.redis.Set(key, r.value)
	}
	if ttl > 0 {
		k.redis.SetTTL(key, ttl)
	}
	k.track(key)
}

// expire advances the TTLs and releases the room of keys that have expired.
func (k *keyspace) expire(elapsed time.Duration) {
	k.redis.FastForward(elapsed)
	db := k.redis.DB(0)
	for key := range k.records {
		if db.Type(key) == "" {
			k.track(key)
		}
	}
	if k.deletions > max(len(k.records), compactAfter) {
		k.compact()
	}
}

// compact moves all keys to a new database. miniredis keeps a WATCH counter for
// every key that ever existed, which would otherwise grow without bound.
func (k *keyspace) compact() {
	k.deletions = 0
	k.compactions++
	spare := k.compactions
	for _, key := range k.redis.Keys() {
		_ = k.redis.Copy(0, key, spare, key) // fails only for a missing key
	}
	k.redis.SwapDB(0, spare)
	*k.redis.DB(spare) = miniredis.RedisDB{} // there is no call that removes a database
}
