package witness

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
)

// Limits on the dependencies of one loader call, including those that it inherits.
const (
	MaxInputs     = 256
	MaxInputBytes = 64 << 10 // of their keys and tags
)

// Inputs collects the dependencies of one loader call. It is safe for concurrent use.
type Inputs struct {
	mu      sync.Mutex
	deps    Dependencies
	bytes   int
	expires time.Time // of the first input to expire; zero: never
}

// Dependencies are the inputs of a finished loader call.
type Dependencies struct {
	Witnesses []entry.Witness
	TTL       time.Duration // the result must not outlive this
	// NotInL1 reports that an input is not in L1, so no other instance could verify it.
	NotInL1 bool
	// Untracked says why Witnesses is incomplete, or is nil. Then nothing may be kept.
	Untracked error
}

// Add records an input that remains valid for ttl.
func (in *Inputs) Add(ttl time.Duration, inL1 bool, witnesses ...entry.Witness) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.deps.NotInL1 = in.deps.NotInL1 || !inL1
	if expires := time.Now().Add(ttl); ttl != policy.Forever && (in.expires.IsZero() || expires.Before(in.expires)) {
		in.expires = expires
	}
	for _, w := range witnesses {
		if slices.Contains(in.deps.Witnesses, w) {
			continue
		}
		if in.bytes += len(w.Name); len(in.deps.Witnesses) == MaxInputs || in.bytes > MaxInputBytes {
			in.deps.Untracked = errTooManyInputs
			return
		}
		w.Namespace, w.Name, w.ID = strings.Clone(w.Namespace), strings.Clone(w.Name), strings.Clone(w.ID) // do not retain the input's value
		in.deps.Witnesses = append(in.deps.Witnesses, w)
	}
}

var errTooManyInputs = fmt.Errorf("its dependencies exceed the limit of %d keys and tags, or %d bytes", MaxInputs, MaxInputBytes)

// Fail records an input that cannot be tracked.
func (in *Inputs) Fail(reason error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.deps.Untracked = reason
}

// Dependencies returns what was recorded. A nil Inputs has recorded nothing.
func (in *Inputs) Dependencies() Dependencies {
	if in == nil {
		return Dependencies{TTL: policy.Forever}
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	deps := in.deps
	deps.Witnesses, deps.TTL = slices.Clip(deps.Witnesses), policy.Forever
	if !in.expires.IsZero() {
		deps.TTL = time.Until(in.expires)
	}
	return deps
}
