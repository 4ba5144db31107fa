package l1

import (
	"context"
	"crypto/sha1"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/internal/broadcast"
	"github.com/cocache/cocache/runtime/internal/coalesce"
	"github.com/cocache/cocache/runtime/internal/failover"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/cocache/cocache/runtime/invalidation"
	"github.com/cocache/cocache/runtime/policy"
)

// Namespace is one tenant's part of L1, seen from one node.
type Namespace struct {
	client    *Client
	name      string
	tokens    *entry.Tokens
	prefix    string // of every key
	publisher *broadcast.Publisher
	recent    *failover.Log
	bulk      transport.BulkLimiter
	turns     transport.Semaphore // see AwaitTurn
	longRead  transport.Semaphore // see awaitLongRead
	hitRate   transport.HitRate
	reader    *transport.BatchReader
	calls     script.Coalescer[script.Call]
	additions coalesce.Group[[]invalidation.Prefix, struct{}]
	adding    chan struct{} // holds one while a batch of additions is sent
}

// Namespace opens a namespace. The empty tag in its keys makes Redis Cluster
// hash whole keys, so that braces in a tenant's key mean nothing.
func (c *Client) Namespace(name string, node entry.NodeID) *Namespace {
	n := &Namespace{
		client: c,
		name:   name,
		tokens: entry.NewTokens(node),
		prefix: c.entryPrefix(name),
		recent: c.recent.NewLog(),
		adding: make(chan struct{}, 1),
		bulk:   c.redis.NewBulkLimiter(),
	}
	n.turns, n.longRead = make(transport.Semaphore, turnsPerNamespace), make(transport.Semaphore, 1)
	if c.sweeper.groups.has(transientCaches, name) {
		n.recent = c.recent.NewTransientLog()
	}
	n.publisher = c.broadcaster.NewPublisher(name, node, n.bulk)
	n.reader = &transport.BatchReader{Client: c.redis, Bulk: n.bulk, Qualify: n.keys}
	return n
}

// TransientNamespace is like Namespace, for one that each process opens only while it is used. It
// avoids carrying the pulse, and is swept after a failover even if it is closed then (see Options.Transient).
func (c *Client) TransientNamespace(name string, node entry.NodeID) *Namespace {
	all := func(string) bool { return true }
	c.sweeper.groups.transient.CompareAndSwap(nil, &all)
	n := c.Namespace(name, node)
	n.publisher.Transient = true
	return n
}

func (c *Client) entryPrefix(namespace string) string {
	return c.opts.KeyPrefix + "{}" + namespace + ":"
}

// Name returns the namespace's name.
func (n *Namespace) Name() string { return n.name }

// Watch closes changed when another's lease of the key has ended, if Redis tells (see Watcher). The
// caller must stop it.
func (n *Namespace) Watch(key string) (changed <-chan struct{}, stop func()) {
	conn := n.client.redis.Conn()
	if conn == nil || sessionOf(conn).watcher == nil {
		return nil, func() {}
	}
	return sessionOf(conn).watcher.Watch(n.prefix + key)
}

// Fill is what a load or a writer brought.
type Fill struct {
	State   entry.State   // Value or Negative
	TTL     time.Duration // or policy.Forever; for a fill also policy.Off, which stores an expired entry
	Version uint64
	// Versions count: one that is too old is refused, and none is the least there may be.
	Versions bool
	Body     entry.Body
	// CompressFrom is how many bytes a value has that is stored compressed, if that makes
	// it smaller; 0: none is.
	CompressFrom int64
	// Grace is how long a value stays in Redis after its TTL.
	Grace time.Duration
	// Renews marks a routine load. If it replaces an entry that was not invalidated, the values
	// that depend on that entry keep their grace period (I26). Puts ignore it.
	Renews bool
	// KeepsID makes a renewal keep the whole write ID, so that dependent values do not notice it (I47).
	KeepsID bool
	// Unretained, if positive, is when Redis removes a fill that RetainWitnesses has not extended.
	// TTL must then be finite. Puts must not set it.
	Unretained time.Duration
	// Dated makes a fill record its own time instead of its load's start, so that readers can tell its
	// exact lifetime. Puts ignore it, because they always record their time.
	Dated bool
	// ExpiredFor, if positive, makes a put store a value that expired that long ago. TTL must then be 0.
	ExpiredFor time.Duration
}

