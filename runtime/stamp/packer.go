package stamp

import (
	"encoding/binary"
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

// A packed Guard has its start, and then its lists. One that never holds has the start 0. A list has the ID of
// its table, the lengths of its hashes and of its keys, and then those.
const (
	numberBytes     = 8
	listHeaderBytes = numberBytes + 2*wordBytes
)

// Packer turns Guards into strings, which the garbage collector need not scan. Only the Packer that made
// such a string can read it. The zero Packer is ready to use, and safe for concurrent use.
type Packer struct {
	tables atomic.Pointer[[]*Table] // that its Guards watch
	adding sync.Mutex

	recheckedAt atomic.Uint64 // the Time of the last answer true from NeedsRecheck
}

// Pack returns "" for a nil Guard.
func (p *Packer) Pack(g *Guard) string {
	if g == nil {
		return ""
	}
	if g.incomplete {
		return string(make([]byte, numberBytes))
	}
	packed := make([]byte, 0, numberBytes+g.Size())
	packed = binary.LittleEndian.AppendUint64(packed, uint64(g.since))
	for _, list := range g.lists {
		if p.table(list.table.id) == nil {
			p.add(list.table)
		}
		packed = binary.LittleEndian.AppendUint64(packed, list.table.id)
		packed = binary.LittleEndian.AppendUint32(packed, uint32(len(list.hashes)))
		packed = binary.LittleEndian.AppendUint32(packed, uint32(len(list.keys)))
		packed = append(append(packed, list.hashes...), list.keys...)
	}
	return string(packed)
}

// add also forgets the retired tables. The Guards that watch those no longer hold.
func (p *Packer) add(t *Table) {
	p.adding.Lock()
	defer p.adding.Unlock()
	var tables []*Table
	if old := p.tables.Load(); old != nil {
		tables = slices.DeleteFunc(slices.Clone(*old), func(known *Table) bool { return known == t || known.retired.Load() })
	}
	p.tables.Store(new(append(tables, t)))
}

func (p *Packer) table(id uint64) *Table {
	if tables := p.tables.Load(); tables != nil {
		for _, t := range *tables {
			if t.id == id {
				return t
			}
		}
	}
	return nil
}

// Recheck is Guard.Holds for a packed Guard. checked starts at 0, and is for how long after its start
// the Guard is known to have held. Recheck advances it, so that the Guard outlasts the history of invalidations.
func (p *Packer) Recheck(packed string, checked *atomic.Uint32) bool {
	if packed == "" {
		return true
	}
	start, worst := Time(firstNumber(packed)), untouched
	since := start + Time(checked.Load())
	now := Now() // before the check, which may miss a later bump
	for rest := packed[numberBytes:]; rest != ""; {
		var table *Table
		var hashes, keys string
		if table, hashes, keys, rest = p.cutList(rest); table == nil {
			return false
		}
		worst = max(worst, table.check(hashes, keys, since))
	}
	if worst == passedBy { // other hits write nothing, so that cores do not compete for a cache line
		checked.Store(uint32(min(now-start, math.MaxUint32)))
	}
	return start != 0 && worst != invalidated
}

// NeedsRecheck reports that Recheck should now be called for all Guards, because a quarter of the history has
// been overwritten since it last did so. It reports false while there are no Guards.
func (p *Packer) NeedsRecheck() bool {
	last, now := p.recheckedAt.Load(), uint64(Now())
	return now > last+historySize/4 && p.tables.Load() != nil && p.recheckedAt.CompareAndSwap(last, now)
}

// Unpack reverses Pack.
func (p *Packer) Unpack(packed string) *Guard {
	if packed == "" {
		return nil
	}
	g := NewGuard(Time(firstNumber(packed)))
	g.incomplete = g.since == 0
	for rest := packed[numberBytes:]; rest != ""; {
		var table *Table
		var hashes, keys string
		if table, hashes, keys, rest = p.cutList(rest); table == nil {
			g.Break()
		} else {
			g.lists = append(g.lists, watchList{table, []byte(hashes), []byte(keys)})
		}
	}
	return g
}

// cutList reads the first of the lists. Its table is nil if the Packer has forgotten that.
func (p *Packer) cutList(lists string) (table *Table, hashes, keys, rest string) {
	keysAt := listHeaderBytes + firstWord(lists[numberBytes:])
	end := keysAt + firstWord(lists[numberBytes+wordBytes:])
	return p.table(firstNumber(lists)), lists[listHeaderBytes:keysAt], lists[keysAt:end], lists[end:]
}

func firstNumber(packed string) uint64 {
	return binary.LittleEndian.Uint64([]byte(packed[:numberBytes]))
}
