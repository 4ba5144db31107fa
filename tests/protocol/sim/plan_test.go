package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// plan is a history before it happens: all that a seed decides but the fates of
// single messages and loads, which dice decide.
type plan struct {
	dice      dice
	calm      bool // nothing fails: what does is the cache's fault
	odds      odds
	processes int
	policies  []policy.Policy // of the namespaces
	external  []bool          // whether they have no loader
	heartbeat time.Duration
	timeout   time.Duration // of a command
	steps     []step
	glances   l1.Glances
	inBatches bool // the loader takes batches
	lazy      bool // namespaces subscribe at their first read
	evicts    bool // caches are full now and then
}

// odds are of a message's bad fates: one in so many, 0 for none.
type odds struct{ slow, late, lost, twice int }

// step is one thing that happens, besides what it causes.
type step struct {
	at        time.Duration
	do        action
	process   int // its slot: after a crash there is another in it
	namespace int
	keys      []string
	lasts     time.Duration // of what goes on for a while
}

func (s step) String() string {
	text := fmt.Sprintf("%s, n%d %s", actionNames[s.do], s.namespace, strings.Join(s.keys, " "))
	if s.lasts > 0 {
		text += fmt.Sprintf(", for %v", s.lasts)
	}
	return text
}

// action is what a step does.
type action uint8

const (
	get action = iota
	getAll
	peek
	getAgain
	getInHaste
	changeAndInvalidate
	changeAndPut
	putAll
	invalidateAll
	clearLocal
	evict
	cutFeed
	cutCommands
	halfOpenFeed
	halfOpenCommands
	deafen
	freezeRedis
	redisAway
	loseData
	forgetScripts
	removeKey
	garbleKey
	badFrame
	crash
	actions
)

var actionNames = [actions]string{"get", "get all", "peek", "get again and again", "get in haste", "change and invalidate", "change and put", "put all", "invalidate all", "clear local", "evict",
	"cut the feed", "cut the commands", "feed half open", "commands half open", "deafen the feed", "freeze redis", "redis away",
	"lose redis's data", "forget the scripts", "another client deletes a key", "another client corrupts a key", "send a bad frame", "crash and restart"}

// usual are the actions of every history, as often as they are named.
var usual = []action{get, get, get, get, get, get, get, get, getAll, getAll, peek, getAgain, getAgain, changeAndInvalidate, changeAndInvalidate, changeAndInvalidate,
	changeAndPut, changeAndPut, putAll, invalidateAll, clearLocal, getInHaste}

// newPlan makes the history of a seed, for namespaces of one type; if that is empty, it is
// the seed's, too.
func newPlan(seed uint64, kind policy.Type) *plan {
	d := dice{seed: seed}
	r := d.roll("plan")
	p := &plan{dice: d, calm: r.IntN(5) == 0, processes: 2 + min(r.IntN(5), r.IntN(5)), heartbeat: 5 * time.Second,
		timeout: pick(r, 200*time.Millisecond, time.Second), inBatches: r.IntN(2) == 0}
	for range 1 + r.IntN(3)*r.IntN(2) {
		policy := newPolicy(r)
		if !p.calm && r.IntN(4) == 0 {
			policy.Loads.MaxConcurrent, policy.Loads.MaxQueued, policy.Loads.QueueWait = 1, 2, 100*time.Millisecond
		}
		p.policies, p.external = append(p.policies, policy), append(p.external, r.IntN(8) == 0)
	}
	p.setType(kind)
	p.lazy = seed%3 == 1
	p.evicts = seed%5 == 1 || seed%5 == 2
	if seed%2 == 1 { // few histories have hits enough for them to pay
		p.glances = l1.GlanceAlways
	}
	if !p.calm {
		p.odds = odds{slow: pick(r, 0, 10, 10), late: pick(r, 0, 100, 10), lost: pick(r, 0, 0, 25, 4), twice: pick(r, 0, 25)}
	}
	length := pick(r, 3*time.Second, 20*time.Second, time.Minute)
	if r.IntN(100) == 0 {
		length = time.Hour
	}
	p.steps = newSteps(r, p, length)
	return p
}

