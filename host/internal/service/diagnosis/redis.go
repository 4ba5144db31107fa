package diagnosis

import (
	"fmt"

	"github.com/cocache/cocache/host/internal/nsname"
)

const (
	// fullShare is the part of maxmemory from which Redis counts as full, as on the page and in the alerts.
	fullShare = 0.9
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
		Summary:  "Redis is almost full, and refuses writes when it is.",
		Evidence: []string{r.state()},
		Advice:   "Raise Redis's maxmemory, or lower storage.max-bytes of the largest namespaces.",
		rank:     rankCauseOfFailures,
	}
	others := r.Largest
	if found {
		f.Code = "tenant-fills-redis"
		f.Summary = "One tenant fills Redis. " + r.describe(filler)
		f.Advice = fmt.Sprintf("Raise Redis's maxmemory, or lower storage.max-bytes in the plan of %s. A lower quota removes no data: "+
			"invalidate-all empties a cache, and a store's keys must be deleted.", filler.Name)
		others = others[1:]
	}
	for _, o := range others[:min(len(others), maxNamed)] {
		if float64(o.Bytes) >= minOwnerShare*r.used() {
			f.Evidence = append(f.Evidence, r.describe(o))
		}
	}
	return f
}

// outage is nil if Redis has answered the request for the instances' reports.
func (s *Service) outage() *Finding {
	if !s.LocalOnly {
		return nil
	}
	return &Finding{
		Code:     "redis-unreachable",
		Summary:  "Redis does not answer.",
		Evidence: []string{"The other figures are therefore those of one instance."},
		Advice:   "Caches serve from memory and from their loaders meanwhile. The operator can see the error with the command status.",
	}
}
