package segments

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func put(s *Store, key, value string) { s.Put(&Record{Key: key, Value: value}, nil) }

func valueOf(s *Store, key string) string {
	if e, ok := s.Find(key); ok {
		return e.Value()
	}
	return "-"
}

// check compares the store's counts with its segments and its index.
func check(t *testing.T, s *Store) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	var bytes, memory int64
	var segments, indexed int
	for _, q := range []*queue{&s.small, &s.main} {
		var counted queue
		for g := q.first; g != nil; g = g.next {
			live := 0
			for e := range g.entries {
				if found, _ := s.Find(e.Key()); found != e {
					t.Fatalf("the index lacks the entry of %q", e.Key())
				}
				counted.count(e, 1)
				live += e.size()
				bytes += e.contentBytes()
			}
			isSparse := g != q.open && g.hand == 0 && g.live < g.used/4*3
			if live != int(g.live) || live == 0 || isSparse || g.queue != q || s.directory.get(g.number) != g {
				t.Fatalf("segment %d has %d live bytes of %d, and counts %d", g.number, live, g.used, g.live)
			}
			memory += g.memory()
			segments++
		}
		if counted.entries != q.entries || counted.bytes != q.bytes {
			t.Fatalf("a queue has %d entries of %d bytes, and counts %d of %d", counted.entries, counted.bytes, q.entries, q.bytes)
		}
	}
	for i := range s.index.tables {
		if table := s.index.tables[i].Load(); table != nil {
			indexed += int(table.live)
		}
	}
	if bytes != s.bytes || memory != s.segmentMemory || segments != s.directory.count() || indexed != s.entries() {
		t.Fatalf("%d bytes, %d of memory, %d segments and %d slots; the store counts %d, %d, %d and %d",
			bytes, memory, segments, indexed, s.bytes, s.segmentMemory, s.directory.count(), s.entries())
	}
}

func TestAHeaderHasNoPointers(t *testing.T) {
	var visit func(reflect.Type)
	visit = func(of reflect.Type) {
		switch kind := of.Kind(); {
		case kind == reflect.Struct:
			for field := range of.Fields() {
				visit(field.Type)
			}
		case kind == reflect.Array:
			visit(of.Elem())
		case kind > reflect.Uint64:
			t.Errorf("a header has a %v", of)
		}
	}
	visit(reflect.TypeFor[Header]())
}

func TestARecordComesBackWhole(t *testing.T) {
	large := strings.Repeat("l", MaxCopied+1)
	for name, r := range map[string]Record{
		"empty": {},
		"every field": {Key: "k", ContentType: "c", Digest: "d", Guard: "g", ETag: "e", Gzip: "z", Value: "v",
			Until: 1, Asked: 2, RefreshAt: 3, Filtered: 4, Constants: Constants{L1Until: 5, Version: 6, WriteID: [24]byte{9}, Kind: 7, Flags: 8}},
		"large value":     {Key: "k", Gzip: "z", Value: large},
		"both large":      {Key: "k", Gzip: large + "z", Value: large},
		"beyond segments": {Key: strings.Repeat("k", 2*maxSegmentBytes), Value: "v"},
	} {
		var s Store
		s.Put(&r, nil)
		if e, ok := s.Find(r.Key); !ok || e.Record() != r {
			t.Errorf("%s: found %v", name, ok)
		}
		check(t, &s)
	}
}

// versionedValue names its key and version in every part, so that foreign bytes cannot pass for it.
func versionedValue(key string, version int64) string {
	unit := fmt.Sprintf("<%s %d>", key, version)
	repeats := []int{0, 1, 3, 10, 40, 100, 300, 1500}[uint64(version)*2654435761>>8%8]
	return strings.Repeat(unit, repeats)
}

