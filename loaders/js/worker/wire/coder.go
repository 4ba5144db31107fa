package wire

import "encoding/binary"

// coder writes fields, or reads them, so that a message lists its fields once.
// What it reads shares the message's memory, but for texts.
type coder struct {
	reading bool
	out     []byte // when writing
	in      []byte // when reading: what is left
	items   int    // most of a list
	broken  bool   // what was read is no message; fields are zero from there on
}

func (c *coder) fail() { c.broken, c.in = true, nil }

func (c *coder) uint(n *uint64) {
	if !c.reading {
		c.out = binary.AppendUvarint(c.out, *n)
		return
	}
	v, size := binary.Uvarint(c.in)
	if size <= 0 {
		c.fail()
		return
	}
	*n, c.in = v, c.in[size:]
}

// number is a field of a smaller type; what does not fit into it is refused.
func number[T ~uint8 | ~int | ~int64](c *coder, v *T) {
	n := uint64(*v)
	if c.uint(&n); !c.reading { // the sender may still be reading what is encoded
		return
	}
	if *v = T(n); uint64(*v) != n {
		*v = 0
		c.fail()
	}
}

func (c *coder) flag(b *bool) {
	var n uint8
	if *b {
		n = 1
	}
	if number(c, &n); c.reading {
		*b = n == 1
	}
}

func (c *coder) bytes(b *[]byte) {
	n := uint64(len(*b))
	c.uint(&n)
	switch {
	case !c.reading:
		c.out = append(c.out, *b...)
	case n > uint64(len(c.in)):
		c.fail()
	default:
		*b, c.in = c.in[:n:n], c.in[n:]
	}
}

func (c *coder) text(s *string) {
	if !c.reading {
		c.out = binary.AppendUvarint(c.out, uint64(len(*s)))
		c.out = append(c.out, *s...)
		return
	}
	var b []byte
	c.bytes(&b)
	*s = string(b)
}

// list codes the length of a list and each item. A length is believed only as
// far as there are bytes for the items.
func list[T any](c *coder, items *[]T, each func(*T)) {
	n := uint64(len(*items))
	c.uint(&n)
	if c.reading {
		if n > uint64(c.items) || n > uint64(len(c.in)) {
			c.fail()
			return
		}
		*items = make([]T, n)
	}
	for i := range *items {
		each(&(*items)[i])
	}
}

// pair is an entry of a map.
type pair[V any] struct {
	name  string
	value V
}

func table[V any](c *coder, m *map[string]V, each func(*V)) {
	pairs := make([]pair[V], 0, len(*m))
	for name, v := range *m {
		pairs = append(pairs, pair[V]{name, v})
	}
	list(c, &pairs, func(p *pair[V]) {
		c.text(&p.name)
		each(&p.value)
	})
	if !c.reading {
		return
	}
	*m = make(map[string]V, len(pairs))
	for _, p := range pairs {
		(*m)[p.name] = p.value
	}
}
