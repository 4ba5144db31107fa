package explain

import "slices"

// Validity is what an entry in L1 depends on besides its own key.
type Validity struct {
	Witnesses []Witness
	// Obsolete says why reads treat the entry as a miss. It is empty for a valid entry.
	Obsolete Cause
	// Prefix is the invalidated prefix if Obsolete is ByPrefix. It is shorter than the one that was
	// asked for if several were merged.
	Prefix string
}

// Cause is why an entry is obsolete.
type Cause string

const (
	ByWitness    Cause = "witness"    // a tag or dependency has changed
	ByGeneration Cause = "generation" // an earlier deployment of the loader wrote it
	ByUntracked  Cause = "untracked"  // its writer did not record tags
	ByPrefix     Cause = "prefix"     // a prefix of its key was invalidated
)

// Witness is a tag or a key that an entry depends on.
type Witness struct {
	Tag       bool // Name is a tag, not a key
	Namespace string
	Name      string
	State     WitnessState
}

// WitnessState says whether a witness is as it was when the entry was written.
type WitnessState string

const (
	Holds     WitnessState = "holds"
	Changed   WitnessState = "changed" // invalidated, rewritten or evicted
	Renewed   WitnessState = "renewed" // loaded again without an invalidation
	Queued    WitnessState = "pending" // this instance has queued its invalidation
	Unchecked WitnessState = "unknown" // Redis could not tell

	// TagExpired is the state of a tag that was expired. Its entries keep their grace period.
	TagExpired WitnessState = "expired"
)

// Has reports whether a witness is in the given state. A nil Validity has no witnesses.
func (v *Validity) Has(state WitnessState) bool {
	return v != nil && slices.ContainsFunc(v.Witnesses, func(w Witness) bool { return w.State == state })
}

var pastObsolete = map[Cause]Next{
	ByWitness:    {"loader", "a tag or dependency of the entry has changed; a read takes the lease and calls the loader"},
	ByGeneration: {"loader", "an earlier deployment of the loader wrote the entry; a read takes the lease and calls the loader"},
	ByPrefix:     {"loader", "a prefix of the key was invalidated; a read takes the lease and calls the loader"},
	ByUntracked:  {"loader", "an instance without tags: true wrote the entry; a read takes the lease and calls the loader"},
}

var pastExpiredTag = Next{"loader", "a tag of the entry was expired, and the entry has no grace period, or that has ended; a read waits for the loader"}
