package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
)

const (
	// fullShare is the part of maxmemory from which Redis counts as full, as on the page and in the alerts.
	fullShare = 0.9
	// madeRoomShare is a little below the part down to which caches evict near that limit.
	madeRoomShare = 0.75
	// fillerShare is the part of the used memory from which one owner counts as the cause.
	fillerShare = 0.4
	// minOwnerShare is the part from which an owner is mentioned.
	minOwnerShare = 0.02
)

// Redis is the memory of the shared Redis. Its methods accept nil.
type Redis struct {
	UsedBytes, MaxBytes int64 // of the fullest primary
	Primaries           int
	Policy              string
	EvictionsPerSecond  float64
	// Largest has the owners that store the most, the largest first.
	Largest []Owner
}

// Owner is a tenant, or a namespace of the configuration.
type Owner struct {
	Name     string
	IsTenant bool
	Bytes    int64
}

func (o Owner) String() string {
	if o.IsTenant {
		return "tenant " + o.Name
	}
	return "namespace " + o.Name
}

// IsFull reports whether Redis evicts, or is near its limit.
func (r *Redis) IsFull() bool {
	return r != nil && r.MaxBytes > 0 && (float64(r.UsedBytes) >= fullShare*float64(r.MaxBytes) || r.EvictionsPerSecond > 0)
}

// mayHaveMadeRoom reports whether Redis is as full as caches leave it when they evict near its limit.
func (r *Redis) mayHaveMadeRoom() bool {
	return r != nil && r.MaxBytes > 0 && r.Policy == "noeviction" && float64(r.UsedBytes) >= madeRoomShare*float64(r.MaxBytes)
}

// used estimates the used memory of all primaries.
func (r *Redis) used() float64 { return float64(r.UsedBytes) * float64(max(r.Primaries, 1)) }

// filler returns the tenant that takes much of a full Redis. A namespace of the configuration may do so.
func (r *Redis) filler() (_ Owner, found bool) {
	if !r.IsFull() || len(r.Largest) == 0 {
		return Owner{}, false
	}
	largest := r.Largest[0]
	return largest, largest.IsTenant && float64(largest.Bytes) >= fillerShare*r.used()
}

func (r *Redis) isFilledBy(namespace string) bool {
	filler, found := r.filler()
	return found && nsname.Parse(namespace).Tenant == filler.Name
}

func (r *Redis) describe(o Owner) string {
	return fmt.Sprintf("The %s stores %s, which is %s of the used memory.", o, size(o.Bytes), percent(min(float64(o.Bytes)/r.used(), 1)))
}

// state returns "" if it is unknown.
func (r *Redis) state() string {
	if r == nil || r.MaxBytes == 0 {
		return ""
	}
	state := fmt.Sprintf("Redis uses %s of %s", size(r.UsedBytes), size(r.MaxBytes))
	if r.EvictionsPerSecond > 0 {
		state += fmt.Sprintf(", and evicts %s keys a second", short(r.EvictionsPerSecond))
	}
	return state + "."
}

// finding is nil for a Redis that makes room by evicting, as a cache should, unless one tenant fills it.
func (r *Redis) finding() *Finding {
	filler, found := r.filler()
	if !found && (!r.IsFull() || r.Policy != "noeviction") {
		return nil
	}
	f := &Finding{
		Code:     "redis-full",
		Summary:  "Redis is " + percent(float64(r.UsedBytes)/float64(r.MaxBytes)) + " full, and refuses writes at its limit.",
		Evidence: []string{r.state()},
		Advice:   "Raise Redis's maxmemory, or lower storage.max-bytes of the largest namespaces.",
		Severity: severityWarning,
	}
	r.describeOtherData(f)
	others := r.Largest
	if found {
		f.Code = "tenant-fills-redis"
		f.Summary = "One tenant fills Redis. " + r.describe(filler)
		f.Advice = fmt.Sprintf("Raise Redis's maxmemory, or lower storage.max-bytes in the plan of %s. A cache then evicts, "+
			"but a store's keys must be deleted.", filler.Name)
		others = others[1:]
	}
	for _, o := range others[:min(len(others), maxNamed)] {
		if float64(o.Bytes) >= minOwnerShare*r.used() {
			f.Evidence = append(f.Evidence, r.describe(o))
		}
	}
	return f
}

// describeOtherData corrects a finding on a full Redis, unless the namespaces are known to fill it.
func (r *Redis) describeOtherData(f *Finding) {
	var stored int64
	for _, o := range r.Largest {
		stored += o.Bytes
	}
	if float64(stored) < fillerShare*r.used() {
		f.Advice = "Raise Redis's maxmemory, or find what fills it with redis-cli --memkeys."
		if r.Largest == nil {
			f.Evidence = append(f.Evidence, "The data may be another application's. cocache measures its own only with tenants or a storage quota.")
		} else {
			f.Summary += " The last scan found only " + size(stored) + " in cocache's namespaces, so the rest may be another application's."
		}
	}
}

// reason returns why the answering instance is not ready, if the client sees instances. Otherwise it returns "".
func (s *Service) reason() string {
	for _, in := range s.Instances {
		if in.Self && in.Reason != "" {
			return " The instance reports: " + in.Reason
		}
	}
	return ""
}

