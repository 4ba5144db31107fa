package diagnosis

// This file has the findings on entries that were gone before the end of their TTL. They rest on the misses of
// such entries, so a cache that evicts only what nobody reads has none.

const storageQuota = "storage.max-bytes"

// describeEvictions fills in f. what completes "N% of reads".
func (e *examination) describeEvictions(f *Finding) (what string) {
	f.Code = "evictions"
	f.suspects = 0
	var evicted string
	if bytes := e.Traffic.EvictedBytes; bytes > 0 {
		evicted = "The cache has evicted " + size(int64(bytes)) + " in the last minute."
	}
	redis := e.service.Redis
	switch {
	case e.Circumstances.EvictsForRedis:
		f.Evidence = []string{"The caches of the tenants that hold the most then make room.", evicted, redis.state(), e.growth()}
		f.Advice = e.storeLess() + "The operator can raise Redis's maxmemory."
		return "miss keys that the cache has evicted, because Redis has neared its maxmemory"
	case e.Circumstances.EvictsAtQuota:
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

// storeLess is what a tenant can do whatever its plan allows. Another sentence must follow.
func (e *examination) storeLess() string {
	if e.Engine == "http" {
		return "Store less: have the origin send Cache-Control: no-store with large files that are seldom read, " +
			"and avoid copies of one response with the route's query.ignore. "
	}
	return "Store less: have the loader return only the fields that clients need, and mark large values that are seldom read as no-store. "
}
