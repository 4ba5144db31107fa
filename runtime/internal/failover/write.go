package failover

import (
	"time"

	"github.com/cocache/cocache/runtime/entry"
)

// Kind says how a write is repeated.
type Kind uint8

// The kinds.
const (
	Invalidate Kind = iota // invalidate the key
	Purge                  // likewise, and do not restore the key's earlier floors
	Put                    // invalidate the key unless it still holds the write ID
	Floor                  // drop a value below the version, and make the version the floor
	Tag                    // invalidate the tag
	Note                   // only the writer understands the key, such as a record of the region log
	Prefix                 // invalidate the prefix, which Key has in its stored form
)

// Write is an acknowledged change of a cache.
type Write struct {
	Kind    Kind
	Key     string      // or the tag
	ID      entry.Token // of a Put
	Version uint64      // of a Floor
}

// record is a Write with the times at which it was sent and acknowledged.
type record struct {
	Write
	sent, acked time.Time
}

// recordBytes is the size of a record without its key.
const recordBytes = 104

func (r *record) size() int { return recordBytes + len(r.Key) }

// compact reduces records, which are in the order of their acknowledgement, to one write for each
// tag, and at most one floor and one other write for each key. None is a Purge. Notes and prefixes
// come last, in their order.
func compact(records []record) []Write {
	values, floors, tags := map[string]record{}, map[string]uint64{}, map[string]bool{}
	var notes []Write
	for _, r := range records {
		switch r.Kind {
		case Note, Prefix:
			notes = append(notes, r.Write)
			continue
		case Tag:
			tags[r.Key] = true
			continue
		case Floor:
			floors[r.Key] = max(floors[r.Key], r.Version)
			continue
		case Purge:
			delete(floors, r.Key)
			r.Kind = Invalidate
		}
		// A put that is still there proves that earlier writes are too. It proves nothing about
		// one that overlapped it, which Redis may have run later.
		if previous, ok := values[r.Key]; ok && !r.sent.After(previous.acked) {
			r.Write = Write{Kind: Invalidate, Key: r.Key}
		}
		values[r.Key] = r
	}
	writes := make([]Write, 0, len(values)+len(floors)+len(tags))
	for tag := range tags {
		writes = append(writes, Write{Kind: Tag, Key: tag})
	}
	for _, r := range values {
		writes = append(writes, r.Write)
	}
	for key, version := range floors {
		writes = append(writes, Write{Kind: Floor, Key: key, Version: version})
	}
	return append(writes, notes...)
}