// Keep returns how long the entry stays in Redis.
func (f Fill) Keep() time.Duration {
	if f.TTL == policy.Off {
		return f.TTL
	}
	if f.Unretained > 0 {
		return min(f.TTL, f.Unretained)
	}
	return f.TTL + min(f.Grace, policy.Forever-f.TTL)
}

// Filled is what became of a fill.
type Filled struct {
	Stored   bool
	Outdated bool   // not stored: its version is too old
	Version  uint64 // of what was stored
	// RenewalID is the write ID of a renewal. It is zero if the token became the write ID.
	RenewalID entry.Token
}

// Fill stores f if the key still holds exactly the token, which becomes its write ID unless
// the fill is a renewal.
func (n *Namespace) Fill(ctx context.Context, key string, token entry.Token, f Fill) (Filled, error) {
	e, err := n.encode(f, token, false)
	if err != nil {
		return Filled{}, err
	}
	reply, err := n.coalesced(ctx, n.fillCall(key, token, f, e))
	e.recycle(err)
	return filled(reply, err)
}

func (n *Namespace) fillCall(key string, token entry.Token, f Fill, e written) script.Call {
	renews := flag(f.Renews)
	if f.Renews && f.KeepsID {
		renews = "2"
	}
	return script.Fill.Call(n.keys(key), string(token[:]), renews, ttl(f.TTL), e.draft, flag(f.Versions), ttl(f.Keep()), flag(f.Dated)).WithDraft(e.draft)
}

func filled(r script.Reply, err error) (Filled, error) {
	if err != nil || r.Tag != script.TagStored {
		return Filled{Outdated: r.Tag == script.TagOutdated}, err
	}
	stored := Filled{Stored: true, Version: r.Uint(0)}
	copy(stored.RenewalID[:], r.Text(1))
	return stored, r.Err()
}

// Release gives a token back unused.
func (n *Namespace) Release(ctx context.Context, key string, token entry.Token) error {
	return n.release(ctx, key, token, script.NoPause)
}

// Postpone gives a refresh token back unused, but lets nobody take one before the
// pause is over; leaseTTL is what the token was asked for with.
func (n *Namespace) Postpone(ctx context.Context, key string, token entry.Token, leaseTTL, pause time.Duration) error {
	return n.release(ctx, key, token, milliseconds(max(leaseTTL-pause, 0)))
}

func (n *Namespace) release(ctx context.Context, key string, token entry.Token, age string) error {
	_, err := n.one(ctx, n.releaseCall(key, token, age))
	return err
}

func (n *Namespace) releaseCall(key string, token entry.Token, age string) script.Call {
	return script.Release.Call(n.keys(key), string(token[:]), age)
}

// Reclaim turns unreadable content into a lease, if it is still what was read. A
// version that it bears is remembered for a tombstoneTTL; 0: not at all.
func (n *Namespace) Reclaim(ctx context.Context, key, content string, leaseTTL, tombstoneTTL time.Duration) (token entry.Token, ok bool, err error) {
	token = n.tokens.Next()
	r, err := n.one(ctx, n.reclaimCall(key, content, token, leaseTTL, tombstoneTTL))
	return token, r.Tag == script.TagLease, err
}

func (n *Namespace) reclaimCall(key, content string, token entry.Token, leaseTTL, tombstoneTTL time.Duration) script.Call {
	sum := sha1.Sum([]byte(content))
	return script.Reclaim.Call(n.keys(key), hex.EncodeToString(sum[:]), string(token[:]), milliseconds(leaseTTL), milliseconds(tombstoneTTL))
}

