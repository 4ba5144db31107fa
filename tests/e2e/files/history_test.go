package files_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/fileorigin"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	seed  = flag.Uint64("seed", 1, "the seed of TestSeededHistory")
	steps = flag.Int("steps", 500, "the number of steps of TestSeededHistory")
)

const readsAtOnce = 8

// history is a random sequence of steps. The seed decides the steps, but reads overlap them as timing has it.
type history struct {
	*testing.T
	dice    *rand.Rand
	files   []*changingFile
	members [2]*member
	marker  *fileorigin.File // a small file, whose purge shows that earlier purges have arrived
	began   time.Time
	steps   []string // for the report of a failure

	slots                    chan struct{} // of running reads
	reads, hits, interrupted atomic.Int64
}

type changingFile struct {
	*fileorigin.File
	name string
	// oldest is the index of the oldest version that each member may still serve.
	oldest [2]int
}

// member is an instance with its clients.
type member struct {
	*servicetest.Instance
	index int
	h2c   *http.Transport
	reads sync.WaitGroup
	// disruptions counts the restarts and disk faults, as they begin. They may break the responses that are under way.
	disruptions atomic.Int64
}

// TestSeededHistory changes, purges and reads files on two instances, between restarts and disk faults.
func TestSeededHistory(t *testing.T) {
	t.Parallel()
	o := startOrigin(t)
	h := &history{T: t, dice: rand.New(rand.NewPCG(*seed, 0)), began: time.Now(), slots: make(chan struct{}, readsAtOnce)}
	h.marker = o.add("/marker", &fileorigin.File{}, 100)
	for _, f := range []*changingFile{
		{name: "etag", File: &fileorigin.File{}},
		{name: "slow", File: &fileorigin.File{Pause: time.Millisecond}},
		{name: "ignores-if-range", File: &fileorigin.File{IgnoresIfRange: true}},
		{name: "old-date", File: &fileorigin.File{Validator: fileorigin.OldDate, IgnoresIfRange: true}},
		{name: "recent-date", File: &fileorigin.File{Validator: fileorigin.RecentDate}},
		{name: "no-ranges", File: &fileorigin.File{NoRanges: true}},
		{name: "weak-etag", File: &fileorigin.File{Validator: fileorigin.WeakETag}},
		{name: "no-validator", File: &fileorigin.File{Validator: fileorigin.NoValidator, Pause: time.Millisecond}},
		{name: "no-length", File: &fileorigin.File{NoLength: true}},
		{name: "nothing", File: &fileorigin.File{NoLength: true, Validator: fileorigin.NoValidator, Pause: time.Millisecond}},
	} {
		f.Tag = f.name
		o.add("/"+f.name+"/file", f.File, h.newSize())
		h.files = append(h.files, f)
	}
	for i, in := range o.startInstances(t, 2, usual) {
		h.members[i] = &member{Instance: in, index: i, h2c: newH2CTransport()}
	}
	defer h.finish()

	file := h.files[0]
	for step := 0; step < *steps && !t.Failed(); step++ {
		if h.oneIn(12) { // most steps concern the same file as the last, so that they meet
			file = pick(h.dice, h.files)
		}
		h.step(file, pick(h.dice, h.members[:]))
		time.Sleep(time.Duration(h.dice.IntN(3000)) * time.Microsecond)
	}
	for _, m := range h.members {
		m.reads.Wait()
	}
	if t.Failed() {
		return
	}
	t.Logf("%d reads: %d hits on disk, and %d broken by a change or a disruption", h.reads.Load(), h.hits.Load(), h.interrupted.Load())
	if h.hits.Load() < h.reads.Load()/20 {
		t.Fatal("too few reads have used the disk")
	}

	// No fault leaves lasting damage.
	for _, m := range h.members {
		m.h2c.CloseIdleConnections()
		m.Stop()
		h.start(m, usual)
	}
	for _, f := range h.files {
		f.Change(2 * mebibyte)
		h.purge(f, h.members[0], purges(f.name)[0], false) // by key, which also removes the pass marker of a failed disk
		for _, m := range h.members {
			cacheFile(t, m.Instance, host, "/"+f.name+"/file", f.File)
		}
	}
}

func (h *history) finish() {
	for _, m := range h.members {
		m.reads.Wait()
		m.h2c.CloseIdleConnections()
	}
	if h.Failed() {
		h.Logf("the last steps of -seed %d:\n%s", *seed, strings.Join(h.steps[max(0, len(h.steps)-150):], "\n"))
	}
}

func (h *history) step(f *changingFile, m *member) {
	switch n := h.dice.IntN(100); {
	case n < 4:
		h.change(f)
	case n < 9:
		h.change(f)
		h.purge(f, m, pick(h.dice, purges(f.name)), true)
	case n < 14:
		h.purge(f, m, pick(h.dice, purges(f.name)), true)
	case n < 19:
		h.damage(m)
	case n < 21:
		h.restart(m)
	default:
		h.startRead(f, m)
	}
}

func pick[T any](dice *rand.Rand, choices []T) T { return choices[dice.IntN(len(choices))] }

func (h *history) oneIn(n int) bool { return h.dice.IntN(n) == 0 }

