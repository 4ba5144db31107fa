package catalog

// This file stores a tenant's suspension as two marks in its list of revocations: the revisions of the latest
// suspension and of the latest resumption. The later one decides.
//
// Every merge, import and copy between regions joins two lists by their higher revisions, so none loses a mark.

import "time"

const (
	// The names of the marks end in their version. No token's digest looks like them.
	suspendedMark = "suspended.v1"
	resumedMark   = "resumed.v1"
	// markOffset is added to the revisions of the marks, because a full list forgets its lowest revisions.
	markOffset = 1 << 62
)

// IsSuspended reports whether the operator has suspended the tenant.
func (r Record) IsSuspended() bool {
	return !r.Deleted && r.Revoked.Tokens[suspendedMark] > r.Revoked.Tokens[resumedMark]
}

// SuspendedAt returns the zero time unless the tenant is suspended.
func (r Record) SuspendedAt() time.Time {
	if !r.IsSuspended() {
		return time.Time{}
	}
	return TimeOf(r.Revoked.Tokens[suspendedMark] - markOffset)
}

// SetSuspended suspends or resumes the tenant in the next revision of its record.
func (r *Record) SetSuspended(suspended bool) {
	mark, opposite := suspendedMark, resumedMark
	if !suspended {
		mark, opposite = opposite, mark
	}
	at := max(r.Revision+markOffset, r.Revoked.Tokens[opposite]+1) // the opposite mark may come from a faster clock
	r.Revoked.join(Revocations{Format: revocationsFormat, Tenant: digestOfName(r.Name), Tokens: map[string]int64{mark: at}})
}

// ClearInheritedSuspension keeps a new tenant from starting with the suspension of a deleted one of its name.
func (t Turn) ClearInheritedSuspension(r *Record) {
	t.store.applyRevocations(r)
	if r.IsSuspended() {
		r.SetSuspended(false)
	}
}
