package entry

import (
	"math"
	"strings"
)

// Mark says that an entry is newer than a pending invalidation of a prefix (I34). The empty Mark
// names none.
//
// It is encoded as a dependency on a key that does not exist, with the highest generation. Releases
// that know no marks therefore read the entry, and find that this dependency holds.
type Mark string

const markName = "\x00prefix:"

// NewMark returns the mark for an invalidation's ID, which may be empty.
func NewMark(namespace, id string) Mark {
	if id == "" {
		return ""
	}
	return Mark(EncodeWitnesses([]Witness{{Namespace: namespace, Name: markName + id, Generation: math.MaxUint64}}))
}

// ID returns the ID of the invalidation, or "".
func (m Mark) ID() string {
	if m == "" {
		return ""
	}
	w, _, _ := cutWitness(string(m))
	return strings.TrimPrefix(w.Name, markName)
}

// leadingMark returns the first item of an encoded list of witnesses if that is a mark.
func leadingMark(list string) Mark {
	if !strings.HasPrefix(list, "G") {
		return ""
	}
	w, rest, ok := cutWitness(list)
	if !ok || w.Generation != math.MaxUint64 || w.ID != "" || !strings.HasPrefix(w.Name, markName) {
		return ""
	}
	return Mark(list[:len(list)-len(rest)])
}
