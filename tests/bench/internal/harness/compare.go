package harness

import (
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

// CompareMethod describes Table.Compare, for a report.
var CompareMethod = fmt.Sprintf("wrk loads both sides at once, over %d connections each, while the two instances take turns of %v. "+
	"A result is the median ratio of their rates in %d rounds of %d s, with its range.", connections, timeSlice, compareRounds, roundSeconds)

// Side is one of two workloads that are compared. Each needs its own process.
type Side struct {
	PID    int
	URL    string // a %d becomes the number of the round
	Token  string
	Script string
}

func (s Side) start(t *testing.T, round int) func() WrkResult {
	load := Wrk{Connections: connections, Seconds: roundSeconds, Token: s.Token, Script: s.Script, Timeout: 10 * time.Second}
	return load.Start(t, strings.Replace(s.URL, "%d", strconv.Itoa(round), 1))
}

// Compare adds a row with the rate of ours, relative to that of peer.
func (t *Table) Compare(test *testing.T, name string, target float64, ours, peer Side) {
	test.Helper()
	defer takeTurns(test, ours.PID, peer.PID)()
	ratios := make([]float64, compareRounds)
	for round := range ratios {
		awaitOurs := ours.start(test, round)
		awaitPeer := peer.start(test, round)
		a, b := awaitOurs(), awaitPeer()
		if a.Errors+b.Errors > 0 {
			test.Errorf("%s: requests failed: %+v, and %+v", name, a, b)
		}
		ratios[round] = a.Rate / b.Rate
	}
	slices.Sort(ratios)
	median := ratios[compareRounds/2]
	result := fmt.Sprintf("%.2f × (%.2f to %.2f)", median, ratios[0], ratios[compareRounds-1])
	t.Target(name, result, fmt.Sprintf("≥ %v ×", target), median >= target)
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
