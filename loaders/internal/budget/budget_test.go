package budget

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestReclaimsLeastRecentlyUsedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(35)
		defer b.Close()
		add := func() (*atomic.Int64, *Entry) {
			size := new(atomic.Int64)
			size.Store(10)
			return size, b.Add(size.Load, func() { size.Store(0) })
		}
		busy := b.Add(func() int64 { return 10 }, func() {})
		first, entry := add()
		second, _ := add()
		entry.Touch()
		third, _ := add()
		expect := func(want [3]int64, exceeded bool) {
			t.Helper()
			synctest.Wait()
			if got := [3]int64{first.Load(), second.Load(), third.Load()}; got != want || b.Exceeded() != exceeded {
				t.Errorf("sizes %v, exceeded %v; want %v, %v", got, b.Exceeded(), want, exceeded)
			}
		}
		expect([3]int64{10, 0, 10}, false)
		third.Store(20)
		time.Sleep(time.Second)
		expect([3]int64{0, 0, 20}, false)
		b.SetLimit(5)
		time.Sleep(time.Second)
		expect([3]int64{}, true)
		busy.Remove()
		busy.Update()
		expect([3]int64{}, false)
	})
}
