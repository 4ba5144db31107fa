package httpmsg

import (
	"strconv"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
)

// TTL is how long L1 holds the answer, in whole seconds rounded down: who
// keeps it longer keeps it too long.
func TTL(ttl time.Duration) string {
	if ttl == policy.Forever {
		return "forever"
	}
	return strconv.FormatInt(int64(ttl/time.Second), 10)
}

// CacheStatus says where an answer came from: a member per tier that was asked, the one
// nearest the source first.
func CacheStatus(found cache.Lookup) string {
	switch found.Source {
	case cache.FromL2:
		return hit("cocache-l2", found.LocalTTL, localDetail(found))
	case cache.FromL1:
		if found.Waited {
			return member("cocache-l1", forwardedByL1(found), "collapsed") + ", " + missedL2(found)
		}
		return hit("cocache-l1", found.TTL, absentDetail(found)) + ", " + missedL2(found)
	case cache.FromLoader:
		return member("cocache-l1", passedL1(found)...) + ", " + missedL2(found)
	case cache.FromStale:
		if found.Grace != cache.NoGrace {
			return expiredStatus(found)
		}
		return member("cocache-l1", "hit", "ttl="+strconv.FormatInt(-int64(found.StaleFor/time.Second), 10), "detail=stale")
	default:
		return member("cocache-l1", "fwd=uri-miss", "detail=unpopulated")
	}
}

// DiskStatus is CacheStatus for a descriptor whose body is on the disk.
func DiskStatus(found cache.Lookup) string {
	switch {
	case found.Source == cache.FromL2:
		return hit("cocache-disk", found.LocalTTL, localDetail(found))
	case found.Source == cache.FromL1 && !found.Waited:
		return hit("cocache-disk", found.TTL, "")
	}
	return "cocache-disk; hit, " + CacheStatus(found)
}

// expiredStatus describes a value that is served after its expiry. Its ttl is rounded away
// from zero, so that it is always negative, and every detail starts with "stale".
func expiredStatus(found cache.Lookup) string {
	detail := found.Grace.String()
	if found.Grace == cache.GraceTimeout {
		detail = "stale-" + detail
	}
	seconds := max((found.StaleFor+time.Second-1)/time.Second, 1)
	return member("cocache-l1", "hit", "ttl=-"+strconv.FormatInt(int64(seconds), 10), "detail="+detail)
}

func member(tier string, params ...string) string {
	text := append(make([]byte, 0, 64), tier...)
	for _, param := range params {
		if param != "" {
			text = append(append(text, "; "...), param...)
		}
	}
	return string(text)
}

// hit is the member of the tier that answered, built with one allocation. Its ttl parameter
// is a number, so a value that never expires has none.
func hit(tier string, ttl time.Duration, detail string) string {
	text := append(append(make([]byte, 0, 64), tier...), "; hit"...)
	if ttl != policy.Forever {
		text = strconv.AppendInt(append(text, "; ttl="...), int64(ttl/time.Second), 10)
	}
	if detail != "" {
		text = append(append(text, "; "...), detail...)
	}
	return string(text)
}

// localDetail: that a negative copy is one matters more than how it was made,
// which Cocache-TTL tells too.
func localDetail(found cache.Lookup) string {
	switch {
	case found.Kind == cache.Unpopulated:
		return "detail=unpopulated"
	case found.Kind == cache.Value && found.Degraded != cache.NotDegraded:
		return "detail=degraded"
	}
	return absentDetail(found)
}

func absentDetail(found cache.Lookup) string {
	if found.Kind == cache.Absent {
		return "detail=absent"
	}
	return ""
}

// passedL1 is L1's part in an answer that was loaded.
func passedL1(found cache.Lookup) []string {
	why := forwardedByL1(found)
	switch found.Degraded {
	case cache.NotDegraded:
		if found.StoredL1 {
			return []string{why, "stored"}
		}
		return []string{why} // the loader asked not to keep it
	case cache.RedisDown:
		return []string{"fwd=bypass", "detail=unavailable"}
	case cache.MaxLagExceeded:
		return []string{"fwd=bypass", "detail=max-lag"}
	default:
		return []string{why, "stored=?0", "detail=degraded"}
	}
}

func missedL2(found cache.Lookup) string {
	collapsed, stored := "", ""
	if found.Joined {
		collapsed = "collapsed"
	}
	if found.LocalTTL > 0 {
		stored = "stored"
	}
	return member("cocache-l2", forwarded(found.PassedL2), collapsed, stored)
}

func forwardedByL1(found cache.Lookup) string {
	if found.ExpiredL1 && !found.PassedL1 {
		return "fwd=stale"
	}
	return forwarded(found.PassedL1)
}

// forwarded is why a tier did not answer: it held nothing, or nothing that the request
// would take.
func forwarded(passed bool) string {
	if passed {
		return "fwd=request"
	}
	return "fwd=uri-miss"
}
