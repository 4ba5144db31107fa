package harness

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A shared machine's speed changes by a fifth from one second to the next, but little within a time slice.
const (
	timeSlice     = 20 * time.Millisecond
	compareRounds = 9
	roundSeconds  = 2
	connections   = 32
)

// CompareMethod describes Table.Compare and Table.CompareCPU, for a benchmark's output.
var CompareMethod = fmt.Sprintf("wrk loads both sides at once, by default over %d connections each, while the two instances take turns of %v. "+
	"A result is the median of their ratios in %d rounds of %d s, with its range.", connections, timeSlice, compareRounds, roundSeconds)

// Side is one of two workloads that are compared. Each needs its own process.
type Side struct {
	PID         int
	URL         string // a %d becomes the number of the round
	Script      string
	Connections int
}

// cpu includes the instance's workers.
func (s Side) cpu() time.Duration {
	return (&Server{PID: s.PID}).Usage().CPU
}

// turn is the result of one side in one round.
type turn struct {
	WrkResult
	cpu time.Duration
}

func (s Side) start(t *testing.T, round int) func() turn {
	load := Wrk{Connections: cmp.Or(s.Connections, connections), Seconds: roundSeconds, Script: s.Script, Timeout: 10 * time.Second}
	before := s.cpu()
	await := load.Start(t, strings.Replace(s.URL, "%d", strconv.Itoa(round), 1))
	return func() turn { return turn{await(), s.cpu() - before} }
}

// Compare adds a row with the rate of ours, relative to that of peer.
func (t *Table) Compare(test *testing.T, name string, target float64, ours, peer Side) {
	test.Helper()
	ratios := compare(test, name, ours, peer, func(result turn) float64 { return result.Rate })
	t.Target(name, Spread(ratios), fmt.Sprintf("≥ %v ×", target), Median(ratios) >= target)
}

// CompareCPU adds a row with the CPU time of a request to ours, relative to one to peer.
func (t *Table) CompareCPU(test *testing.T, name string, target float64, ours, peer Side) {
	test.Helper()
	t.Cost(name, target, compare(test, name, ours, peer, func(result turn) float64 { return float64(result.cpu) / float64(result.Successes) }))
}

// Cost adds a row with ratios of which less is better. A target of 0 is none.
func (t *Table) Cost(name string, target float64, ratios []float64) {
	if target == 0 {
		t.Reference(name, Spread(ratios))
		return
	}
	t.Target(name, Spread(ratios), fmt.Sprintf("≤ %v ×", target), Median(ratios) <= target)
}

// Spread formats the median and the range of ratios.
func Spread(ratios []float64) string {
	return fmt.Sprintf("%.2f × (%.2f to %.2f)", Median(ratios), slices.Min(ratios), slices.Max(ratios))
}

func compare(t *testing.T, name string, ours, peer Side, figure func(turn) float64) (ratios []float64) {
	t.Helper()
	defer takeTurns(t, ours.PID, peer.PID)()
	for round := range compareRounds {
		awaitOurs := ours.start(t, round)
		awaitPeer := peer.start(t, round)
		a, b := awaitOurs(), awaitPeer()
		if a.Errors+b.Errors > 0 {
			t.Errorf("%s: requests failed: %+v, and %+v", name, a, b)
		}
		ratios = append(ratios, figure(a)/figure(b))
	}
	return ratios
}

// takeTurns lets only one of two processes run at a time, until stop is called.
func takeTurns(t *testing.T, running, waiting int) (stop func()) {
	stopping := make(chan struct{})
	stopped := make(chan error)
	go func() {
		var err error
		ticker := time.NewTicker(timeSlice)
		defer ticker.Stop()
		for {
			err = errors.Join(err, syscall.Kill(waiting, syscall.SIGSTOP), syscall.Kill(running, syscall.SIGCONT))
			select {
			case <-ticker.C:
				running, waiting = waiting, running
			case <-stopping:
				stopped <- errors.Join(err, syscall.Kill(waiting, syscall.SIGCONT))
				return
			}
		}
	}()
	return func() {
		close(stopping)
		Check(t, <-stopped)
	}
}
