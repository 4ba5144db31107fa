package memory

import (
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/runtime/l2"
)

const mebibyte = 1 << 20

// blocks is a cache of real memory.
type blocks struct {
	l2.Member
	held [][]byte
}

func (b *blocks) Shrink(int64) {
	b.held[0] = nil
	b.held = b.held[1:]
	b.Add(-mebibyte)
}

// withCache returns a process with a limit of 512 MiB, whose cache has 128 MiB.
func withCache(t *testing.T) (*process, *blocks) {
	p, cache := newProcess(l2.NewBudget(0), slog.New(slog.DiscardHandler)), new(blocks)
	t.Cleanup(p.close)
	p.resize(512*mebibyte, 300*mebibyte)
	cache.Join(l2.Share{Budget: p.values}, cache)
	for range 128 {
		cache.held = append(cache.held, make([]byte, mebibyte))
		cache.Add(mebibyte)
	}
	debug.FreeOSMemory()
	return p, cache
}

func TestCachedValuesGiveWayToTheirFloorAndReturn(t *testing.T) {
	p, _ := withCache(t)
	before := p.Measure(loadmem.Size{})
	p.Fit(0, 0, true)
	after := p.Measure(loadmem.Size{})
	if freed := before.Runtime - after.Runtime; before.Evictable != 96*mebibyte || after.Evictable != 0 || freed < 80*mebibyte {
		t.Errorf("before: %+v; after: %+v", before, after)
	}
	if after.Needed > before.Needed-80*mebibyte {
		t.Errorf("the evicted values count as the service's own: %+v", after)
	}

	for window, want := range []int64{32, 32, 300} {
		p.Fit(1000*mebibyte, 0, false)
		if got := p.values.Limit() / mebibyte; got != want {
			t.Errorf("after %d calm periods, the budget is %d MiB, want %d", window, got, want)
		}
		p.calmSince = time.Now().Add(-calmTime)
	}
}

func TestMemoryThatNobodyCountsIsMeasured(t *testing.T) {
	p, cache := withCache(t)
	before := p.Measure(loadmem.Size{})
	uncounted := make([]byte, 100*mebibyte)
	runtime.GC()
	if growth := p.Measure(loadmem.Size{}).Needed - before.Needed; growth < 95*mebibyte {
		t.Errorf("%d bytes were noticed", growth)
	}
	p.Fit(250*mebibyte, 0, false)
	if soft := debug.SetMemoryLimit(-1); len(cache.held) > 250-100-51 || soft != 250*mebibyte {
		t.Errorf("%d MiB are cached, and Go's limit is %d", len(cache.held), soft)
	}
	runtime.KeepAlive(uncounted)
}

func TestOnlyALimitOfItsOwnLetsCachedValuesHaveMoreThanAQuarter(t *testing.T) {
	for limit, want := range map[Limit]int64{{3072 * mebibyte, true}: 2048, {3072 * mebibyte, false}: 768, {128 * mebibyte, true}: 32} {
		if got := limit.localBytes() / mebibyte; got != want {
			t.Errorf("%+v gives %d MiB, want %d", limit, got, want)
		}
	}
}

func TestBufferBudgetHoldsTheLargestValue(t *testing.T) {
	limit := Limit{Bytes: 512 * mebibyte}
	for _, c := range []struct {
		value      int64
		hasTenants bool
		want       int64
	}{{8, true, 32}, {100, false, 150}, {100, true, 300}} {
		if got := limit.bufferBytes(c.value*mebibyte, c.hasTenants) / mebibyte; got != c.want {
			t.Errorf("%+v: got %d MiB", c, got)
		}
	}
}

func TestTheManualListsTheLevels(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/resources.md")
	if err != nil {
		t.Fatal(err)
	}
	for name, bytes := range map[string]int64{"512 MiB": 512 * mebibyte, "2 GiB": 2048 * mebibyte} {
		ceiling, reserve := Limit{Bytes: bytes}.ceiling()
		row := fmt.Sprintf("| %s | %d MiB | %d MiB | %d MiB |", name, bytes/floorDivisor/mebibyte, (ceiling-reserve)/mebibyte, ceiling/mebibyte)
		if !strings.Contains(string(page), row) {
			t.Errorf("resources.md lacks the row %s", row)
		}
	}
}
