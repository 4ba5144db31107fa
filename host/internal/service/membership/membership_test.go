package membership_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/host/internal/service/membership"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/l1"
)

const (
	// settled exceeds the grace period and the renewals before and after it.
	settled    = 70 * time.Second
	longOutage = 3 * time.Minute
)

type fleet struct {
	*testing.T
	redis       *l1.Client
	isDown      atomic.Bool
	isShardDown atomic.Bool // another than that of the lines
	failovers   atomic.Int64
	suspectAll  bool
	config      string // of the instances that start
	primaries   string // replaces their digest
}

func withFleet(t *testing.T, test func(f *fleet)) {
	synctest.Test(t, func(t *testing.T) {
		server := embedded.New()
		defer server.Close()
		redis := l1.Open(l1.Options{Mode: l1.Standalone, Addresses: []string{"embedded"}, Dial: server.Dial})
		defer redis.Close()
		test(&fleet{T: t, redis: redis})
	})
}

// instance has a connection of its own, which can fail.
type instance struct {
	*membership.Member
	fleet                  *fleet
	isCutOff, losesReplies atomic.Bool
	outages                atomic.Uint64
	sweeps                 atomic.Int64
	primaries              string // when it last reached Redis
}

func (f *fleet) start(id, dir string) *instance {
	in, config := &instance{fleet: f}, f.config
	in.Member = membership.Join(membership.Options{
		ID: id, Redis: in, Dir: func() string { return dir }, ConfigDigest: func() string { return config },
		SuspectAll: f.suspectAll, Log: slog.New(slog.DiscardHandler),
	})
	f.Cleanup(in.crash)
	time.Sleep(time.Second) // the instances renew in turn
	return in
}

func (in *instance) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error) {
	if !in.isConnected() {
		return nil, errors.New("connection refused")
	}
	reply, err := in.fleet.redis.Eval(ctx, s, key, args...)
	if in.losesReplies.Load() {
		return nil, errors.New("timeout")
	}
	return reply, err
}

func (in *instance) Outages() uint64 { return in.outages.Load() }

func (in *instance) isConnected() bool { return !in.isCutOff.Load() && !in.fleet.isDown.Load() }

func (in *instance) Primaries() string {
	if in.isConnected() {
		in.primaries = cmp.Or(in.fleet.primaries, fmt.Sprint("p", in.fleet.failovers.Load()))
	}
	return in.primaries
}

func (in *instance) VerifyPrimaries(context.Context) bool {
	return in.isConnected() && !in.fleet.isShardDown.Load()
}

func (in *instance) SweepAll(context.Context) bool {
	in.sweeps.Add(1)
	return true
}

func (in *instance) crash() {
	in.isCutOff.Store(true)
	in.Leave(membership.Lost)
}

func (f *fleet) outage(length time.Duration, during func()) {
	f.isDown.Store(true)
	during()
	time.Sleep(length)
	f.isDown.Store(false)
}

func (f *fleet) wantSweeps(want int64, instances ...*instance) {
	f.Helper()
	time.Sleep(settled)
	var got int64
	for _, in := range instances {
		got += in.sweeps.Load()
	}
	if got != want {
		f.Errorf("%d sweeps, want %d", got, want)
	}
}

func TestOthersSweepUnlessAnInstanceIsReplaced(t *testing.T) {
	for name, c := range map[string]struct {
		queue      membership.Queue
		isReplaced bool
		sweeps     int64
	}{
		"saved and replaced": {membership.Saved, true, 0},
		"empty and replaced": {membership.Delivered, true, 0},
		"lost and replaced":  {membership.Lost, true, 1},
		"saved":              {membership.Saved, false, 1},
		"empty":              {membership.Delivered, false, 1}, // the others cannot know that
	} {
		for _, length := range []time.Duration{15 * time.Second, longOutage} {
			t.Run(name+" in "+length.String(), func(t *testing.T) {
				withFleet(t, func(f *fleet) {
					dir := f.TempDir()
					others := []*instance{f.start("a", f.TempDir()), f.start("b", "")}
					leaving := f.start("c", dir)
					f.outage(length, func() {
						leaving.Leave(c.queue)
						if c.isReplaced {
							f.start("d", dir).Leave(min(c.queue, membership.Saved))
							others = append(others, f.start("e", dir))
						}
					})
					f.wantSweeps(c.sweeps, others...)
					f.wantSweeps(c.sweeps, others...) // and never again
					if files, _ := os.ReadDir(dir); c.isReplaced && len(files) > 0 {
						f.Errorf("the directory still has %v", files)
					}
				})
			})
		}
	}
}

