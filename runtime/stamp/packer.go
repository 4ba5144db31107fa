package stamp

import (
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
)

// A packed Guard is a sequence of numbers: its start, and then each stripe together with the ID of its table.
// One that never holds has the start 0.
const numberBytes = 8

// Packer turns Guards into strings, which the garbage collector need not scan. Only the Packer that made
// such a string can read it. The zero Packer is ready to use, and safe for concurrent use.
type Packer struct {
	tables atomic.Pointer[[]*Table] // that its Guards watch
	adding sync.Mutex
}

// Pack returns "" for a nil Guard.
func (p *Packer) Pack(g *Guard) string {
	if g == nil {
		return ""
	}
	if g.incomplete {
		return string(make([]byte, numberBytes))
	}
	packed := make([]byte, 0, numberBytes*(1+len(g.stripes)))
	packed = binary.LittleEndian.AppendUint64(packed, uint64(g.since))
	for _, s := range g.stripes {
		if p.table(s.table.id) == nil {
			p.add(s.table)
		}
		packed = binary.LittleEndian.AppendUint64(packed, s.table.id*Stripes+uint64(s.number))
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

// Holds is Guard.Holds for a packed Guard.
func (p *Packer) Holds(packed string) bool {
	if packed == "" {
		return true
	}
	since := Time(firstNumber(packed))
	for rest := packed[numberBytes:]; rest != ""; rest = rest[numberBytes:] {
		if s := p.firstStripe(rest); s.table == nil || s.bumpedAfter(since) {
			return false
		}
	}
	return since != 0
}

// Unpack reverses Pack.
func (p *Packer) Unpack(packed string) *Guard {
	if packed == "" {
		return nil
	}
	g := NewGuard(Time(firstNumber(packed)))
	g.incomplete = g.since == 0
	for rest := packed[numberBytes:]; rest != ""; rest = rest[numberBytes:] {
		if s := p.firstStripe(rest); s.table == nil {
			g.Break()
		} else {
			g.stripes = append(g.stripes, s)
		}
	}
	return g
}

func (p *Packer) firstStripe(packed string) watched {
	n := firstNumber(packed)
	return watched{table: p.table(n / Stripes), number: uint32(n % Stripes)}
}

func firstNumber(packed string) uint64 {
	return binary.LittleEndian.Uint64([]byte(packed[:numberBytes]))
}
