package embedded

import "time"

// kind is the type of a key's value, as far as a Limit tells types apart.
type kind uint8

const (
	kindMissing kind = iota
	kindString
	kindSet
	kindOther
)

// content is what a key holds. Its strings share their memory with miniredis.
type content struct {
	value    string
	members  []string
	deadline time.Duration // on the keyspace's clock; 0 if the key does not expire
	kind     kind
}

// record describes one key as it was before the running command.
type record struct {
	key string
	content
	size         int64
	pinned       int64   // the part of size that eviction cannot free
	older, newer *record // nil unless the key can be evicted
	position     int32   // in the heap of deadlines, if it has a deadline
	written      bool    // by the running command
}

// unlink removes r from the ring of evictable records.
func (r *record) unlink() {
	if r.older != nil {
		r.older.newer, r.newer.older = r.newer, r.older
		r.older, r.newer = nil, nil
	}
}

// linkBefore adds r to the ring that next is in.
func (r *record) linkBefore(next *record) {
	r.older, r.newer = next.older, next
	r.older.newer, next.older = r, r
}

// deadlines is a [container/heap] of records. The first one expires first.
type deadlines []*record

func (h deadlines) Len() int           { return len(h) }
func (h deadlines) Less(i, j int) bool { return h[i].deadline < h[j].deadline }

func (h deadlines) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].position, h[j].position = int32(i), int32(j)
}

func (h *deadlines) Push(r any) {
	r.(*record).position = int32(len(*h))
	*h = append(*h, r.(*record))
}

func (h *deadlines) Pop() any {
	last := len(*h) - 1
	r := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return r
}
