package l2

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestRenewalsThatAreDueTogetherAreSpread(t *testing.T) {
	const (
		maxAge   = time.Second
		interval = maxAge / passesPerAge
		batches  = 30
		used     = batches * renewalBatch
	)
	for _, roundTrip := range []time.Duration{0, 4 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			tr := tier(t, Options{MaxEntries: 10 * used})
			checks := make(chan Instant, used)
			tr.SetRenewal(maxAge, func([]string) error {
				checks <- tr.Now()
				time.Sleep(roundTrip)
				return nil
			})
			until := tr.Now().Add(maxAge)
			for i := range 5 * used {
				key := strconv.Itoa(i)
				tr.Store(key, tr.stamps.Note(key), &Copy{Kind: Value, Until: until, L1Until: Never, WriteID: [24]byte{1}})
				if i < used {
					tr.get(key)
				}
			}
			time.Sleep(maxAge)
			if len(checks) != batches {
				t.Fatalf("%d batches, want %d", len(checks), batches)
			}
			previous := <-checks
			for range batches - 1 {
				at := <-checks
				if gap := at.Sub(previous); gap < interval/2/batches || gap > interval/batches {
					t.Fatalf("with round trips of %v, batches are %v apart", roundTrip, gap)
				}
				previous = at
			}
		})
	}
}