// note records a step, and returns its line.
func (h *history) note(format string, arguments ...any) string {
	line := fmt.Sprintf("%.3f s: ", time.Since(h.began).Seconds()) + fmt.Sprintf(format, arguments...)
	h.steps = append(h.steps, line)
	return line
}

// newSize favors the boundaries of parts. One size fits into Redis, and a rare one exceeds the smallest disk.
func (h *history) newSize() int64 {
	if h.oneIn(12) {
		return smallestDisk + mebibyte
	}
	whole := (1 + h.dice.Int64N(4)) * mebibyte
	return pick(h.dice, []int64{whole, whole - 1, whole + 1, whole + h.dice.Int64N(mebibyte), whole + h.dice.Int64N(mebibyte), 300_000, 100_000})
}

// change often keeps the size, which would otherwise reveal it.
func (h *history) change(f *changingFile) {
	size := h.newSize()
	if h.oneIn(2) {
		size = f.Current().Size
	}
	f.Change(size)
	h.note("%s changes to version %d of %d bytes", f.name, len(f.Versions())-1, size)
}

// purge returns when both members know of the purge. Redis delivers messages in order, so the other member
// has the purge when it has dropped the marker from its memory. With startsReads, both members get
// a read before that. One that still finds the old entry may invalidate the key again, and so end the new entry.
func (h *history) purge(f *changingFile, m *member, request string, startsReads bool) {
	other := h.members[1-m.index]
	servicetest.Eventually(h, other.Name+" has the marker in memory", func() bool {
		return strings.HasPrefix(other.Do(h, "GET /marker", "", host).Header.Get("Cache-Status"), "cocache-l2; hit")
	})
	h.note("%s gets %s", m.Name, request)
	purge(h.T, m.Instance, request)
	f.oldest[m.index] = len(f.Versions()) - 1
	if startsReads {
		h.startRead(f, m)
		h.startRead(f, other)
	}

	marker := h.marker.Change(100)
	purge(h.T, m.Instance, "PURGE /marker")
	servicetest.Eventually(h, other.Name+" has dropped the marker", func() bool { return marker.Is(other.Must(h, "GET /marker", "", host)) })
	f.oldest[other.index] = f.oldest[m.index]
}

// planRead draws the same number of dice in every state of the instances, so that a seed repeats its steps.
func (h *history) planRead(f *changingFile, m *member) read {
	r := read{url: "http://" + m.Process().Proxy + "/" + f.name + "/file", transport: &m.Transport, first: -1, last: -1}
	if h.oneIn(4) {
		r.transport = m.h2c
	}
	size := f.Current().Size
	position := h.dice.Int64N(size)
	if h.oneIn(2) {
		position = max(0, (position+mebibyte/2)/mebibyte*mebibyte+h.dice.Int64N(3)-1)
	}
	switch h.dice.IntN(8) {
	case 0:
		r.first = position
	case 1:
		r.last = position + 1
	case 2, 3:
		r.first = position
		r.last = position + pick(h.dice, []int64{0, 1000, mebibyte, 2 * mebibyte})
	}
	if r.rangeHeader() != "" && f.Validator == fileorigin.StrongETag && !f.IgnoresIfRange && h.oneIn(3) {
		r.ifRange = pick(h.dice, f.Versions()[max(0, len(f.Versions())-2):]).ETag
	}
	r.interruptAt = h.dice.Int64N(size) / pick(h.dice, []int64{1, 100})
	switch h.dice.IntN(6) {
	case 0:
		r.leaves = true
	case 1:
		r.stall = time.Duration(h.dice.IntN(200)) * time.Millisecond
	}
	return r
}

// startRead starts a client that checks its response.
func (h *history) startRead(f *changingFile, m *member) {
	r := h.planRead(f, m)
	h.slots <- struct{}{}
	oldest, disruptions := f.oldest[m.index], m.disruptions.Load()
	step := h.note("%s reads %s (range %q, If-Range %q, HTTP/2: %v; at byte %d, leaves: %v, stalls %v)",
		m.Name, f.name, r.rangeHeader(), r.ifRange, r.transport == m.h2c, r.interruptAt, r.leaves, r.stall)
	m.reads.Go(func() {
		defer func() { <-h.slots }()
		got := r.do(h.Context())
		versions := f.Versions()
		isOfResponse := func(v fileorigin.Version) bool { return r.isOf(got, v) }
		mayHaveChanged, wasDisrupted := len(versions)-1 > oldest, m.disruptions.Load() != disruptions
		h.reads.Add(1)
		switch {
		case !slices.ContainsFunc(versions[oldest:], isOfResponse):
			h.Errorf("%s: the response is of version %d (-1 is none), want %d to %d: %v",
				step, slices.IndexFunc(versions, isOfResponse), oldest, len(versions)-1, got)
		case got.hasFailed() && !mayHaveChanged && !wasDisrupted:
			h.Errorf("%s: the read has failed, though the file and the disk have not changed meanwhile: %v", step, got)
		case got.hasFailed():
			h.interrupted.Add(1)
		case strings.HasPrefix(got.header.Get("Cache-Status"), diskHit):
			h.hits.Add(1)
		}
	})
}
