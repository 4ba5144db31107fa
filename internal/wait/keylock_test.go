package wait

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestCallersWaitPerKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var locks KeyLocks
		began := time.Now()
		lockAfter := func(key string, want time.Duration) (unlock func()) {
			unlock, err := locks.Lock(t.Context(), key)
			if waited := time.Since(began); err != nil || waited != want {
				t.Fatalf("locked %s after %s with error %v, want %s", key, waited, err, want)
			}
			return unlock
		}
		time.AfterFunc(time.Minute, lockAfter("held", 0))
		lockAfter("other", 0)()

		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := locks.Lock(impatient, "held"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a caller that stopped waiting got %v", err)
		}
		if keys := locks.Keys(); !slices.Equal(keys, []string{"held"}) {
			t.Errorf("keys = %q, want the one that is locked", keys)
		}
		lockAfter("held", time.Minute)()
		synctest.Wait()
		if keys := locks.Keys(); len(keys) != 0 {
			t.Errorf("the locks of %q remain", keys)
		}
	})
}
