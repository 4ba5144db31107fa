package deploy

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"
)

func TestSweepFollowsTheLastFillOfTheOldCode(t *testing.T) {
	f := newFleet(t)
	a, b := f.start(), f.prepare()
	var knewOfIt []bool
	a.SweepWith(func(ctx context.Context, _ string, delay time.Duration) {
		time.Sleep(delay)
		knewOfIt = append(knewOfIt, b.own.Confirm(ctx) && b.own.Behind())
	})
	a.deploy("first", false)
	b.release = b.own.Resolve(t.Context()) // and it never polls
	b.own.Confirm(t.Context())
	a.deploy("second", true)
	if !slices.Equal(knewOfIt, []bool{true}) {
		t.Errorf("whether the other instance knew of the deployment at each sweep: %v", knewOfIt)
	}
}

func TestCopyWithAHigherGenerationSweeps(t *testing.T) {
	follower := newFleet(t).start()
	var sweeps atomic.Int32
	follower.SweepWith(func(context.Context, string, time.Duration) { sweeps.Add(1) })
	var history []Deployment
	for i, generation := range []uint64{0, 7, 7} {
		version := uint64(i + 1)
		history = slices.Concat([]Deployment{{Version: version}}, history)
		c := Copy{Source: Source{Home: "eu", Revision: version, Generation: generation}, History: history}
		if err := follower.UpdateCopy(t.Context(), follower.cfg.Deploy, namespace, func(Copy) (Copy, bool) { return c, true }); err != nil {
			t.Fatal(err)
		}
	}
	follower.Close()
	if n := sweeps.Load(); n != 1 {
		t.Errorf("%d sweeps, want 1", n)
	}
}
