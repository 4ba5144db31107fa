package keylock

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestCallersWaitPerKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Map
		began := time.Now()
		runsAfter := func(want time.Duration) func() error {
			return func() error {
				if waited := time.Since(began); waited != want {
					t.Errorf("ran after %s, want %s", waited, want)
				}
				return nil
			}
		}
		go func() { _ = m.Do(t.Context(), "held", func() error { time.Sleep(time.Minute); return nil }) }()
		synctest.Wait()

		if err := m.Do(t.Context(), "other", runsAfter(0)); err != nil {
			t.Error(err)
		}
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := m.Do(impatient, "held", runsAfter(-1)); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a caller that stopped waiting got %v", err)
		}
		if err := m.Do(t.Context(), "held", runsAfter(time.Minute)); err != nil {
			t.Error(err)
		}
		synctest.Wait()
		if len(m.locks) != 0 {
			t.Errorf("%d locks remain", len(m.locks))
		}
	})
}
