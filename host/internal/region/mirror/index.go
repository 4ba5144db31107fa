package mirror

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/tenants/catalog"
)

// digests has one number per bucket.
type digests [catalog.Buckets]uint64

func (d *digests) String() string {
	text, _ := binary.Append(nil, binary.BigEndian, d) // an array of numbers always encodes
	return base64.RawURLEncoding.EncodeToString(text)
}

func parseDigests(text string) (d digests, _ error) {
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(raw) != binary.Size(d) {
		return d, errors.New("digests must be 256 numbers of 8 bytes, in unpadded base64url")
	}
	_, err = binary.Decode(raw, binary.BigEndian, &d)
	return d, err
}

// item is what an instance remembers of one record.
type item struct {
	id     string // of the tenant, or the storage name of the namespace
	key    string // names the record in every region; empty if it is not shared
	digest uint64 // of the shared content; 0 if there is none
	name   string // of the tenant, or the qualified name of the namespace; empty after a deletion
	home   string // see catalog.Link
	// kind and note are the problem that the record itself states, if any.
	kind ProblemKind
	note string
}

// index has the items of one kind of record. Its zero value is empty.
type index struct {
	mu      sync.Mutex
	buckets [catalog.Buckets]map[string]item // guarded by mu; by ID
	sums    digests                          // guarded by mu; of the items' digests
	edits   digests                          // guarded by mu; counts the changes that may affect a copy
	setAt   time.Time                        // guarded by mu; when a record changed last
	changed chan struct{}                    // guarded by mu; closed at the next edit, and nil if nobody waits
}

// snapshot is the state of an index at one time.
type snapshot struct {
	sums, edits digests
	changed     <-chan struct{}
}

func (x *index) snapshot() snapshot {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.changed == nil {
		x.changed = make(chan struct{})
	}
	return snapshot{x.sums, x.edits, x.changed}
}

// set replaces the item with an ID. It removes the item if that is zero.
func (x *index) set(bucket int, id string, next item) {
	x.mu.Lock()
	defer x.mu.Unlock()
	old := x.buckets[bucket][id]
	switch {
	case old == next:
		return
	case next == item{}:
		delete(x.buckets[bucket], id)
	case x.buckets[bucket] == nil:
		x.buckets[bucket] = map[string]item{id: next}
	default:
		x.buckets[bucket][id] = next
	}
	x.sums[bucket] += next.digest - old.digest
	x.setAt = time.Now()
	x.editLocked(bucket)
}

// touch notes that a record has changed, whose item is set later.
func (x *index) touch() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.setAt = time.Now()
}

func (x *index) changedAt() time.Time {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.setAt
}

// edit notes a change that no item shows.
func (x *index) edit(bucket int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.editLocked(bucket)
}

func (x *index) editLocked(bucket int) {
	x.edits[bucket]++
	if x.changed != nil {
		close(x.changed)
		x.changed = nil
	}
}

func (x *index) items(bucket int) []item {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Collect(maps.Values(x.buckets[bucket]))
}

// all returns the items that match, in no order.
func (x *index) all(match func(item) bool) (found []item) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, bucket := range x.buckets {
		for _, i := range bucket {
			if match(i) {
				found = append(found, i)
			}
		}
	}
	return found
}

// has reports whether the index has an item with the ID and the digest of i.
func (x *index) has(bucket int, i item) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	own, exists := x.buckets[bucket][i.id]
	return exists && own.digest == i.digest
}