func TestOutageAloneCausesNoSweep(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a, b := f.start("a", ""), f.start("b", "")
		f.start("crashed", "").crash()
		f.start("stopped", "").Leave(membership.Delivered)
		f.wantSweeps(0, a, b)
		leaving := f.start("c", "")
		f.outage(longOutage, func() {})
		leaving.Leave(membership.Delivered)
		f.wantSweeps(0, a, b)
	})
}

func TestNoLineStaysForever(t *testing.T) {
	withFleet(t, func(f *fleet) {
		key := records.Members.Key()
		if err := records.Setter("set", 0)(f.Context(), f.redis, key, "v1 crashed config p0 1 0 0"); err != nil {
			f.Fatal(err)
		}
		f.start("a", "").Leave(membership.Delivered)
		if stored, err := records.Getter("get")(f.Context(), f.redis, key); stored != "" || err != nil {
			f.Errorf("Redis still has %q, %v", stored, err)
		}
	})
}

func TestOutageBetweenTwoRenewalsCounts(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a := f.start("a", "")
		f.start("b", "").crash()
		a.outages.Add(1)
		f.wantSweeps(1, a)
	})
}

func TestInstanceThatStartsInAnOutageSweeps(t *testing.T) {
	withFleet(t, func(f *fleet) {
		only := f.start("a", f.TempDir())
		var next *instance
		f.outage(longOutage, func() {
			only.Leave(membership.Saved)
			time.Sleep(longOutage)
			next = f.start("b", f.TempDir())
		})
		f.wantSweeps(1, next)
	})
}

func TestInstanceThatReachesOnlyItsLineAsksForASweep(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a := f.start("a", "")
		f.start("b", f.TempDir()).Leave(membership.Saved) // another shard of a cluster is down
		f.wantSweeps(1, a)
	})
}

func TestSuspectAllNeedsNoOutage(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.suspectAll = true
		a, b := f.start("a", ""), f.start("b", f.TempDir())
		f.start("c", "").Leave(membership.Delivered)
		f.wantSweeps(0, a, b)
		b.isCutOff.Store(true)
		b.Leave(membership.Saved)
		f.wantSweeps(1, a)
	})
}

func TestLostRepliesLoseNoSweep(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a, b := f.start("a", ""), f.start("b", "")
		f.outage(longOutage, func() {
			b.crash()
			a.losesReplies.Store(true)
		})
		f.wantSweeps(0, a)
		a.losesReplies.Store(false)
		f.wantSweeps(1, a)
	})
}

func TestSweepIsLeftToTheNextInstance(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a := f.start("a", "")
		f.start("b", "").Leave(membership.Lost)
		a.isCutOff.Store(true)
		f.wantSweeps(0, a)
		a.isCutOff.Store(false)
		a.Leave(membership.Delivered) // it finds that the deadline has passed
		f.wantSweeps(1, f.start("c", ""))
	})
}

func TestUnconfirmedSweepIsRepeated(t *testing.T) {
	for name, end := range map[string]func(*instance){
		"crash":    (*instance).crash,
		"shutdown": func(in *instance) { in.Leave(membership.Delivered) },
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(f *fleet) {
				a := f.start("a", "")
				f.start("b", "").Leave(membership.Lost)
				for range settled / time.Second {
					if a.sweeps.Load() == 0 {
						time.Sleep(time.Second)
					}
				}
				end(a)
				f.wantSweeps(2, a, f.start("c", ""))
			})
		})
	}
}

func TestInstanceWithOtherNamespacesSweepsToo(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a := f.start("a", "")
		f.config = "other"
		b := f.start("b", "")
		f.start("c", "").Leave(membership.Lost)
		f.wantSweeps(1, a)
		f.wantSweeps(1, b)
	})
}

func TestReplacementKnowsOfTheOutage(t *testing.T) {
	withFleet(t, func(f *fleet) {
		dir := f.TempDir()
		a, b := f.start("a", dir), f.start("b", f.TempDir())
		f.outage(time.Second, func() {
			a.Leave(membership.Delivered)
			b.Leave(membership.Saved)
		})
		f.wantSweeps(1, f.start("c", dir))
	})
}