// Put overwrites whatever is there, except a store's value, and tells every instance.
func (n *Namespace) Put(ctx context.Context, key string, f Fill) error {
	return n.PutAll(ctx, []KeyFill{{Key: key, Fill: f}})[0]
}

// Remains are what an invalidated value leaves behind; 0: nothing.
type Remains struct {
	StaleTTL     time.Duration // how long it may be shown on
	TombstoneTTL time.Duration // how long its version counts
	// StoreValues leaves the values and tombstones of a store as they are. Every cache sets it.
	StoreValues bool
	// OfStore marks a tombstone as a store's. Every store sets it.
	OfStore bool
}

func (r Remains) writer() string {
	if r.StoreValues || r.OfStore {
		return writer(r.OfStore)
	}
	return "any"
}

// Invalidate removes keys and tells every instance. It answers one error per key, nil
// where it was done.
func (n *Namespace) Invalidate(ctx context.Context, keys []string, r Remains) []error {
	return n.invalidateWith(ctx, keys, script.Invalidate, milliseconds(r.StaleTTL), milliseconds(r.TombstoneTTL), r.writer())
}

// invalidateWith runs a script that takes any number of keys, with as few calls as Redis allows.
func (n *Namespace) invalidateWith(ctx context.Context, keys []string, s *script.Script, args ...string) []error {
	conn := n.client.redis.Conn()
	if conn == nil || !conn.AcceptsManyKeys() || len(keys) == 1 {
		return n.invalidate(ctx, keys, 1, s, args) // keys of one script must share a slot, and whole keys are hashed
	}
	errs := n.invalidate(ctx, keys, frame.MaxKeys, s, args)
	// A sharded database behind one endpoint looks like a single server but rejects scripts that
	// span shards, with CROSSSLOT or in a proxy's own words. Invalidating twice is harmless.
	var rejected []int
	var again []string
	for i, err := range errs {
		if classify(err).Kind == transport.Other {
			rejected, again = append(rejected, i), append(again, keys[i])
		}
	}
	if len(rejected) == 0 {
		return errs
	}
	for i, err := range n.invalidate(ctx, again, 1, s, args) {
		if err == nil {
			conn.UseSingleKeys(errs[rejected[i]])
		}
		errs[rejected[i]] = err
	}
	return errs
}

// invalidate sends scripts of up to size keys each in one round trip.
func (n *Namespace) invalidate(ctx context.Context, keys []string, size int, s *script.Script, args []string) []error {
	errs := make([]error, 0, len(keys))
	var writes []broadcast.Write
	for chunk := range slices.Chunk(keys, size) {
		writes = append(writes, n.newWrite(s, chunk, args...))
	}
	sent := time.Now()
	_, failures := n.publisher.Write(ctx, writes...)
	for i, err := range failures {
		for _, key := range writes[i].FrameKeys {
			n.remember(sent, err, failover.Write{Kind: invalidation.KindKey, Key: key})
			errs = append(errs, err)
		}
	}
	return errs
}

// keys are the names in Redis, in one piece of memory.
func (n *Namespace) keys(keys ...string) []string {
	var all strings.Builder
	all.Grow(len(keys)*len(n.prefix) + transport.Length(keys))
	full := make([]string, len(keys))
	for i, key := range keys {
		from := all.Len()
		all.WriteString(n.prefix)
		all.WriteString(key)
		full[i] = all.String()[from:]
	}
	return full
}

func flag(set bool) string {
	if set {
		return "1"
	}
	return "0"
}

// writer returns the argument by which a script knows whether it may change a store's values (I43).
func writer(isStore bool) string {
	if isStore {
		return "store"
	}
	return "cache"
}

func milliseconds(d time.Duration) string {
	return strconv.FormatInt(d.Milliseconds(), 10)
}

func ttl(d time.Duration) string {
	if d == policy.Forever {
		return "-1"
	}
	if d == policy.Off {
		return "0"
	}
	return milliseconds(max(d, time.Millisecond))
}