// Each writer owns some keys, and keeps a plain map of them. Readers check every key, and keep values to
// check them again later.
func TestTheStoreAgreesWithAMap(t *testing.T) {
	const writers, keysPerWriter, steps = 3, 400, 15_000
	for seed, limits := range []Limits{{}, {Entries: 300}, {Bytes: 400 << 10}} {
		var reported atomic.Int64
		s := &Store{Resized: func(change int64) { reported.Add(change) }}
		s.SetLimits(limits)
		evicts := limits != Limits{}
		var floors [writers * keysPerWriter]atomic.Int64 // no reader may see a lower version
		var writing, reading sync.WaitGroup
		var done atomic.Bool

		for w := range writers {
			writing.Go(func() {
				random := rand.New(rand.NewPCG(uint64(seed), uint64(w)))
				model := map[string]string{}
				for version := int64(1); version <= steps && !t.Failed(); version++ {
					n := w*keysPerWriter + random.IntN(keysPerWriter)
					key := strconv.Itoa(n)
					switch choice := random.IntN(1000); {
					case choice < 550:
						model[key] = versionedValue(key, version)
						s.Put(&Record{Key: key, Value: model[key], Until: version}, nil)
						floors[n].Store(version)
					case choice < 800:
						delete(model, key)
						s.Delete(key)
						floors[n].Store(version)
					case choice < 900:
						s.Rewrite(key, func(Entry) bool { return true }, func(r *Record) { r.ETag = key })
					case choice < 902:
						for range s.Sweep(func(e Entry) bool { return e.Key() != key || !evicts }) {
						}
					case choice < 910 && evicts:
						s.Shrink(20 << 10)
					}
					want, present := model[key]
					if e, found := s.Find(key); found && (!present || e.Value() != want) || !found && present && !evicts {
						t.Errorf("seed %d, step %d: key %s is found: %v, and in the map: %v", seed, version, key, found, present)
					}
				}
			})
		}
		for r := range 2 {
			reading.Go(func() {
				random := rand.New(rand.NewPCG(uint64(seed), uint64(writers+r)))
				var held [64]Record
				for !done.Load() {
					n := random.IntN(len(floors))
					key, floor := strconv.Itoa(n), floors[n].Load()
					e, ok := s.Find(key)
					if !ok {
						continue
					}
					e.Touch()
					now, earlier := e.Record(), &held[n%len(held)]
					if now.Key != key || now.Until < floor || now.Value != versionedValue(key, now.Until) ||
						earlier.Value != versionedValue(earlier.Key, earlier.Until) {
						t.Errorf("seed %d: key %s from version %d on has version %d of key %s, or a value has changed", seed, key, floor, now.Until, now.Key)
						return
					}
					*earlier = now
				}
			})
		}
		writing.Wait()
		done.Store(true)
		reading.Wait()
		check(t, s)
		if stats := s.Stats(); stats.Memory != reported.Load() || stats.Evicted > 0 != evicts || s.exceedsLimits() {
			t.Errorf("seed %d: %+v, and %d bytes were reported", seed, stats, reported.Load())
		}
	}
}

// If the read is delayed anywhere, its segment's number goes to a segment with a forged entry at the same offset (I38).
func TestAReaderNeverTakesAValueForAnEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Store
		for i := range 100 {
			put(&s, "filler "+strconv.Itoa(i), "v")
		}
		var victim Entry
		var key string
		for i := 0; victim.Header == nil || victim.segment.ref(victim).offset() < 2*headerSize; i++ {
			key = "victim " + strconv.Itoa(i)
			put(&s, key, "true")
			victim, _ = s.Find(key)
		}
		place := victim.segment.ref(victim)
		forged := newSegment(1 << 10)
		forged.append(&Record{Key: key, Value: "forged"}, 0)

		read := make(chan string, 1)
		go func() { read <- valueOf(&s, key) }()
		synctest.Wait()
		s.Clear()
		padding, large := strings.Repeat("\x00", place.offset()-headerSize-1), strings.Repeat("z", MaxCopied+1)
		for i := range place.number() { // each gets a segment of its own
			s.Put(&Record{Key: string(rune('!' + i)), Gzip: large, Value: padding + string(forged.data)}, nil)
		}
		if at := s.directory.get(place.number()).entry(place.offset()); at.Key() != key {
			t.Fatalf("the forged entry is not at %v", place)
		}
		if got := <-read; got == "forged" {
			t.Error("the reader got the bytes of another key")
		}
	})
}

func TestACompactionBringsNothingBack(t *testing.T) {
	var s Store
	for i := range 1000 {
		put(&s, strconv.Itoa(i), "v")
	}
	before := s.Stats().Memory
	for i := 0; i < 1000; i += 2 {
		s.Delete(strconv.Itoa(i))
	}
	for i := range 1000 {
		if got, want := valueOf(&s, strconv.Itoa(i)), []string{"-", "v"}[i%2]; got != want {
			t.Fatalf("key %d = %q, want %q", i, got, want)
		}
	}
	if after := s.Stats().Memory; after > before*4/5 {
		t.Errorf("half of the entries take %d of %d bytes", after, before)
	}
}

