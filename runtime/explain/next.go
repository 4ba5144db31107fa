package explain

import (
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// Next is where a read would be answered now, and why.
type Next struct{ Where, Why string }

// Where reads go, in the order in which they look.
var (
	toL2        = Next{"l2", "the key is in this instance's local cache"}
	toFlight    = Next{"flight", "a read of this key is in progress on this instance; new reads share its result"}
	toL1        = Next{"l1", "the key is in Redis"}
	toStale     = Next{"stale", "another instance is loading the key; the stale value is served until it finishes"}
	toWait      = Next{"wait", "another instance is loading the key; a read waits for up to lease-wait"}
	toLoader    = Next{"loader", "the key is not cached; a read takes the lease and calls the loader"}
	toReclaim   = Next{"loader", "the entry in Redis is corrupt; the next load replaces it"}
	pastPending = Next{"loader", "an invalidation has not reached Redis yet; a read calls the loader and caches the result on this instance only"}
	pastRedis   = Next{"loader", "Redis cannot be read; a read calls the loader and caches the result on this instance only"}
	pastNewer   = Next{"loader", "the entry in Redis has a format that requires a newer cocache version; a read calls the loader and caches the result on this instance only"}
	pastForeign = Next{"loader", "the Redis key has an unexpected data type; a read calls the loader and caches the result on this instance only"}
	pastHolder  = Next{"loader", "another instance is loading the key and lease-wait is off; a read calls the loader and caches the result on this instance only"}
	toNobody    = Next{"none", "the key is not cached and the namespace has no loader"}
	toAbsence   = Next{"none", "the key does not exist in the store"}
	toAbsent    = Next{"none", "the key's state cannot be read, and unknown-read reports that as not found"}
	toError     = Next{"error", "Redis is unavailable or an invalidation is pending, and there is no fallback"}
	toDamage    = Next{"error", "the entry in Redis is corrupt and cannot be reloaded"}
)

// next goes the way of a read without taking it.
func (s Seen) next() Next {
	unread := s.Unread != nil || (s.L1.Kind == l1.Hit || s.L1.Kind == l1.Expired) && s.Validity.Has(Unchecked)
	switch {
	case s.Copy != nil:
		return toL2
	case s.Flight != nil:
		return toFlight
	case s.Pending && s.Loads:
		return pastPending
	case unread && s.Loads && s.Policy.ReadFailure != policy.Error:
		return pastRedis
	case s.Pending, unread:
		return s.unknown()
	case s.L1.Kind == l1.Hit:
		return toL1
	case s.Policy.Type.Sole():
		return s.only()
	case !s.Loads:
		return toNobody
	}
	return s.load()
}

func (s Seen) unknown() Next {
	if s.Policy.UnknownRead == policy.AbsentUnknown {
		return toAbsent
	}
	return toError
}

// only is where Redis has the only copy there is.
func (s Seen) only() Next {
	switch s.L1.Kind {
	case l1.Unreadable, l1.ForeignType:
		return toDamage
	case l1.Newer:
		return s.unknown()
	}
	return toAbsence
}

func (s Seen) load() Next {
	isGone := s.L1.Kind == l1.Miss || s.L1.Kind == l1.Obsolete && s.Validity.Obsolete == ByWitness
	if isGone && s.Validity.Has(TagExpired) && !s.Validity.Has(Changed) {
		return pastExpiredTag
	}
	switch s.L1.Kind {
	case l1.Held:
		if s.Shows && s.L1.Entry.StaleUntil > s.L1.Now {
			return toStale
		}
		if s.Policy.LeaseWait == policy.Off {
			return pastHolder
		}
		return toWait
	case l1.Expired:
		return s.expired()
	case l1.Obsolete:
		return pastObsolete[s.Validity.Obsolete]
	case l1.Unreadable:
		return toReclaim
	case l1.Newer:
		return pastNewer
	case l1.ForeignType:
		return pastForeign
	}
	return toLoader
}
