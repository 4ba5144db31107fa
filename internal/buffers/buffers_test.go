package buffers

import (
	"slices"
	"testing"
	"testing/synctest"
)

func TestTenantLeavesRoomForOthers(t *testing.T) {
	b := New(100)
	fill := func(tenant string) (taken int64) {
		for (Share{b, tenant}).Take(1, Essential) {
			taken++
		}
		return taken
	}
	if first, second, operator := fill("a"), fill("b"), fill(""); first != 50 || second != 25 || operator != 25 {
		t.Errorf("they took %d, %d and %d, want 50, 25 and 25", first, second, operator)
	}
	Share{b, "a"}.Release(50)
	if used, _ := b.Usage(); used != 50 || len(b.byTenant) != 2 {
		t.Errorf("%d bytes are in use, by %v", used, b.byTenant)
	}
}

func TestValueCountsOnce(t *testing.T) {
	b := New(7)
	values := Values{Share: Share{Budget: b}}
	held := []*Value{values.Hold("k", "old", Essential), values.Hold("k", "old", Essential), values.Hold("k", "new", Essential)}
	if values.Hold("other", "abc", Essential) != nil || held[2].Data != "new" {
		t.Errorf("a third value was admitted, or the second has become %q", held[2].Data)
	}
	for _, v := range held {
		v.Release()
	}
	if used, _ := b.Usage(); used != 0 || len(values.byKey) != 0 {
		t.Errorf("%d bytes and %d keys remain", used, len(values.byKey))
	}
}

func TestAQuarterIsReserved(t *testing.T) {
	s := Share{Budget: New(100)}
	if s.Take(76, Ordinary) || !s.Take(75, Ordinary) || s.Take(26, Essential) || !s.Take(25, Essential) {
		t.Error("ordinary responses must get 75 bytes, and essential ones the other 25")
	}
}

func TestLaterAnswerOfAConnectionLeavesTheExcessToTheFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		share, first := Share{Budget: New(10)}, new(Holder)
		var order []string
		ask := func(name string, h *Holder) {
			go func() {
				var room Room
				for _, size := range []int64{20, 30} {
					if err := room.Grow(WithHolder(t.Context(), h), share, size); err != nil {
						t.Error(err)
					}
				}
				order = append(order, name)
				h.Defer(room.Release)
			}()
			synctest.Wait()
		}
		second := first.Next()
		ask("second", second)
		ask("first", first)
		first.End()
		synctest.Wait()
		second.End()
		if used, _ := share.Budget.Usage(); used != 0 || !slices.Equal(order, []string{"first", "second"}) {
			t.Errorf("they got room in the order %q, and %d bytes remain", order, used)
		}
	})
}