// outage is nil if Redis has answered the request for the instances' reports.
func (s *Service) outage() *Finding {
	if !s.LocalOnly {
		return nil
	}
	return &Finding{
		Code:     "redis-unreachable",
		Summary:  "Redis does not answer, or refuses commands." + s.reason(),
		Evidence: []string{"The other figures are therefore those of one instance."},
		Advice:   "Caches serve from memory and from their loaders meanwhile. The operator can see the error with the command status.",
		Severity: severityError,
	}
}

// slowRedisSeconds is a slow round trip, even if it has never been faster.
const slowRedisSeconds = 0.1

// slowness is nil unless Redis is slow, or slower than it was for one of the namespaces.
func (s *Service) slowness(namespaces ...*Namespace) *Finding {
	f := &Finding{
		Code:     "redis-slow",
		Summary:  "Redis is slow: a round trip takes " + duration(float64(s.RedisSeconds)) + ".",
		Evidence: []string{"Every write, and every read that memory does not answer, waits for at least one."},
		Advice:   "The operator can check the network to Redis, its load and its SLOWLOG.",
		Severity: severityWarning,
	}
	if fastest := float64(s.FastestRedisSeconds); fastest*redisTime.factor < float64(s.RedisSeconds) && fastest < redisTime.margin {
		f.Summary = fmt.Sprintf("The instance %s is slow to reach Redis: a round trip takes %s, but %s for another instance.",
			s.SlowestToRedis, duration(float64(s.RedisSeconds)), duration(fastest))
		f.Advice = "The operator can check that instance's CPU, and its network to Redis."
	}
	for _, ns := range namespaces {
		if t := ns.trend(redisTime); t.isWorse {
			f.Evidence = append(f.Evidence, t.evidence())
			return f
		}
	}
	if s.RedisSeconds >= slowRedisSeconds {
		return f
	}
	if i := slices.IndexFunc(namespaces, (*Namespace).meetsStalls); i >= 0 {
		ns := namespaces[i]
		f.Summary = fmt.Sprintf("Redis is slow at times: the slowest tenth of the reads of %s that it answers take roughly %s.",
			ns.Name, duration(ns.Traffic.RedisLatency.P90))
		f.Advice = "The operator can check its SLOWLOG, its other clients and the network to it."
		return f
	}
	return nil
}

// meetsStalls finds the delays that the few round trips of the instances' reports can miss. A hit in Redis
// is also slow if it has waited for another instance's load.
func (ns *Namespace) meetsStalls() bool {
	hits := ns.Traffic.RedisLatency
	if hits == nil || hits.P90 < slowRedisSeconds || ns.Traffic.RedisHits < minReads || !ns.trend(readTime).isWorse {
		return false
	}
	slowestTenth := hits.P90 * float64(ns.Traffic.RedisHits) / 10
	return float64(ns.Present.Measures[fleetstats.WaitSeconds]) < slowestTenth/2
}

// findRedisTrouble reports what the namespace suffers from Redis, under the finding of the service if there is one.
func (e *examination) findRedisTrouble() {
	t := &e.Traffic
	requests := max(e.requests+float64(t.Writes), 1)
	failed := e.take(is(cause.RedisError))
	bypassed := e.take(is(cause.FillFailed, cause.Bypass.With("redis-down"), cause.Bypass.With("pending-invalidation")))
	var effects []Finding
	effect := func(applies bool, code, summary string) {
		if applies {
			effects = append(effects, Finding{Code: code, Summary: summary, Advice: "The operator can see the state of Redis with the command status."})
		}
	}
	effect(isNotable(failed.N, e.requests), "reads-fail", percent(e.share(failed))+" of reads fail, because Redis fails or has corrupt values.")
	effect(t.PendingInvalidations > 0, "invalidations-pending",
		"Redis has not yet accepted "+plural(t.PendingInvalidations, "invalidation")+", so other instances may serve old values.")
	effect(isNotable(t.FailedWrites, t.Writes), "writes-fail",
		percent(ratio(t.FailedWrites, t.Writes))+" of writes and invalidations fail, because Redis does not accept them.")
	weight, share := weightOfErrors, max((failed.N+float64(t.FailedWrites))/requests, weightOfDelays)
	if effects == nil {
		weight, share = weightOfDelays, 1-float64(t.MemoryHits)/requests
	}
	effect(isNotable(bypassed.N, e.requests), "redis-bypassed",
		percent(e.share(bypassed))+" of reads call the loader and cannot store its result, because Redis fails or refuses writes.")

	full := e.service.Redis.finding()
	evicts := slices.ContainsFunc(e.causes, func(c cause.Count) bool { return c.Cause == cause.Evicted && e.share(c) >= minFaultCost })
	if effects == nil && !evicts && !e.service.Redis.isFilledBy(e.Name) {
		full = nil
	}
	if root := cmp.Or(e.service.outage(), full, e.service.slowness(e.Namespace)); root != nil {
		root.ofService = true
		root.Evidence = append(root.Evidence, e.growth())
		effects = slices.Insert(effects, 0, *root)
	}
	if effects == nil {
		return
	}
	f := effects[0]
	if !f.ofService {
		f.Summary += e.service.reason()
	}
	for _, other := range effects[1:] {
		f.Evidence = append(f.Evidence, other.Summary)
	}
	e.add(f, weight, share)
}
