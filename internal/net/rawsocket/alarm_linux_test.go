//go:build (amd64 || arm64) && !race

package rawsocket

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyDenseCallsAreRaw(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a alarm
		for _, step := range []struct {
			gap   time.Duration
			isRaw bool
		}{
			{3 * time.Millisecond, false},
			{time.Millisecond, false},
			{100 * time.Microsecond, true},
			{time.Millisecond, true},
			{3 * time.Millisecond, false},
		} {
			for i := range 200 {
				if isRaw := a.admit(); i >= 100 && isRaw != step.isRaw {
					t.Fatalf("with a call every %v: raw is %v", step.gap, isRaw)
				}
				time.Sleep(step.gap)
			}
		}
	})
}
