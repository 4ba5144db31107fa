package cdc

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
)

func TestSnapshotAcrossWraparound(t *testing.T) {
	const epoch = 1 << 32
	s := snapshot{xmax: epoch + 10, running: []int64{epoch - 2, epoch + 5}}
	for xid, want := range map[uint32]bool{math.MaxUint32: true, math.MaxUint32 - 1: false, 4: true, 5: false, 10: false, 11: false} {
		if got := s.sees([]uint32{xid}); got != want {
			t.Errorf("sees(%d) = %v", xid, got)
		}
	}
	if (snapshot{xmax: epoch - 1}).sees([]uint32{3}) {
		t.Error("a transaction of the next epoch is visible")
	}
}

func TestQueueIsBounded(t *testing.T) {
	q := newQueue(0)
	for i := 0; !q.full(); i++ {
		if i > maxQueueBytes>>20 {
			t.Fatal("the queue does not fill")
		}
		c := changes{}
		c.add("ns", target{name: fmt.Sprint(i, strings.Repeat("k", 1<<20))})
		q.push(&transaction{xids: []uint32{uint32(10 + i)}, changes: c, end: pglogrepl.LSN(100 + i)})
	}
	q.push(&transaction{end: 500})
	if taken := q.take(snapshot{xmax: 100, running: []int64{11}}); taken["ns"].sweep == "" || q.full() || q.position() != 100 {
		t.Errorf("sweep %q, full %v, position %d; want a sweep, free space and the position before the running transaction", taken["ns"].sweep, q.full(), q.position())
	}
	if taken := q.take(snapshot{xmax: 100}); len(taken["ns"].targets) != 1 || q.position() != 500 {
		t.Errorf("%d targets, position %d; want 1 and 500", len(taken["ns"].targets), q.position())
	}
}

func TestCheckpointContinues(t *testing.T) {
	c := checkpoint{History: "a", Position: 100}
	for name, got := range map[string]bool{
		"another timeline": c.continues("b", slot{confirmed: 100, walEnd: 200}),
		"slot is ahead":    c.continues("a", slot{confirmed: 101, walEnd: 200}),
		"restored":         c.continues("a", slot{confirmed: 50, walEnd: 60}),
	} {
		if got {
			t.Errorf("%s: the checkpoint continues", name)
		}
	}
	if !c.continues("a", slot{confirmed: 90, walEnd: 200}) {
		t.Error("a slot that repeats changes has a gap")
	}
}

func TestLagMeter(t *testing.T) {
	var m lagMeter
	at := func(second int) time.Time { return time.Unix(int64(second), 0) }
	for i, step := range []struct {
		got  time.Duration
		want int
	}{
		{m.observe(at(0), 10, 10), 0},
		{m.observe(at(1), 10, 20), 0},
		{m.observe(at(2), 10, 30), 1},
		{m.observe(at(5), 20, 30), 3},
		{m.observe(at(6), 30, 30), 0},
		{m.unreachable(at(7)), 0},
		{m.unreachable(at(9)), 2},
		{m.observe(at(10), 30, 40), 3},
		{m.observe(at(11), 40, 50), 0},
	} {
		if step.got != time.Duration(step.want)*time.Second {
			t.Errorf("step %d: lag %s, want %ds", i, step.got, step.want)
		}
	}
	for i := range 2 * maxSamples {
		if lag := m.observe(at(12+i), 40, pglogrepl.LSN(60+i)); lag != time.Duration(i+1)*time.Second || len(m.unconfirmed) > maxSamples {
			t.Fatalf("after %d samples: lag %s, %d kept", i, lag, len(m.unconfirmed))
		}
	}
}

func TestMatchesConsumer(t *testing.T) {
	for names, want := range map[string]bool{
		"": false, "a, b": false, `FIRST 1 ("a*", cocache)`: false, "*": true, `ANY 2 (a,"*")`: true, `"COCACHE-cdc"`: true,
	} {
		if got := matchesConsumer(names); got != want {
			t.Errorf("matchesConsumer(%q) = %v", names, got)
		}
	}
}
