package catalog

// This file finds the tokens and secrets that a home region has lost.
//
// A restored record that is changed seems to have seen everything up to that change, so every copy drops the
// tokens and secrets that it lacks. Link.Removed tells which of them were removed on purpose. Its first
// element is a bound, up to which any may have been. The others are the revisions that added the later ones.

import (
	"maps"
	"slices"
)

// maxListedRemovals limits Link.Removed. Beyond it, the bound rises.
const maxListedRemovals = 16

// removals returns Link.Removed. A record that has no such list may have removed whatever it has seen.
func (r Record) removals() []int64 {
	switch {
	case len(r.Link.Removed) > 0:
		return r.Link.Removed
	case len(r.Link.Seen) > 0:
		return []int64{r.Link.latest()}
	}
	return []int64{r.Revision}
}

// joinRemovals returns a new list that covers two others.
func joinRemovals(a, b []int64) []int64 {
	bound := max(a[0], b[0])
	all := slices.DeleteFunc(slices.Concat(a, b), func(revision int64) bool { return revision < bound })
	slices.Sort(all)
	all = slices.Compact(all)
	return all[max(0, len(all)-maxListedRemovals):]
}

// NoteRemovals lists the tokens and the values of secrets that a change of the tenant has removed or replaced.
func (r *Record) NoteRemovals(before Record) {
	if len(r.Link.Seen) == 0 {
		return
	}
	removed, kept := []int64{0}, digestsOf(*r)
	for _, t := range before.Tokens {
		if !slices.Contains(kept, t.digest()) {
			removed = append(removed, t.Issued)
		}
	}
	for name, secret := range before.Secrets {
		if r.Secrets[name].Updated != secret.Updated {
			removed = append(removed, secret.Updated)
		}
	}
	own := r.Link.Removed
	r.Link.Removed = joinRemovals(before.removals(), removed)
	if len(own) > 0 { // an adoption or a dismissal has replaced the list
		r.Link.Removed = joinRemovals(r.Link.Removed, own)
	}
}

// noteLosses adds to Unsent what one copy has and another has lost. It reports whether that is news.
func (r *Record) noteLosses(has, lacks Record) (changed bool) {
	removed, kept := lacks.removals(), digestsOf(lacks)
	note := func(what, region string, revision int64) {
		onPurpose := revision <= removed[0] || slices.Contains(removed, revision)
		if lacks.hasSeen(region, revision) && !onPurpose && !slices.Contains(r.Unsent.Changes, what) {
			r.Unsent.Changes = append(slices.Clip(r.Unsent.Changes), what)
			changed = true
		}
	}
	for _, t := range has.Tokens {
		if !slices.Contains(kept, t.digest()) {
			note("token "+t.Name, t.Region, t.Issued)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(has.Secrets)) {
		if _, exists := lacks.Secrets[name]; !exists {
			note("secret "+name, has.Secrets[name].Region, has.Secrets[name].Updated)
		}
	}
	return changed
}