func TestReplacingAKeyOftenTakesNoMemory(t *testing.T) {
	var s Store
	value := strings.Repeat("v", 1000)
	for i := range 2000 {
		put(&s, strconv.Itoa(i), value)
		for range 20 {
			put(&s, "hot", value)
		}
	}
	check(t, &s)
	if stats := s.Stats(); stats.Memory > stats.Bytes*8/5 {
		t.Errorf("%+v", stats)
	}
}

func TestMemoryIsWhatTheHeapHolds(t *testing.T) {
	live := func() (bytes int64, objects uint64) {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc), m.HeapObjects
	}
	sizeClassEnds() // its first call allocates objects that belong to no store
	for size, entriesPerObject := range map[int]float64{10: 100, 1400: 15, 5000: 5, 8400: 0.33, 17_000: 0.33, 33_000: 0.3, 100_000: 0.3} {
		bytesBefore, objectsBefore := live()
		var s Store
		for i := 0; i < 100_000 && s.Stats().Memory < 30<<20; i++ {
			put(&s, strconv.Itoa(i), strings.Repeat("v", size))
		}
		bytes, objects := live()
		stats := s.Stats()
		if ratio := float64(stats.Memory) / float64(bytes-bytesBefore); ratio < 0.97 || ratio > 1.03 {
			t.Errorf("values of %d bytes: the store counts %.2f of its heap", size, ratio)
		}
		if got := float64(stats.Entries) / float64(objects-objectsBefore); got < entriesPerObject {
			t.Errorf("values of %d bytes: %.2f entries per object", size, got)
		}
	}
}

func TestASweptStoreKeepsNoTables(t *testing.T) {
	var s Store
	for i := range 50_000 {
		put(&s, strconv.Itoa(i), "v")
	}
	for range s.Sweep(func(e Entry) bool { return e.Key() == "7" }) {
	}
	check(t, &s)
	if stats := s.Stats(); valueOf(&s, "7") != "v" || stats.Entries != 1 || stats.Memory > 2*maxSegmentBytes {
		t.Errorf("%+v", stats)
	}
}

func TestAnEvictionAmongPopularEntriesIsShort(t *testing.T) {
	const entries = 20 * sparedPerHit
	var s Store
	s.SetLimits(Limits{Entries: entries})
	for i := range entries {
		put(&s, strconv.Itoa(i), "v")
		e, _ := s.Find(strconv.Itoa(i))
		for range maxHits {
			e.Touch()
		}
	}
	put(&s, "one more", "v")
	visited := 0
	for range s.Sweep(func(e Entry) bool {
		if e.hits() < maxHits {
			visited++
		}
		return true
	}) {
	}
	if visited > maxHits*sparedPerHit+1 || s.Stats().Evicted != 1 {
		t.Errorf("the eviction visited %d entries: %+v", visited, s.Stats())
	}
}

func TestManyPopularEntriesInARowSurvive(t *testing.T) {
	const popular, others = 10 * sparedPerHit, 40 * sparedPerHit
	for name, evict := range map[string]func(*Store){
		"a scan": func(s *Store) {
			for i := range 2 * others {
				put(s, "scanned "+strconv.Itoa(i), "v")
			}
		},
		"a smaller budget": func(s *Store) { s.Shrink(s.Stats().Memory / 2) },
	} {
		var s Store
		s.SetLimits(Limits{Entries: popular + others})
		for i := range popular + others {
			put(&s, strconv.Itoa(i), "v")
			if e, _ := s.Find(strconv.Itoa(i)); i < popular {
				e.Touch()
			}
		}
		evict(&s)
		for i := range popular {
			if _, ok := s.Find(strconv.Itoa(i)); !ok {
				t.Fatalf("%s has displaced entry %d", name, i)
			}
		}
	}
}

func TestALargeNewEntryDisplacesNoPopularOnes(t *testing.T) {
	var s Store
	s.SetLimits(Limits{Bytes: 100_000})
	value := strings.Repeat("v", 1000)
	for range 3 {
		for i := range 120 {
			key := strconv.Itoa(i)
			if e, ok := s.Find(key); ok {
				e.Touch()
			} else {
				put(&s, key, value)
			}
		}
	}
	put(&s, "large", strings.Repeat("v", 99_000))
	if stats := s.Stats(); stats.Entries < 80 {
		t.Errorf("%+v", stats)
	}
}
