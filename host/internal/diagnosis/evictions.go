package diagnosis

// This file has the findings on entries that were gone before the end of their TTL. They rest on the misses of
// such entries, so a cache that evicts only what nobody reads has none.

import "github.com/cocache/cocache/internal/units"

const storageQuota = "storage.max-bytes"

// describeEvictions fills in f. what completes "N% of reads".
func (e *examination) describeEvictions(f *Finding) (what string) {
	f.Code = "evictions"
	f.suspects = 0
	evicted, redis := e.evictedLately(), e.service.Redis
	quota := e.definition().Storage.MaxBytes
	switch last := e.Circumstances.LastEviction; {
	case last == nil:
	case last.QuotaBytes == 0:
		f.Evidence = []string{"The caches of the tenants that hold the most then make room.", evicted, redis.state(), e.growth()}
		f.Advice = e.storeLess() + "The operator can raise Redis's maxmemory."
		return "miss keys that the cache has evicted, because Redis has neared its maxmemory"
	case quota == 0 || quota > last.QuotaBytes:
		f.Evidence = []string{"It has not evicted since that limit was raised or removed. Each of those keys misses only once more."}
		return "miss keys that the cache has evicted at its earlier " + storageQuota + " of " + units.SizeText(last.QuotaBytes)
	default:
		f.Code = "quota-too-small"
		f.suspects = ofSettings
		f.Evidence = []string{evicted, e.growth()}
		f.Advice = e.storeLess() + e.raise(storageQuota)
		return "miss keys that the cache has evicted, because " + e.setting(storageQuota) + " is too small for its traffic"
	}
	f.Evidence = []string{"Keys are evicted when Redis is nearly full, and lost in a restart or a flush.", redis.state(), e.growth()}
	if redis.IsFull() {
		f.Advice = "Raise Redis's maxmemory, or store less."
		redis.describeOtherData(f)
	} else if redis.mayHaveMadeRoom() {
		f.Advice = "If the log says that caches have evicted near Redis's maxmemory, raise that."
	} else if redis != nil {
		f.Evidence[0] = "Redis is neither full nor evicting keys now. It also loses them in a restart or a flush, and when a client deletes them."
	}
	return "miss keys that Redis has evicted or lost before the end of their TTL"
}

// evictedLately returns "" unless the cache has evicted in the last minute.
func (e *examination) evictedLately() string {
	if e.Traffic.EvictedBytes == 0 {
		return ""
	}
	var limit string
	if last := e.Circumstances.LastEviction; last != nil && last.QuotaBytes == 0 {
		limit = " to keep Redis below its maxmemory"
	}
	return "The cache has evicted " + size(int64(e.Traffic.EvictedBytes)) + " in the last minute" + limit + "."
}

// storeLess is what a tenant can do whatever its plan allows. Another sentence must follow.
func (e *examination) storeLess() string {
	if e.Engine == "http" {
		return "Store less: have the origin send Cache-Control: no-store with large files that are seldom read, " +
			"and avoid copies of one response with the route's query.ignore. "
	}
	return "Store less: have the loader return only the fields that clients need, and mark large values that are seldom read as no-store. "
}
