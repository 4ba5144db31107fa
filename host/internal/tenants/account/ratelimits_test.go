package account

import (
	"fmt"
	"testing"
)

func TestRenamedNamespacesLeaveNoBucketsBehind(t *testing.T) {
	t.Parallel()
	a := new(Account)
	for i := range 100 {
		names := []string{fmt.Sprint("a", i), fmt.Sprint("b", i), fmt.Sprint("c", i)}[:i%4]
		a.AssignRateLimits(names)
		for _, name := range names {
			a.RateLimit(name, 1, 1, func() {})
		}
	}
	if got := len(a.rateLimits.byName) + len(a.rateLimits.spare); got != 3 {
		t.Errorf("the account has %d buckets, want 3", got)
	}
}
