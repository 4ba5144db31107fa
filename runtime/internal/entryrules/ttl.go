package entryrules

import (
	"math/rand/v2"
	"time"

	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// loadedTTL returns the loader's TTL or else the namespace's, with jitter for a value, and at
// most max-ttl. A loader's TTL is an upper bound, so jitter only shortens it. policy.Off means
// that nothing is stored.
func (r *Rules) loadedTTL(res loader.Result) (time.Duration, error) {
	ttl := res.TTL
	switch {
	case ttl < 0 || ttl > 0 && ttl < time.Millisecond:
		return 0, loader.Failf("ttl %s is under 1ms", ttl)
	case res.Status == loader.Absent:
		if ttl == 0 {
			ttl = r.Policy.AbsentTTL
		}
		return min(ttl, r.Policy.MaxTTL), nil
	case ttl == 0:
		return min(jitter(r.Policy.TTL, r.Policy.TTLJitter, 2*rand.Float64()-1), r.Policy.MaxTTL), nil
	}
	return min(jitter(ttl, r.Policy.TTLJitter, -rand.Float64()), r.Policy.MaxTTL), nil
}

// jitter moves ttl by percent times factor, which is between -1 and 1.
func jitter(ttl time.Duration, percent int, factor float64) time.Duration {
	if percent <= 0 || ttl == policy.Forever {
		return ttl
	}
	spread := float64(ttl) * float64(percent) / 100 * factor
	if moved := float64(ttl) + spread; moved < float64(policy.Forever) {
		return max(time.Duration(moved), time.Millisecond)
	}
	return ttl
}

// FitsRefreshWindow reports whether a value's whole lifetime is within the refresh window. Such a value just
// expires, because every hit would reload it. Its entry is dated, so that all readers come to the same result.
func (r *Rules) FitsRefreshWindow(lifetime time.Duration) bool {
	return r.Policy.RefreshWindow != policy.Off && lifetime <= r.Policy.RefreshWindow
}

// StaleTTL returns how long a value may be served after an invalidation. It is 0 for stores,
// where no load will replace the value.
func (r *Rules) StaleTTL() time.Duration {
	if r.Policy.Type.Sole() {
		return 0
	}
	return max(r.Policy.StaleTTL, 0)
}

// Remains returns what an invalidation leaves in L1.
func (r *Rules) Remains() l1.Remains {
	remains := l1.Remains{StaleTTL: r.StaleTTL(), StoreValues: !r.Policy.Type.Sole(), OfStore: r.Policy.Type.Sole()}
	if r.Policy.Type.Versioned() {
		remains.TombstoneTTL = r.Policy.TombstoneTTL
	}
	return remains
}
