package hostcall

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/internal/sched"
)

// TestLongCallsTakeTurns checks that long calls leave one of two CPUs free, that a call which
// waits for something else gives up its turn, and that the timeout ends the wait for a turn.
func TestLongCallsTakeTurns(t *testing.T) {
	t.Run("own account", func(t *testing.T) { checkTurns(t, true) })
	t.Run("no account", func(t *testing.T) { checkTurns(t, false) })
}

func checkTurns(t *testing.T, hasAccount bool) {
	defer func(before *sched.Account) { sharedAccount = before }(sharedAccount)
	synctest.Test(t, func(t *testing.T) {
		host, account := NewHost(Host{Timeout: time.Minute}), sched.New(2).Account(sched.AccountOptions{})
		begin := func() *Call {
			if !hasAccount {
				sharedAccount = account
				return host.Begin(t.Context())
			}
			task, err := account.Start(t.Context(), nil)
			if err != nil {
				t.Fatal(err)
			}
			c := host.Begin(t.Context())
			c.turn.task = task // SetTask would bind the call to this goroutine
			return c
		}
		// compute uses up a turn. The result reports whether the call got another.
		compute := func(c *Call) (next chan bool) {
			time.Sleep(sched.TurnLength)
			next = make(chan bool, 1)
			go func() {
				defer func() { next <- recover() == nil }()
				defer c.turn.charge()
				c.comeBy()
			}()
			synctest.Wait()
			return next
		}
		continues := func(next chan bool) bool { return len(next) == 1 && <-next }
		first, second := begin(), begin()
		if !continues(compute(first)) {
			t.Fatal("the first call has no second turn")
		}
		next := compute(second)
		if continues(next) {
			t.Fatal("two calls compute at once")
		}
		again := compute(first)
		if !continues(next) || continues(again) {
			t.Fatal("the first call continues before the second had its turn")
		}
		second.sleep(time.Second)
		second.turn.charge()
		if !continues(again) {
			t.Fatal("a sleeping call keeps its turn")
		}
		next = compute(second)
		if time.Sleep(time.Minute); <-next {
			t.Error("a call continues after its timeout")
		}
		first.End()
		second.End()
		third := begin()
		defer third.End()
		if !continues(compute(third)) {
			t.Error("a call has ended and keeps its turn")
		}
		if cpu := account.CPUTime(); cpu <= 0 {
			t.Errorf("the calls were charged %v", cpu)
		}
	})
}
