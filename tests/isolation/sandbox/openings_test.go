package sandbox

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/loaders"
	"github.com/cocache/cocache/sdk/abi"
)

const openingsHeading = `## Openings

` + outcomeColumns

func openers() []hostile {
	return withSharedVariants(slices.Concat(starters(), bombs(), topLevels(), broken()))
}

const (
	// started bounds what runs the loader's own code: its limit, and the compiling of
	// something small.
	started = timeLimit + 2*margin
	// compiled bounds what is made for the compiler to choke on.
	compiled     = 15 * time.Second
	compilerRoom = 512 << 20
)

// starters are modules whose own code runs as soon as there is an instance, and such
// as cannot have one.
func starters() []hostile {
	opened := func(name, end, text string, change func(*module)) hostile {
		return hostile{name: name, make: guest(nil, change), ends: []string{end}, text: text, within: started, room: maxMemory + room}
	}
	initialize := func(c code) func(*module) { return with(function{export: abi.Initialize, body: c}) }
	start := func(functions ...function) func(*module) {
		return func(m *module) { m.functions, m.start = append(m.functions, functions...), more }
	}
	run := op(opCall, more+1)
	fill := seq(grown(), forever(bulk(bulkMemoryFill, i32(0), i32(7), everything, 0)))
	return []hostile{
		opened("start function that loops", timeout, "", start(function{body: forever()})),
		opened("start function without a loop", timeout, "", start(chain(40)...)),
		opened("start function that recurses", memoryLimit, "", start(function{body: seq(i32(0), run, op(opDrop))}, recursion(0, run))),
		opened("_initialize that loops", timeout, "", initialize(forever())),
		opened("_initialize that fills the memory", timeout, "", initialize(fill)),
		opened("memory of 4 GiB", refused, "loader.limits.max-memory = 64MiB", func(m *module) { m.pages = 65536 }),
		opened("no memory", refused, "memory", func(m *module) { m.pages = 0 }),
		opened("import that nobody has", refused, "env.system", func(m *module) { m.imports[hostYield].export = "env.system" }),
	}
}

func tryOpenings(t *testing.T, b *table) {
	for _, h := range chosen(openers()) {
		b.try(t, h.name, func(t *testing.T) string {
			report := inHost[openingReport](t, "openings", h.name, h.within)
			for hosts := 1; report.Took > h.within+h.moving() && h.within == started && hosts < maxHosts; hosts++ { // see maxHosts
				report = inHost[openingReport](t, "openings", h.name, h.within)
			}
			h.judgeOpening(t, &report)
			return b.ended(report.End, report.Took, report.Grown)
		})
	}
}

func (h *hostile) judgeOpening(t *testing.T, r *openingReport) {
	t.Logf("%s, %s %s", ms(r.Took), r.End, r.Text)
	if !slices.Contains(h.ends, r.End) || !strings.Contains(r.Text, h.text) {
		t.Errorf("ended with %s, want %q and %q: %s", r.End, h.ends, h.text, r.Text)
	}
	if r.Took > h.within+h.moving() {
		t.Errorf("took %v, want %v at most", r.Took, h.within+h.moving())
	}
	if r.Grown > h.room {
		t.Errorf("the host took %s, want %s at most", units.SizeText(r.Grown), units.SizeText(h.room))
	}
	if r.Left != "" {
		t.Errorf("left behind: %s", r.Left)
	}
}

// openingReport is what a host says of opening a loader.
type openingReport struct {
	attempt
	Grown int64
	Left  string
}

func (h *hostile) tryOpening(ctx context.Context) (r openingReport, err error) {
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
	m, err := watchMemory()
	if err != nil {
		return r, err
	}
	began := time.Now()
	l, err := loaders.Open(ctx, spec)
	r.attempt = ended(began, err)
	if err == nil {
		if err := l.Close(); err != nil {
			return r, err
		}
	}
	if r.Grown, err = m.peak(); err != nil {
		return r, err
	}
	if err := stopNeighbor(); err != nil {
		return r, err
	}
	r.Left = before.left()
	return r, nil
}
