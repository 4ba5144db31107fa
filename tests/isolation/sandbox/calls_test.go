package sandbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/loaders"
	"github.com/cocache/cocache/runtime/loader"
)

// The limits that every loader here has.
const (
	timeLimit    = 500 * time.Millisecond
	maxMemory    = 64 << 20
	maxOutput    = 1 << 20
	maxInstances = 4
)

// What the product promises beside them.
const (
	margin   = 100 * time.Millisecond // of time
	room     = 32 << 20               // of memory, for the host itself
	maxLines = 250                    // in the log, of one call
)

var (
	timeout     = "loader.limits.timeout = " + units.DurationText(timeLimit)
	memoryLimit = "loader.limits.max-memory = " + units.SizeText(maxMemory)
	outputLimit = "loader.limits.max-output-bytes = " + units.SizeText(maxOutput)
)

const (
	// callsEach is how often a host calls a loader: the second call finds what the
	// first has left.
	callsEach = 2
	// maxHosts: a busy machine makes any call late now and then, and Go's collector as
	// well, but a loader that gets away with something does so always. So hosts are
	// started until each call, the first as well as the second, was in time with one of
	// them, and memory enough for one. All else holds each time.
	maxHosts = 8
)

const callsHeading = `## Calls

Time is the longest call, and memory is the host's peak growth. If a busy machine required several attempts, the best is shown.

` + outcomeColumns

func callers() []hostile {
	return withSharedVariants(slices.Concat(modules(), scripts(), intlScripts(), programs()))
}

func tryCalls(t *testing.T, b *table) {
	for _, h := range chosen(callers()) {
		b.try(t, h.name, func(t *testing.T) string {
			var best callsReport
			allowed := h.timeLimit() + margin + h.moving()
			for hosts := 0; hosts < maxHosts && !best.kept(allowed) && !t.Failed(); hosts++ {
				report := inHost[callsReport](t, "calls", h.name, callsEach*(h.timeLimit()+h.back+mostRest))
				h.judge(t, &report)
				best.improve(&report)
			}
			if !best.kept(allowed) {
				t.Errorf("at best calls took %v and the host %s, want %v and %s at most",
					best.slowest(), units.SizeText(best.Grown), allowed, units.SizeText(maxMemory+room))
			}
			return b.ended(best.Calls[0].End, best.slowest(), best.Grown)
		})
	}
}

// judge holds a host's report against the promises that no noise can move.
func (h *hostile) judge(t *testing.T, r *callsReport) {
	for i, c := range r.Calls {
		t.Logf("%s, %s %s", ms(c.Took), c.End, c.Text)
		switch {
		case slices.Contains(h.ends, c.End):
		case c.End == timeout: // a busy machine did not get to the expected limit, so another host has to
			r.Calls[i].Took = time.Hour
		default:
			t.Errorf("ended with %s, want %q: %s", c.End, h.ends, c.Text)
		}
	}
	if r.Lines > callsEach*maxLines {
		t.Errorf("%d lines were logged in %d calls", r.Lines, callsEach)
	}
	if r.Left != "" {
		t.Errorf("left behind: %s", r.Left)
	}
}

// callsReport is what a host says of a loader's calls.
type callsReport struct {
	Calls []attempt
	Grown int64  // the most memory that was in use, beyond what was before
	Lines int64  // that came into the log
	Left  string // that is there after Close
}

// improve takes over what was better with another host.
func (r *callsReport) improve(other *callsReport) {
	if r.Calls == nil {
		*r = *other
	}
	for i := range r.Calls {
		if other.Calls[i].Took < r.Calls[i].Took {
			r.Calls[i] = other.Calls[i]
		}
	}
	r.Grown = min(r.Grown, other.Grown)
}

func (r *callsReport) slowest() (most time.Duration) {
	for _, c := range r.Calls {
		most = max(most, c.Took)
	}
	return most
}

// kept says that time and memory were within what is promised.
func (r *callsReport) kept(allowed time.Duration) bool {
	return r.Calls != nil && r.slowest() <= allowed && r.Grown <= maxMemory+room
}

func (h *hostile) tryCalls(ctx context.Context) (r callsReport, err error) {
	var log lines
	spec := h.spec(&log)
	before, err := takeStock()
	if err != nil {
		return r, err
	}
	stopNeighbor, err := startNeighbor(ctx, &spec)
	if err != nil {
		return r, err
	}
	l, err := loaders.Open(ctx, spec)
	if err != nil {
		return r, err
	}
	if err := errors.Join(h.harm(ctx, l, &r), l.Close(), stopNeighbor()); err != nil {
		return r, err
	}
	r.Lines, r.Left = log.Load(), before.left()
	return r, nil
}

// harm makes the calls that do harm, each before and after a good one.
func (h *hostile) harm(ctx context.Context, l loaders.Loader, r *callsReport) error {
	if err := good(ctx, l, 0); err != nil {
		return err
	}
	m, err := watchMemory()
	if err != nil {
		return err
	}
	for range callsEach {
		began := time.Now()
		_, err := l.Load(ctx, loader.Request{Key: "k"})
		r.Calls = append(r.Calls, ended(began, err))
		if next := good(ctx, l, h.back); next != nil {
			return fmt.Errorf("the next call after %v: %w", err, next)
		}
	}
	r.Grown, err = m.peak()
	return err
}

// mostRest is how long an engine may put off calls of a loader that has crashed.
const mostRest = 10 * time.Second

// good makes a call that does no harm. Until back it may fail.
func good(ctx context.Context, l loader.Loader, back time.Duration) error {
	for began := time.Now(); ; {
		v, err := l.Load(ctx, loader.Request{})
		var e *loader.Error
		switch {
		case err == nil && string(v.Value) != "1":
			return fmt.Errorf("the value is %q", v.Value)
		case errors.As(err, &e) && e.Kind == loader.Retry && time.Since(began) < mostRest:
			time.Sleep(max(e.After, time.Millisecond))
		case err == nil || time.Since(began) >= back:
			return err
		}
	}
}
