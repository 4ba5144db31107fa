package stamp

import (
	"encoding/binary"
	"slices"
	"unsafe"
)

// Guard detects invalidations of the keys and tags that a value depends on. Unlike a
// Stamp it can be built after the read, when those are known. A nil Guard always holds.
type Guard struct {
	since      Time
	incomplete bool
	lists      []watchList
}

// watchList is what a Guard watches in one table.
type watchList struct {
	table  *Table
	hashes []byte // of the keys and tags
	keys   []byte // for comparisons with prefixes; each follows its length
}

// wordBytes is the size of a hash or a length in a watchList.
const wordBytes = 4

// NewGuard returns a Guard for a value whose read began at since.
func NewGuard(since Time) *Guard { return &Guard{since: since} }

// Watch adds a key. It must not be called once the Guard is shared.
func (g *Guard) Watch(t *Table, key string) {
	list := g.addHash(t, key)
	list.keys = append(binary.LittleEndian.AppendUint32(list.keys, uint32(len(key))), key...)
}

// WatchTag is Watch for the name under which a tag is bumped. No prefix applies to it.
func (g *Guard) WatchTag(t *Table, name string) { g.addHash(t, name) }

func (g *Guard) addHash(t *Table, name string) *watchList {
	i := slices.IndexFunc(g.lists, func(list watchList) bool { return list.table == t })
	if i < 0 {
		i = len(g.lists)
		g.lists = append(g.lists, watchList{table: t})
	}
	list := &g.lists[i]
	list.hashes = binary.LittleEndian.AppendUint32(list.hashes, t.hashOf(name))
	return list
}

// Size returns the bytes that the watched keys take in a packed Guard.
func (g *Guard) Size() (size int) {
	if g == nil {
		return 0
	}
	for _, list := range g.lists {
		size += listHeaderBytes + len(list.hashes) + len(list.keys)
	}
	return size
}

// Break records that the value depends on something that cannot be watched, so the Guard
// never holds. It must not be called once the Guard is shared.
func (g *Guard) Break() { g.incomplete = true }

// Holds reports whether nothing that the Guard watches was bumped after the read began.
func (g *Guard) Holds() bool {
	if g == nil {
		return true
	}
	for _, list := range g.lists {
		if list.table.check(textOf(list.hashes), textOf(list.keys), g.since) == invalidated {
			return false
		}
	}
	return !g.incomplete
}

// Covers reports whether the value reflects every invalidation made up to t.
func (g *Guard) Covers(t Time) bool { return g == nil || g.since >= t || g.Holds() }

// verdict is the result of a check, from best to worst.
type verdict uint8

const (
	untouched   verdict = iota
	passedBy            // other keys were invalidated, and it took the history to tell
	invalidated         // or the history no longer tells
)

// check says what has happened after since to the contents of a watchList.
func (t *Table) check(hashes, keys string, since Time) (v verdict) {
	if Time(t.reset.Load()) > since {
		return invalidated
	}
	for ; len(hashes) >= wordBytes; hashes = hashes[wordBytes:] {
		hash := firstWord(hashes)
		if last := t.lastBump(hash % Stripes); last > since {
			if mayHaveBump(last, hash, since) {
				return invalidated
			}
			v = passedBy
		}
	}
	prefixes := t.prefixes.Load()
	for keys != "" && prefixes.latest > since {
		end := wordBytes + firstWord(keys)
		if prefixes.mayMatch(keys[wordBytes:end], since) {
			return invalidated
		}
		keys = keys[end:]
		v = passedBy
	}
	return v
}

func firstWord(text string) uint32 { return binary.LittleEndian.Uint32([]byte(text[:wordBytes])) }

func textOf(unchanging []byte) string {
	return unsafe.String(unsafe.SliceData(unchanging), len(unchanging))
}
