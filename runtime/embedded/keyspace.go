package embedded

import (
	"container/heap"
	"slices"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
)

// keyspace has a record of every key in miniredis's first database. It expires the keys, and enforces a
// Limit. Its caller must ensure that nothing else uses the database during a call.
type keyspace struct {
	redis   *miniredis.Miniredis
	server  *server.Server // of redis, which forgets it while commands are still running
	limit   *Limit         // nil if there is none
	records map[string]*record

	started      time.Time
	now          time.Duration // since started; it stands still during a command or script
	epoch        time.Duration // the time from which miniredis's TTLs count; see expiry.go
	deadlines    deadlines
	fieldsExpire bool // a field of a hash has had a TTL
	watched      bool // a client has sent WATCH

	evictable    record // the head of a ring; its newer neighbour is the least recently used
	used, pinned int64

	written  []*record // by the running command
	caughtUp bool      // the running command may write any key

	deletions   int // since the last compaction
	compactions int
	spare       int // the database that a running compaction fills, or 0
}

func newKeyspace(redis *miniredis.Miniredis, limit *Limit) *keyspace {
	k := &keyspace{redis: redis, server: redis.Server(), limit: limit, records: map[string]*record{}, started: time.Now()}
	k.evictable.older, k.evictable.newer = &k.evictable, &k.evictable
	return k
}

// apply calls a function that passes commands to run, then evicts other entries to make
// room. If that cannot free enough, it restores the keys and returns false.
// Commands that do not add data, such as invalidations, always fit.
func (k *keyspace) apply(commands func()) (fits bool) {
	k.now = time.Since(k.started)
	commands()
	before, unpinned := k.trackWritten()
	k.expire(2 * len(before)) // so that expired keys are freed faster than keys are added
	if k.limit == nil {
		return true
	}
	for k.used > k.limit.MaxBytes && k.expire(1) {
	}
	if k.pinned+unpinned > k.limit.MaxBytes {
		for _, old := range before {
			k.replace(old.key, old.content)
		}
		return false
	}
	for k.used > k.limit.MaxBytes && k.evictable.newer != &k.evictable {
		k.evict(k.evictable.newer)
	}
	return true
}

// run calls dispatch, which has miniredis carry out the command. Any argument may name a key.
// Keys count as recently used if they change, or if isUse is set.
func (k *keyspace) run(command []string, isUse bool, dispatch func()) {
	args := command[1:]
	for i, arg := range args {
		if r := k.records[arg]; r != nil && !k.expireIfDue(r) {
			args[i] = r.key // miniredis would keep another copy
			if isUse {
				k.touch(r)
			}
		}
	}
	k.withTTLs(command, dispatch)
	if !k.server.IsReadOnlyCommand(command[0]) {
		for _, arg := range args {
			k.markWritten(arg)
		}
	}
}

func (k *keyspace) markWritten(key string) {
	r := k.records[key]
	if r == nil && k.redis.Type(key) != "" {
		r = &record{key: key}
		k.records[key] = r
	}
	if r != nil && !r.written {
		r.written = true
		k.written = append(k.written, r)
	}
}

// snapshot is what a key held before a command.
type snapshot struct {
	key string
	content
}

// trackWritten updates the records of the keys that the command has changed. It returns what those held
// before, and how much of their size could be evicted.
func (k *keyspace) trackWritten() (before []snapshot, unpinned int64) {
	if k.caughtUp {
		k.caughtUp = false
		for key := range k.records {
			k.markWritten(key)
		}
		for _, key := range k.redis.Keys() {
			k.markWritten(key)
		}
	}
	for _, r := range k.written {
		r.written = false
		old := r.content
		if k.track(r) {
			before = append(before, snapshot{r.key, old})
			unpinned += r.size - r.pinned
		}
	}
	k.written = nil
	return before, unpinned
}

// track makes r match its key in miniredis, and reports whether they differed.
func (k *keyspace) track(r *record) (changed bool) {
	k.copyToSpare(r.key)
	old := r.content
	r.content = k.read(r.key)
	if r.kind == kindMissing {
		delete(k.records, r.key)
		k.deletions++
	}
	if r.deadline != old.deadline {
		if old.deadline != 0 {
			heap.Remove(&k.deadlines, int(r.position))
		}
		if r.deadline != 0 {
			heap.Push(&k.deadlines, r)
		}
	}
	if r.kind == old.kind && r.value == old.value && slices.Equal(r.members, old.members) {
		return r.deadline != old.deadline // measuring would hash a store's value again
	}
	if k.limit != nil {
		size, pinned := k.limit.measure(r.key, r.content)
		k.used += size - r.size
		k.pinned += pinned - r.pinned
		r.size, r.pinned = size, pinned
		k.touch(r)
	}
	return true
}

func (k *keyspace) read(key string) (c content) {
	db := k.redis.DB(0)
	switch db.Type(key) {
	case "":
		return c
	case "string":
		c.kind = kindString
		c.value, _ = db.Get(key) // fails only for another type
	case "set":
		c.kind = kindSet
		if k.limit != nil { // only a limit needs them, and listing sorts them
			c.members, _ = db.Members(key)
		}
	default:
		c.kind = kindOther
	}
	if ttl := db.TTL(key); ttl > 0 {
		c.deadline = add(k.epoch, ttl)
	}
	return c
}

// touch marks r as most recently used.
func (k *keyspace) touch(r *record) {
	r.unlink()
	if r.pinned < r.size {
		r.linkBefore(&k.evictable)
	}
}

func (k *keyspace) evict(r *record) {
	var rest content
	if r.pinned > 0 { // room was reserved for a tombstone
		if tombstone, ttl, _ := k.limit.afterEviction(r.key, r.value); tombstone != "" {
			rest = content{kind: kindString, value: tombstone, deadline: k.now + ttl}
		}
	}
	k.replace(r.key, rest)
}

// replace overwrites a key. It cannot restore a key of kindOther, and leaves that as it is.
func (k *keyspace) replace(key string, c content) {
	r := k.records[key]
	if r == nil {
		r = &record{key: key}
		k.records[key] = r
	}
	defer k.track(r)
	if c.kind == kindOther && r.kind == kindOther {
		return
	}
	db := k.redis.DB(0)
	db.Del(key) // rules out a wrong type, which is the only error of the writes below
	switch c.kind {
	case kindString:
		_ = db.Set(key, c.value)
	case kindSet:
		_, _ = db.SetAdd(key, c.members...)
	default:
		return
	}
	if c.deadline != 0 {
		db.SetTTL(key, c.deadline-k.epoch)
	}
}
