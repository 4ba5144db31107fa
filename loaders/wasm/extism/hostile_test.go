package extism

import (
	"bytes"
	"context"
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

func cPlugin(t testing.TB, h Host, l Limits) plugin {
	t.Helper()
	return start(t, built(t, "c", "plugin.c"), h, l)
}

// TestLies has what ends a plug-in that hands over wrong numbers.
func TestLies(t *testing.T) {
	h := newHost(t.Context(), new(bytes.Buffer))
	p := cPlugin(t, h, Limits{MaxMemory: 1 << 20, MaxOutput: 100})
	tooMuch := "loader limit: loader.limits.max-memory = 1MiB: the plug-in's Extism memory blocks and vars exceed the limit"
	for entry, want := range map[string]string{
		"hoard":     tooMuch,
		"grab":      tooMuch,
		"overrun":   "loader failed: store_u64: 8 bytes at offset 65536 are not inside one block returned by alloc",
		"overstate": "loader failed: output_set: 9 bytes at offset 65536 are not inside one block returned by alloc",
		"reuse":     "loader failed: store_u64: 8 bytes at offset 65536 are not inside one block returned by alloc",
	} {
		_, err := p.Load(h, p.module.ExportedFunction(entry), "")
		var e *loader.Error
		if !errors.As(err, &e) || e.Error() != want {
			t.Errorf("%s: %v, want %s", entry, err, want)
		}
		if p.memory.held != 0 || cap(p.memory.list) > keptBlocks {
			t.Errorf("%s leaves %d bytes and a list for %d blocks", entry, p.memory.held, cap(p.memory.list))
		}
	}
}

// Output that was freed is output still, and never another's.
func TestHastyOutput(t *testing.T) {
	h := newHost(t.Context(), new(bytes.Buffer))
	p := cPlugin(t, h, roomy)
	first, err := p.call(t, h, "hasty", "01234567")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.call(t, h, "hasty", "89abcdef"); err != nil || string(first.Value) != "01234567" {
		t.Errorf("%q, %v", first.Value, err)
	}
}

// A plug-in that only ever asks its host ends there when its time is over.
func TestDeadline(t *testing.T) {
	for _, entry := range []string{"spin", "churn"} {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		h := newHost(ctx, new(bytes.Buffer))
		p := cPlugin(t, h, roomy)
		if _, err := p.Load(h, p.module.ExportedFunction(entry), ""); !errors.Is(err, errOver) {
			t.Errorf("%s: %v", entry, err)
		}
	}
}

// No number that a plug-in hands over makes the host itself fail.
func TestArguments(t *testing.T) {
	numbers := []uint64{0, 1, firstOffset - 1, firstOffset, firstOffset + 1, firstOffset + 15, math.MaxUint32, math.MaxInt64, math.MaxUint64 - 7, math.MaxUint64}
	for _, f := range functions() {
		for _, a := range numbers {
			for _, b := range numbers {
				h := newHost(t.Context(), new(bytes.Buffer))
				p := New(Limits{MaxMemory: 1 << 20})
				ctx := p.begin(h, "0123456789")
				p.memory.alloc(16)
				end := ended(func() { f.body.Call(ctx, []uint64{a, b}) })
				if _, ok := end.(*loader.Error); end != nil && !ok {
					t.Fatalf("%s(%d, %d) panics with %v", f.name, a, b, end)
				}
			}
		}
	}
}

func ended(work func()) (by any) {
	defer func() { by = recover() }()
	work()
	return nil
}

// Blocks are found among many, and those that were freed cost nothing.
func TestBlocks(t *testing.T) {
	m := memory{most: 1 << 20}
	var offsets []uint64
	for i := range 3000 {
		offsets = append(offsets, m.alloc(uint64(i%20+1)))
		m.whole(offsets[i])[0] = byte(i)
		if i%3 != 0 {
			m.free(offsets[i])
			m.free(offsets[i])
		}
	}
	for i, offset := range offsets {
		b := m.whole(offset)
		if i%3 != 0 && b != nil || i%3 == 0 && (len(b) != i%20+1 || b[0] != byte(i)) {
			t.Fatalf("block %d is %v", i, b)
		}
	}
	if len(m.list) > 2100 {
		t.Errorf("1000 blocks are a list of %d", len(m.list))
	}
	m.freeBlocks()
	if m.alloc(1<<20-overhead) == 0 {
		t.Error("not all memory came back")
	}
}

// An output that was freed is still held, so it counts.
func TestFreedOutputCounts(t *testing.T) {
	p := New(Limits{MaxMemory: 1 << 20})
	c := p.begin(newHost(t.Context(), new(bytes.Buffer)), "")
	offset := p.memory.alloc(600 << 10)
	outputSet(c, []uint64{offset, 1})
	c.free(offset)
	if ended(func() { p.memory.alloc(600 << 10) }) == nil {
		t.Error("1200KiB are held within 1MiB")
	}
	outputSet(c, []uint64{0, 0})
	c.free(offset)
	if by := ended(func() { p.memory.alloc(600 << 10) }); by != nil {
		t.Error(by)
	}
}

// A small part of a large block does not keep the block.
func TestSmallOutputOfLargeBlock(t *testing.T) {
	p := New(roomy)
	c := p.begin(newHost(t.Context(), new(bytes.Buffer)), "")
	offset := p.memory.alloc(1 << 20)
	outputSet(c, []uint64{offset, 3})
	r, err := c.result(0)
	if err != nil || len(r.Value) != 3 || cap(r.Value) > 64 {
		t.Errorf("%d bytes of %d, %v", len(r.Value), cap(r.Value), err)
	}
}

func TestRequests(t *testing.T) {
	for text, want := range map[string]string{
		`{"url": "http://a", "method": "PUT"`:             "read request: unexpected end of JSON input",
		`{"url": "` + strings.Repeat("a", 256<<10) + `"}`: "the request's URL and headers exceed 256KiB",
	} {
		if _, err := parseRequest([]byte(text)); err == nil || err.Error() != want {
			t.Errorf("%.40s: %v", text, err)
		}
	}
}

func TestTTL(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"": 0, "forever": loader.Forever, "1ms": time.Millisecond, "900ms": 900 * time.Millisecond, "1.5s": 1500 * time.Millisecond,
		"1h30m": 90 * time.Minute, "1d": 24 * time.Hour, "1.5d1h": 37 * time.Hour, "0.5h": 30 * time.Minute, "106751d": 106751 * 24 * time.Hour,
	} {
		if got, err := parseTTL(text, ttlAdvice); err != nil || got != want {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{
		"0", "0s", "0.1ms", "-1s", "+1s", "1", "1us", "5 m", "1h-30m", "1dd", ".5s", "5.s", "soon", "Forever", "300000d", "99999999999999999999h",
		"106751d9999h", "\x00", strings.Repeat("9", 100) + "d",
	} {
		if got, err := parseTTL(text, ttlAdvice); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}

// A value that is kept nowhere has no time to live, whatever its var says.
func TestNoStoreIgnoresTTL(t *testing.T) {
	p := New(roomy)
	c := p.begin(newHost(t.Context(), new(bytes.Buffer)), "")
	p.memory.setVar(Status, []byte("no-store"))
	p.memory.setVar(TTL, []byte("nonsense"))
	if r, err := c.result(0); err != nil || !r.NoStore || r.TTL != 0 {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestRetryAfter(t *testing.T) {
	p := New(roomy)
	c := p.begin(newHost(t.Context(), new(bytes.Buffer)), "")
	p.memory.setVar(Status, []byte("retry"))
	for text, want := range map[string]error{
		"5s":      &loader.Error{Kind: loader.Retry, After: 5 * time.Second},
		"forever": failed("var cocache.ttl is forever, but a retry delay must be finite"),
	} {
		p.memory.setVar(TTL, []byte(text))
		if _, err := c.result(0); !reflect.DeepEqual(err, want) {
			t.Errorf("%s: %#v", text, err)
		}
	}
}

func TestOwns(t *testing.T) {
	for name, want := range map[string]bool{hostModule: true, "extism:host/user": true, "cocache": false, "env": false, "": false} {
		if Owns(name) != want {
			t.Errorf("%q: %v", name, !want)
		}
	}
}
