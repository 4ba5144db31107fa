package catalog

import (
	"strconv"
	"testing"
)

func TestFullListOfRevocationsKeepsTheSuspension(t *testing.T) {
	r := Record{ID: "a", Name: "shop", Revision: 10}
	r.SetSuspended(true)
	later := Revocations{Format: revocationsFormat, Tokens: map[string]int64{}}
	for i := range 2 * MaxRevocations {
		later.Tokens[strconv.Itoa(i)] = int64(100 + i)
	}
	r.revoke(later)
	if got := r.SuspendedAt(); !got.Equal(TimeOf(10)) || r.Revoked.Forgotten == 0 {
		t.Errorf("suspended at %v, with the revocations up to %d forgotten", got, r.Revoked.Forgotten)
	}
}

func TestResumptionOutranksASuspensionFromAFasterClock(t *testing.T) {
	ahead := Record{ID: "a", Name: "shop", Revision: 1000}
	ahead.SetSuspended(true)
	r := Record{ID: "b", Name: "shop", Revision: 10, Revoked: ahead.Revoked}
	r.SetSuspended(false)
	ahead.revoke(r.Revoked)
	if r.IsSuspended() || ahead.IsSuspended() {
		t.Errorf("the marks are %v", r.Revoked.Tokens)
	}
}