// setType says what the namespaces are, which changes nothing else of the seed's history.
func (p *plan) setType(kind policy.Type) {
	r := p.dice.roll("type")
	drawn := pick(r, policy.Cache, policy.VersionedCache, policy.Store, policy.VersionedStore, policy.SetStore)
	if kind == "" {
		kind = drawn
	}
	for i := range p.policies {
		namespace := &p.policies[i]
		namespace.Type, namespace.TombstoneTTL = kind, pick(r, 40*time.Second, 24*time.Hour)
		if kind.Sole() {
			p.external[i] = true
			if r.IntN(2) == 0 {
				namespace.TTL = policy.Forever
			}
		}
	}
}

// newPolicy makes one whose times are near to each other, so that they race.
func newPolicy(r *rand.Rand) policy.Policy {
	p := policy.Policy{
		TTL:       pick(r, 2*time.Second, 15*time.Second, 10*time.Minute),
		TTLJitter: policy.NoJitter, Codec: policy.String,
		AbsentTTL: pick(r, time.Second, 30*time.Second),
		StaleTTL:  pick(r, policy.Off, policy.Off, time.Second, 10*time.Second),
		LeaseTTL:  pick(r, 500*time.Millisecond, 10*time.Second),
		LeaseWait: pick(r, policy.Off, 300*time.Millisecond, 3*time.Second),
		LeasePoll: policy.Poll{Min: 10 * time.Millisecond, Max: 200 * time.Millisecond},
		Local:     policy.Local{MaxAge: pick(r, time.Second, 12*time.Second, 5*time.Minute), DegradedMaxAge: pick(r, time.Second, 10*time.Second)},
		Loads:     policy.Loads{Timeout: pick(r, 2*time.Second, 10*time.Second), BatchWindow: pick(r, policy.Off, policy.Off, 2*time.Millisecond)},
	}
	if r.IntN(2) == 0 {
		p.RefreshWindow = p.TTL / 2
	}
	return p
}

// newSteps makes bursts of steps on few keys: what never meets never races. Each history
// has a few kinds of faults only, or some would always hide what others do.
func newSteps(r *rand.Rand, p *plan, length time.Duration) []step {
	from := slices.Clone(usual)
	if r.IntN(2) == 0 {
		from = slices.DeleteFunc(from, func(a action) bool { return a == getAll })
	}
	if p.evicts {
		from = append(from, evict, evict, evict)
	}
	for fault := cutFeed; fault < actions && !p.calm; fault++ {
		if r.IntN(5) == 0 {
			from = append(from, fault, fault)
		}
	}
	var steps []step
	for range 4 + r.IntN(8) {
		burst := time.Duration(r.Int64N(int64(length)))
		apart := pick(r, time.Millisecond, 20*time.Millisecond, time.Second)
		namespace := r.IntN(len(p.policies))
		keys := []string{"a", "b", "c"}[:1+r.IntN(3)]
		for range 3 + r.IntN(12) {
			burst += time.Duration(r.Int64N(int64(apart))) + 1
			s := step{at: burst, do: pick(r, from...), process: r.IntN(p.processes), namespace: namespace}
			switch s.do {
			case getAll, putAll, invalidateAll, evict:
				s.keys = keys
			default:
				s.keys = []string{pick(r, keys...)}
			}
			if s.do >= cutFeed || s.do == getAgain {
				s.lasts = duration(r, pick(r, p.timeout/2, 3*p.timeout, 4*p.heartbeat))
			}
			steps = append(steps, s)
		}
	}
	slices.SortStableFunc(steps, func(a, b step) int { return int(a.at - b.at) })
	return steps
}
