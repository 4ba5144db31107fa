// Package policies says which types of namespaces there are, and which fields of a policy
// each of them has.
//
// It owns the names and meanings of these fields; what their values are when left out, and
// how they have to go together, is package runtime/policy's.
package policies

import (
	"slices"

	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/runtime/policy"
)

// Types of namespaces. A join keeps nothing, so that no policy knows it.
const (
	Cache          = string(policy.Cache)
	VersionedCache = string(policy.VersionedCache)
	Store          = string(policy.Store)
	VersionedStore = string(policy.VersionedStore)
	SetStore       = string(policy.SetStore)
	Join           = "join"
)

// Types that share fields.
var (
	Types     = []string{Cache, VersionedCache, Store, VersionedStore, SetStore, Join}
	Caches    = []string{Cache, VersionedCache}
	Scalars   = []string{Cache, VersionedCache, Store, VersionedStore}
	keepers   = []string{Cache, VersionedCache, Store, VersionedStore, SetStore}
	versioned = []string{VersionedCache, VersionedStore}
)

// Kept are the fields about what is kept, whoever wrote it.
func Kept(p *policy.Policy) field.Section {
	return slices.Concat(
		field.Of(keepers, field.Section{
			{Name: "ttl", Doc: "life of a value, or forever, as in stores that leave it out", Value: field.Life(&p.TTL)},
			{Name: "max-ttl", Doc: "longest ttl a caller or loader may name", Value: field.Life(&p.MaxTTL)},
			{Name: "absent-ttl", Doc: "how long \"not found\" is cached; off or 0s disables it", Value: field.LifeOrOff(&p.AbsentTTL)},
			{Name: "unknown-read", Doc: "answer of a read that could learn nothing",
				Value: field.OneOf(&p.UnknownRead, string(policy.ErrorUnknown), string(policy.AbsentUnknown))},
			{Name: "local", Doc: "copies in this process", Value: field.Nested(slices.Concat(
				field.Section{
					{Name: "enabled", Doc: "whether to keep any", Value: field.Not(&p.Local.Disabled)},
					{Name: "max-age", Doc: "of a copy that Redis holds too", Value: field.Time(&p.Local.MaxAge)},
					{Name: "max-entries", Doc: "number of copies", Value: field.Count(&p.Local.MaxEntries, 1)},
					{Name: "max-bytes", Doc: "keys and values together", Value: field.Bytes(&p.Local.MaxBytes)},
				},
				field.Of(Caches, field.Field{Name: "degraded-max-age", Doc: "of a copy made while Redis was away", Value: field.Time(&p.Local.DegradedMaxAge)}),
			))},
		}...),
		field.Of(Scalars, field.Field{Name: "codec", Restart: true, Doc: "what a value is, in Redis and on the wire", Value: field.OneOf(&p.Codec,
			string(policy.JSON), string(policy.String), string(policy.Msgpack), string(policy.Raw))}),
		field.Of(Scalars, field.Field{Name: "compress", Doc: "which values are kept compressed in Redis, where that saves an eighth", Value: field.Nested(field.Section{
			{Name: "kind", Doc: "how; switch it on when every instance knows it", Value: field.OneOf(&p.Compress.Kind, string(policy.NoCompression), string(policy.Zstd))},
			{Name: "min-bytes", Doc: "the shortest", Value: field.Bytes(&p.Compress.MinBytes)},
		})}),
		field.Of(versioned, field.Field{Name: "tombstone-ttl", Doc: "how long the version of a value that was dropped is remembered", Value: field.Time(&p.TombstoneTTL)}),
		field.Of([]string{SetStore}, field.Field{Name: "max-set-members", Doc: "most members of a set", Value: field.Count(&p.MaxSetMembers, 1)}),
	)
}

// Loaded are the fields about loads, and about Redis as one of two places to read from.
func Loaded(p *policy.Policy) field.Section {
	return field.Of(Caches, field.Section{
		{Name: "ttl-jitter", Doc: "random variation of ttl; a TTL set by the loader is only shortened", Value: field.Percent(&p.TTLJitter)},
		{Name: "refresh-window", Doc: "last part of a life in which a hit starts a refresh", Value: field.TimeOrOff(&p.RefreshWindow)},
		{Name: "stale-ttl", Doc: "how long a value may be shown on after its invalidation, to readers who would wait", Value: field.TimeOrOff(&p.StaleTTL)},
		{Name: "lease-ttl", Doc: "how long one instance may load before another takes over", Value: field.Time(&p.LeaseTTL)},
		{Name: "lease-wait", Doc: "how long a reader waits for another's load", Value: field.TimeOrOff(&p.LeaseWait)},
		{Name: "lease-poll", Doc: "pause between two looks at another's lease, growing", Value: field.Nested(field.Section{
			{Name: "min", Doc: "the first", Value: field.Time(&p.LeasePoll.Min)},
			{Name: "max", Doc: "the longest", Value: field.Time(&p.LeasePoll.Max)},
		})},
		{Name: "loads", Doc: "calls of the loader", Value: field.Nested(field.Section{
			{Name: "timeout", Doc: "of one whole load", Value: field.Time(&p.Loads.Timeout)},
			{Name: "max-concurrent", Doc: "at the same time; left out with a loader: its max-instances", Value: field.Count(&p.Loads.MaxConcurrent, 1)},
			{Name: "max-queued", Doc: "waiting for their turn", Value: field.CountOr(&p.Loads.MaxQueued, policy.NoQueue)},
			{Name: "queue-wait", Doc: "longest wait for a turn", Value: field.Time(&p.Loads.QueueWait)},
			{Name: "batch-window", Doc: "how long a load waits for others, to be one call of a loader that takes batches",
				Value: field.TimeOrOff(&p.Loads.BatchWindow)},
			{Name: "batch-keys", Doc: "most keys of such a call", Value: field.Count(&p.Loads.BatchKeys, 1)},
		})},
		{Name: "read-failure", Doc: "when Redis fails a read: load without it, or tell the caller",
			Value: field.OneOf(&p.ReadFailure, string(policy.Degrade), string(policy.Error))},
		{Name: "invalidate-failure", Doc: "when Redis fails an invalidation: try again in the background, or tell the caller",
			Value: field.OneOf(&p.InvalidateFailure, string(policy.Retry), string(policy.Error))},
	}...)
}
