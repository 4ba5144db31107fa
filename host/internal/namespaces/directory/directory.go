// Package directory is the view of namespaces that the listeners serve: each namespace by name, with the
// operations of its type, and those that debug and repair it.
//
// HTTP and RESP share it, so that a type has the same operations in both. It opens nothing.
package directory

import (
	"context"
	"time"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/store"
)

// Namespace is one of them. It is not changed once a Directory has handed it out.
type Namespace struct {
	Name string
	Offer
	Codec policy.Codec // policy.JSON when empty
	// CacheControl is sent with values; "no-store" when empty.
	CacheControl string
	// Quota is taken from by every protocol; nil: none.
	Quota *auth.Quota
	// Inflight has what requests bring, by every protocol; nil: it is not bounded.
	Inflight *auth.Inflight
	// Figures are this process's of the namespace; nil for a join, which has none.
	Figures func() figures.Figures
	// CountResponse counts a response of a route, and the setting of the limit that caused it, if any. It may be nil.
	CountResponse func(status int, limit string)
	// CountServed counts the bytes of values and bodies that a client gets. It is nil unless the namespace is a tenant's.
	CountServed func(bytes int)
	// BillRead adds a read that the cache does not count to a tenant's usage. It is nil if CountServed is.
	BillRead func()
	// Keyspace updates and lists keys; nil for a join.
	Keyspace *cache.Keyspace
	// Leases grants remote leases; nil unless the namespace is a cache or a versioned cache.
	Leases *cache.Remote
	// RedisCompat allows listing, FLUSHDB and MULTI over the Redis protocol.
	RedisCompat bool
	// Maintenance explains and verifies entries, and limits scans; nil for a join.
	Maintenance *Maintenance
	// HTTP is nil unless the namespace is behind the HTTP cache, because it has the http loader or a fetch handler.
	HTTP HTTPCache
	// Resolve is set while it may be unknown whether the loader is a fetch handler. It returns the namespace in which
	// to read a key, which stays open as long as this one. It opens the loader unless the key is cached, or if mustKnow is set.
	Resolve func(ctx context.Context, key string, mustKnow bool) *Namespace
	// ResolveWrite is set along with Resolve, and returns the namespace that knows how a key is stored.
	ResolveWrite func(ctx context.Context, key string) (*Namespace, error)
}

// HTTPCache is what differs for a namespace whose keys are URLs, and whose entries can have variants.
type HTTPCache interface {
	// NormalKey returns the key under which a URL is stored.
	NormalKey(url string) string
	// WrittenKey is NormalKey for a write, which must use the returned context.
	WrittenKey(ctx context.Context, url string) (context.Context, string)
	// VariantWarning returns a message if the result of a read may be of no use to visitors, or else "".
	VariantWarning(ctx context.Context, key string, found cache.Lookup) string
}

// StoredKey returns the key under which a client's key is stored. It opens no loader.
func (n *Namespace) StoredKey(key string) string {
	if n.HTTP == nil {
		return key
	}
	return n.HTTP.NormalKey(key)
}

// WrittenKey returns the context and the key with which to write or lease a client's key. They differ only for a URL
// that the namespace stores in its normal spelling. An error is that of an invalidation, and the write must fail with it.
func (n *Namespace) WrittenKey(ctx context.Context, key string) (_ context.Context, _ string, err error) {
	resolved := n
	if n.ResolveWrite != nil {
		if resolved, err = n.ResolveWrite(ctx, key); err != nil {
			return ctx, "", err
		}
	}
	if resolved.HTTP != nil {
		ctx, key = resolved.HTTP.WrittenKey(ctx, key)
	}
	return ctx, key, nil
}

// Directory has the namespaces that a loader or a join may read.
type Directory interface {
	Namespace(name string) (*Namespace, bool)
}

// CodecOf is the namespace's codec, the default filled in.
func (n *Namespace) CodecOf() policy.Codec {
	if n.Codec == "" {
		return policy.JSON
	}
	return n.Codec
}

// Reader is what every type but set-store has.
type Reader interface {
	Get(ctx context.Context, key string) (cache.Lookup, error)
	Peek(ctx context.Context, key string) (cache.Lookup, error)
	GetAll(ctx context.Context, keys []string) []cache.Item
	// Read is either of the first two for who does not take every answer.
	Read(ctx context.Context, key string, w cache.Want) (cache.Lookup, error)
}

// LocalReader answers from this process's memory.
type LocalReader interface {
	// AtHand is Get for a hit in memory. It never waits, and reports false for any other read.
	AtHand(ctx context.Context, key string) (cache.Lookup, bool)
}

// Invalidator drops what can be loaded again.
type Invalidator interface {
	InvalidateAll(ctx context.Context, keys []string) []cache.Invalidation
}

// TagInvalidator invalidates entries by their tags.
type TagInvalidator interface {
	InvalidateTags(ctx context.Context, tags []string) []cache.Invalidation
	// ExpireTags leaves the old values for the grace periods in Policy.
	ExpireTags(ctx context.Context, tags []string) []cache.Invalidation
	Policy() policy.Policy
}

// PrefixInvalidator invalidates entries by the start of their keys.
type PrefixInvalidator interface {
	InvalidatePrefixes(ctx context.Context, prefixes []string) []cache.Invalidation
}

