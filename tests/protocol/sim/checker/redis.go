package checker

import (
	"time"

	"github.com/cocache/cocache/runtime/policy"
)

// redis is what the rules say that Redis holds under a key.
type redis struct {
	wrote Moment // when the last write was carried out
	token string // that may fill, "" for none
	ends  Moment // of the lease or refresh that it proves
	value held   // a value or negative entry
	stale held   // a copy of an invalidated value
	floor held   // the least version that may be stored
	id    string // of the write that left the value, or deleted one, until the value's end
}

// held is a version and the end of its life; none is version 0.
type held struct {
	version int
	until   Moment
	absent  bool // a negative entry
}

func (h held) at(now Moment) bool { return h.version != 0 && now < h.until }

// Run is one script that Redis has carried out.
type Run struct {
	Sent, At Moment
	Instance int
	Keys     []string
	// Write is what was asked for. Of a read its version is that of the value returned, or
	// of the stale copy beside a lease; 0 for none.
	Write
	Token   string // that was sent along, or a write's id
	Reply   string // its tag
	Granted bool   // the token now holds a lease or refresh
	Kept    bool   // a release leaves a refresh token to run out
	Absent  bool   // the version is that of a negative entry
	Changed int    // members of a set that came or went
	// Left is the rest of the version's life, or of what remains of one that is dropped;
	// or Forever.
	Left time.Duration
}

// Forever is a life without end.
const Forever Moment = 1 << 62

// until is the end of the version's life.
func (r Run) until() Moment {
	if r.Left == Forever {
		return Forever
	}
	return r.At + r.Left
}

// Ran takes what Redis did.
func (c *Checker) Ran(r Run) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.Reply == "late" {
		return
	}
	for _, name := range r.Keys {
		k := c.keyLocked(name)
		if r.Granted {
			k.grants++
		}
		switch r.Verb {
		case "read":
			c.readLocked(r, name, k)
		case "reclaim":
			if r.Granted { // which only replaces what nobody can read
				k.redis = redis{wrote: k.redis.wrote, token: r.Token, ends: r.At + c.terms.LeaseTTL}
			}
		case "fill":
			c.filledLocked(r, name, k)
		case "release":
			c.releasedLocked(r, name, k)
		case "discard":
			c.discardedLocked(r, name, k)
		default:
			c.wroteLocked(r, name, k)
		}
	}
}

// Gone says that a stranger removed what Redis held under a key, and with it all that
// was to be remembered.
func (c *Checker) Gone(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.keyLocked(name)
	k.redis = redis{wrote: k.redis.wrote}
}

// Garbled says that a stranger replaced it.
func (c *Checker) Garbled(name string) {
	c.Gone(name)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.terms.Type.Sole() {
		c.keyLocked(name).redis.value = held{version: Damaged, until: Forever}
	}
}

func (c *Checker) readLocked(r Run, name string, k *key) {
	if r.Reply != "value" {
		c.nothingLocked(r, name, k)
	}
	switch r.Reply {
	case "value":
		if oldest := k.currentBefore(k.redis.wrote); c.terms.Type == policy.Cache && r.Version < oldest {
			c.violateLocked(r.At, r.Instance, name,
				"redis holds version %d, though a write at %v came after version %d was committed", r.Version, k.redis.wrote, oldest)
		}
		if holds := k.redis.value; r.Version != holds.version || !holds.at(r.At-slack) || r.until() > holds.until+slack {
			c.violateLocked(r.At, r.Instance, name, "redis holds version %d for %v more, where version %d until %v was stored",
				r.Version, r.Left, holds.version, holds.until)
		}
		c.instanceLocked(r.Instance).obtained(name, origin{version: r.Version, began: r.At,
			until: r.At + min(r.Left, c.terms.LocalMaxAge)})
	case "lease":
		if k.redis.token != "" && r.At+slack < k.redis.ends {
			c.violateLocked(r.At, r.Instance, name, "a lease was given though another's lasts until %v", k.redis.ends)
		}
		k.redis.value = held{}
		c.copyLocked(r, name, k)
	case "held":
		if k.redis.token == "" || r.At >= k.redis.ends+slack {
			c.violateLocked(r.At, r.Instance, name, "a lease is held that was destroyed or has ended")
		}
		c.copyLocked(r, name, k)
	}
	if r.Granted {
		k.redis.token, k.redis.ends = r.Token, r.At+c.terms.LeaseTTL
		if k.redis.value.version != 0 { // a refresh ends with what it refreshes
			k.redis.ends = min(k.redis.ends, k.redis.value.until)
		}
	}
}

