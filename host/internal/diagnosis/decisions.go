package diagnosis

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// The admin page's totals come from reports in Redis. Instances may be unable to reach each other's admin listeners.
// Each instance reports its last minute even while no page is open, so a page that is opened during an incident has
// data at once.
//
// The samples of keys are in memory, and Redis only carries their exchange. A marker per key in Redis would be evicted
// together with its entry, and an evicted key would then look new.
//
// Counts under the `_other` label stay there when a namespace gets its own series. Prometheus would treat a decrease as
// a counter reset.
//
// Only the command imports `net/http/pprof`. That import publishes profiles on `http.DefaultServeMux`. In a library
// package, it would expose them in every program that serves that handler.
//
// A tenant's log is a ring buffer in one string. Streams would need new ACL rules, and are bounded by count instead of
// bytes. Pub/sub would keep no history.
//
// The code that decides a read names its cause. Rules that infer causes from totals would claim the same reads, and
// give wrong advice.
//
// What became of a missing entry comes from a sample by the keys' hashes, so all instances follow the same keys, and
// exchange only those loads. Each also remembers its latest 65,536 keys, because a few hot ones can cause most misses.
// With the origins and the log of invalidations, this takes at most 32 MiB per instance. An instance without misses
// sends no command for it.
//
// A predicted hit ratio comes from simulating the change, so only the advice on a query parameter has one.
//
// Tags are not ranked by reads, because a copy in memory does not keep their names.