// NamespaceInvalidator invalidates all entries, and returns how many there were.
type NamespaceInvalidator interface {
	InvalidateEverything(ctx context.Context) (keys int, err error)
}

// BulkInvalidator is what both types of cache have for invalidating many entries at once.
type BulkInvalidator interface {
	TagInvalidator
	PrefixInvalidator
	NamespaceInvalidator
}

// Sequencer orders the puts of a key by their versions.
type Sequencer interface {
	PutIfNewer(ctx context.Context, key string, value []byte, version uint64, o cache.PutOptions) error
}

// Cache is a namespace of type cache.
type Cache interface {
	Reader
	Invalidator
	Put(ctx context.Context, key string, value []byte, o cache.PutOptions) error
	PutAll(ctx context.Context, puts []cache.Put) []error
}

// VersionedCache is a namespace of type versioned-cache.
type VersionedCache interface {
	Reader
	Invalidator
	Sequencer
	InvalidateIfNewer(ctx context.Context, key string, version uint64) error
	Evict(ctx context.Context, key string) error
}

// Store is a namespace of type store.
type Store interface {
	Reader
	LocalReader
	Put(ctx context.Context, key string, value []byte, o cache.PutOptions) (digest string, err error)
	PutAll(ctx context.Context, puts []cache.Put) []error
	PutIfMatch(ctx context.Context, key string, value []byte, m store.Match, o store.MatchOptions) (digest string, err error)
	Delete(ctx context.Context, key string) (existed bool, err error)
	DeleteIfMatch(ctx context.Context, key string, m store.Match, writeID entry.Token) error
}

// VersionedStore is a namespace of type versioned-store.
type VersionedStore interface {
	Reader
	LocalReader
	Sequencer
	DeleteIfNewer(ctx context.Context, key string, version uint64) (existed bool, err error)
	Purge(ctx context.Context, key string) error
}

// Sets is a namespace of type set-store.
type Sets interface {
	Policy() policy.Policy
	Peek(ctx context.Context, key string) (cache.Lookup, error)
	WithMaxAge(age time.Duration) *store.Sets
	Members(ctx context.Context, key string) ([]string, error)
	Page(ctx context.Context, key, cursor string, limit int) (store.Page, error)
	Scan(ctx context.Context, key string, cursor uint64, count int) (members []string, next uint64, err error)
	Size(ctx context.Context, key string) (int, error)
	Contains(ctx context.Context, key, member string) (bool, error)
	ContainsEach(ctx context.Context, key string, members []string) ([]bool, error)
	Add(ctx context.Context, key string, members []string, ttl time.Duration) (changed int, err error)
	Remove(ctx context.Context, key string, members []string, ttl time.Duration) (changed int, err error)
	Replace(ctx context.Context, key string, members []string, ttl time.Duration) error
	Clear(ctx context.Context, key string) (existed bool, err error)
}

// Join is a namespace of type join.
type Join interface {
	Reader
	Invalidator
}

// Kind is a namespace's type as a number, for tables.
type Kind uint8

const (
	KindCache Kind = iota
	KindVersionedCache
	KindStore
	KindVersionedStore
	KindSets
	KindJoin
	Kinds = iota // how many there are
)

var types = [Kinds]policy.Type{policy.Cache, policy.VersionedCache, policy.Store, policy.VersionedStore, policy.SetStore, "join"}

// Offer is what a namespace's type lets its clients do; one of the functions below
// makes it. What several types have is held once for all of them; what the type does
// not have is nil.
type Offer struct {
	Kind        Kind
	Reader      Reader
	Invalidator Invalidator
	Sequencer   Sequencer
	Local       LocalReader // nil behind the HTTP cache too, which must judge each hit
	Tags        TagInvalidator
	Prefixes    PrefixInvalidator
	Everything  NamespaceInvalidator

	Cache          Cache
	VersionedCache VersionedCache
	Store          Store
	VersionedStore VersionedStore
	Sets           Sets
}

// Type is the namespace's in the word of the configuration.
func (o Offer) Type() policy.Type { return types[o.Kind] }

// OfCache offers a namespace of type cache.
func OfCache(c interface {
	Cache
	LocalReader
	BulkInvalidator
}) Offer {
	return Offer{Kind: KindCache, Reader: c, Local: c, Invalidator: c, Tags: c, Prefixes: c, Everything: c, Cache: c}
}

// OfVersionedCache offers a namespace of type versioned-cache.
func OfVersionedCache(c interface {
	VersionedCache
	LocalReader
	BulkInvalidator
}) Offer {
	return Offer{Kind: KindVersionedCache, Reader: c, Local: c, Invalidator: c, Tags: c, Prefixes: c, Everything: c, Sequencer: c, VersionedCache: c}
}

// OfStore offers a namespace of type store.
func OfStore(s Store) Offer {
	return Offer{Kind: KindStore, Reader: s, Local: s, Store: s}
}

// OfVersionedStore offers a namespace of type versioned-store.
func OfVersionedStore(s VersionedStore) Offer {
	return Offer{Kind: KindVersionedStore, Reader: s, Local: s, Sequencer: s, VersionedStore: s}
}

// OfSets offers a namespace of type set-store.
func OfSets(s Sets) Offer {
	return Offer{Kind: KindSets, Sets: s}
}

// OfJoin offers a namespace of type join.
func OfJoin(j Join) Offer {
	return Offer{Kind: KindJoin, Reader: j, Invalidator: j}
}