func TestReplacementThatCrashesReplacesNobody(t *testing.T) {
	withFleet(t, func(f *fleet) {
		dir := f.TempDir()
		a := f.start("a", dir)
		var last *instance
		f.outage(longOutage, func() {
			a.Leave(membership.Delivered)
			f.start("b", dir).crash()
			last = f.start("c", dir)
		})
		f.wantSweeps(1, last)
	})
}

// Only the stopped instance knew which invalidations the new primary may lack.
func TestNextInstanceSweepsIfThePrimaryHasChanged(t *testing.T) {
	for name, stop := range map[string]func(*fleet, *instance){
		"outage": func(f *fleet, in *instance) {
			f.outage(time.Second, func() { in.Leave(membership.Delivered) })
			f.failovers.Add(1)
		},
		"outage of a shard": func(f *fleet, in *instance) {
			f.isShardDown.Store(true)
			in.Leave(membership.Delivered)
			f.isShardDown.Store(false)
			f.failovers.Add(1)
		},
		"failover after the caches have closed": func(f *fleet, in *instance) {
			in.Stop()
			f.failovers.Add(1)
			in.Leave(membership.Delivered)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(f *fleet) {
				dir := f.TempDir()
				stop(f, f.start("a", dir))
				f.outage(time.Second, func() { f.start("b", dir).Leave(membership.Delivered) })
				next := f.start("c", dir)
				if next.sweeps.Load() != 1 {
					f.Error("the replacement has not swept at once")
				}
				f.wantSweeps(1, next)
			})
			withFleet(t, func(f *fleet) {
				stop(f, f.start("a", ""))
				f.wantSweeps(1, f.start("b", ""))
			})
		})
	}
}

func TestObservedFailoverCausesNoSweep(t *testing.T) {
	withFleet(t, func(f *fleet) {
		dir := f.TempDir()
		a := f.start("a", dir)
		f.start("crashed", "").crash()
		time.Sleep(settled)
		f.failovers.Add(1)
		f.wantSweeps(0, a)
		b := f.start("b", "")
		f.failovers.Add(1)
		a.Leave(membership.Delivered)
		f.wantSweeps(0, b, f.start("c", dir))
	})
}

func TestReplacementSweepsIfRedisDoesNotIdentifyItself(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.primaries = "unknown"
		dir := f.TempDir()
		f.start("a", dir).Leave(membership.Delivered)
		b := f.start("b", dir)
		f.wantSweeps(0, b)
		f.outage(time.Second, func() { b.Leave(membership.Delivered) })
		f.wantSweeps(1, f.start("c", dir))
	})
}

// snapshot returns a function that makes Redis lose all later changes of the lines.
func (f *fleet) snapshot() (restore func()) {
	key := records.Members.Key()
	lines, err := records.Getter("get")(f.Context(), f.redis, key)
	if err != nil {
		f.Fatal(err)
	}
	return func() {
		if err := records.Setter("set", 0)(f.Context(), f.redis, key, lines); err != nil {
			f.Fatal(err)
		}
	}
}

func TestOthersSweepIfAReplicaLacksTheEndOfAnInstance(t *testing.T) {
	for _, lag := range []time.Duration{time.Second, 25 * time.Second, 55 * time.Second} {
		for _, detection := range []time.Duration{0, 10 * time.Second} { // a renewal can precede it
			t.Run(fmt.Sprint("lag ", lag, " detected after ", detection), func(t *testing.T) {
				withFleet(t, func(f *fleet) {
					a, writer := f.start("a", ""), f.start("b", "")
					restore := f.snapshot()
					writer.Leave(membership.Delivered)
					time.Sleep(lag)
					restore()
					time.Sleep(detection)
					f.failovers.Add(1)
					f.wantSweeps(1, a)
				})
			})
		}
		t.Run(fmt.Sprint("lag ", lag, " in a restart"), func(t *testing.T) {
			withFleet(t, func(f *fleet) {
				writer := f.start("a", "")
				restore := f.snapshot()
				writer.Leave(membership.Delivered)
				next := f.start("b", "")
				time.Sleep(lag)
				restore()
				next.outages.Add(1)
				f.failovers.Add(1)
				f.wantSweeps(1, next)
			})
		})
	}
}
