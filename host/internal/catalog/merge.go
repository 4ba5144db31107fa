package catalog

import (
	"maps"
	"slices"
)

// merge combines two copies of a record, of which later has the higher revision. It reports
// whether the result differs from later. That happens only if the copies were changed independently,
// after Redis had lost data, or if the earlier one has missed a removal. The rules are:
//
//  1. A deletion is final.
//  2. A token or secret that the earlier copy lacks, although it is older than that copy, was removed.
//  3. The definition and each secret have the value that was written last.
//  4. The data of namespaces that only the losing definition has is purged again. A snapshot may have
//     restored it, or an instance that missed the removal may have written it.
//
// A token or secret that only the earlier copy has is dropped, because it may have been removed.
func merge(later, earlier Record) (_ Record, changed bool) {
	r, loser := later, earlier
	switch {
	case earlier.Deleted && !later.Deleted:
		r, loser, changed = earlier, later, true
	case !later.Deleted && earlier.Updated > later.Updated:
		r.Define(earlier)
		r.Version, r.Updated, r.UpdatedBy, r.Purge = earlier.Version, earlier.Updated, earlier.UpdatedBy, earlier.Purge
		loser, changed = later, true
	}
	r.Tokens = slices.DeleteFunc(slices.Clone(r.Tokens), func(t Token) bool {
		revoked := t.Issued <= earlier.Revision && !slices.Contains(digestsOf(earlier), t.digest())
		changed = changed || revoked
		return revoked
	})
	r.Secrets = maps.Clone(r.Secrets)
	for name, secret := range r.Secrets {
		if other, exists := earlier.Secrets[name]; other.Updated > secret.Updated {
			r.Secrets[name], changed = other, true
		} else if !exists && secret.Updated <= earlier.Revision {
			delete(r.Secrets, name)
			changed = true
		}
	}
	if r.Name == "" && !loser.Deleted {
		r.Name, changed = loser.Name, true
	}
	for _, name := range loser.NamespaceNames() {
		if _, kept := r.Namespaces[name]; !kept && !slices.Contains(r.Purge, name) {
			r.Purge, changed = append(slices.Clone(r.Purge), name), true
		}
	}
	if changed {
		r.Revision = later.Revision + 1 // not the time: every instance must get the same result
	}
	return r, changed
}