// nothingLocked: what stands in Redis is never taken for nothing, whether it can be read
// or not.
func (c *Checker) nothingLocked(r Run, name string, k *key) {
	says := Nothing
	if c.terms.Type.Sole() && (r.Reply == "unreadable" || r.Reply == "foreign-type") {
		says = Damaged
	}
	if holds := k.redis.value; holds.at(r.At+slack) && holds.version != says {
		c.violateLocked(r.At, r.Instance, name, "redis says %s, where version %d until %v was stored", r.Reply, holds.version, holds.until)
	}
	c.instanceLocked(r.Instance).obtained(name, origin{version: says, began: r.At,
		until: r.At + min(c.terms.AbsentTTL, c.terms.LocalMaxAge)})
}

// copyLocked judges a stale copy that came with a reply.
func (c *Checker) copyLocked(r Run, name string, k *key) {
	if r.Version == 0 {
		return
	}
	if !k.redis.stale.at(r.At-slack) || k.redis.stale.version != r.Version {
		c.violateLocked(r.At, r.Instance, name, "redis shows version %d as stale, where only version %d until %v may be",
			r.Version, k.redis.stale.version, k.redis.stale.until)
	}
	c.instanceLocked(r.Instance).shown(name, shown{r.Version, r.At})
}

// filledLocked: a fill counts while its token does, and where versions count it brings
// none back that is older than what is known; one as new as the source is never too old.
func (c *Checker) filledLocked(r Run, name string, k *key) {
	counts := k.redis.token == r.Token
	switch {
	case r.Reply != "refused" && !counts:
		c.violateLocked(r.At, r.Instance, name, "version %d was %s under a token that was destroyed", r.Version, r.Reply)
	case r.Reply == "refused" && counts && r.At+slack < k.redis.ends:
		c.violateLocked(r.At, r.Instance, name, "a fill was refused though its token was alive")
	case r.Reply == "stored" && c.terms.Type.Versioned() && r.Version < k.redis.least(r.At+slack):
		c.violateLocked(r.At, r.Instance, name, "a load of version %d was stored, and the key was at %d", r.Version, k.redis.least(r.At+slack))
	case r.Reply == "outdated" && r.Version == len(k.commits):
		c.violateLocked(r.At, r.Instance, name, "a load of version %d was refused as too old, and there is none later", r.Version)
	}
	switch r.Reply {
	case "stored":
		k.redis = redis{wrote: k.redis.wrote, value: held{r.Version, r.until(), r.Absent}, floor: k.redis.floor}
		c.instanceLocked(r.Instance).filled(name, r.Version, r.At+min(r.Left, c.terms.LocalMaxAge))
	case "outdated":
		if k.redis.value.version == 0 { // a refresh keeps its token, to say when the next may try
			k.redis.token = ""
		}
		c.instanceLocked(r.Instance).outdated(name, r.Version, r.Sent, r.At)
	}
}

// discardedLocked: an eviction takes nothing from a store and no running load, and where versions count
// it leaves the one that was known. The run's version and life are those of that floor.
func (c *Checker) discardedLocked(r Run, name string, k *key) {
	if r.Reply != "done" {
		return
	}
	switch least := k.redis.least(r.At + slack); {
	case c.terms.Type.Sole():
		c.violateLocked(r.At, r.Instance, name, "a store's key was evicted")
	case k.redis.token != "" && r.At+slack < k.redis.ends:
		c.violateLocked(r.At, r.Instance, name, "a token was evicted that lasts until %v", k.redis.ends)
	case c.terms.Type.Versioned() && r.Version < least:
		c.violateLocked(r.At, r.Instance, name, "an eviction left version %d, and the key was at %d", r.Version, least)
	}
	k.redis = redis{wrote: k.redis.wrote, floor: held{version: r.Version, until: r.until()}}
}

func (c *Checker) releasedLocked(r Run, name string, k *key) {
	if r.Reply != "released" {
		return
	}
	if k.redis.token != r.Token {
		c.violateLocked(r.At, r.Instance, name, "a token was given back that held nothing")
	}
	if r.Kept && k.redis.value.version != 0 { // a late fill still counts, and none is owed
		k.redis.ends = r.At
		return
	}
	k.redis.token = ""
}

// Unreleased is the keys whose lease or refresh token lives at a moment.
func (c *Checker) Unreleased(at Moment) (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, k := range c.keys {
		if k.redis.token != "" && at < k.redis.ends {
			names = append(names, name)
		}
	}
	return names
}
