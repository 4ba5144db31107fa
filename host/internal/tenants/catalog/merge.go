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
//  2. A token or secret that one copy lacks, although that copy has seen it, was removed.
//  3. The definition and each secret have the value that was written last.
//  4. The data of namespaces that only the losing definition has is purged again. A snapshot may have
//     restored it, or an instance that missed the removal may have written it.
//  5. A copy from before an adoption is void. One of another home region counts only for rules 1 and 2.
//  6. The result has the revocations and the higher generations of both, even of a void copy.
//
// Without regions, a token or secret that only the earlier copy has is dropped, because it may have been removed.
func merge(later, earlier Record) (_ Record, changed bool) {
	r, loser := later, earlier
	linked := later.Link.ID != "" && earlier.Link.ID != ""
	void := earlier.Revision <= later.Adopted || linked && later.Link.ID != earlier.Link.ID
	sameHome := !void && (!linked || later.Link.Home == earlier.Link.Home)
	switch {
	case earlier.Deleted && !later.Deleted:
		r, loser, changed = earlier, later, true
		r.revoke(later.Revoked)
	case !later.Deleted && sameHome && earlier.Updated > later.Updated:
		r.takeDefinition(earlier)
		r.Purge = earlier.Purge
		loser, changed = later, true
	}
	if !r.Deleted && !void {
		changed = r.dropRemoved(earlier) || changed
		if sameHome {
			changed = r.noteLosses(earlier, later) || changed
			changed = r.addUnseen(earlier) || changed
		}
		changed = r.Link.see(earlier.Link.Seen) || changed
		changed = r.listRemoved(earlier) || changed // a stored record may lack the list
	}
	changed = r.revoke(earlier.Revoked) || changed
	changed = r.keepGenerations(earlier) || changed
	if r.Name == "" && !loser.Deleted {
		r.Name, changed = loser.Name, true
	}
	for _, name := range loser.NamespaceNames() {
		if _, kept := r.Namespaces[name]; !kept && !slices.Contains(r.Purge, name) && r.Unsent.Stores[name] == "" {
			r.Purge, changed = append(slices.Clone(r.Purge), name), true
		}
	}
	if changed {
		r.Revision = later.Revision + 1 // not the time: every instance must get the same result
	}
	return r, changed
}

// takeDefinition is Define with the definition's version and author.
func (r *Record) takeDefinition(from Record) {
	r.Define(from)
	r.Version, r.Updated, r.UpdatedBy = from.Version, from.Updated, from.UpdatedBy
}

// dropRemoved removes the tokens and secrets that another copy has seen and no longer has.
func (r *Record) dropRemoved(other Record) (changed bool) {
	r.noteLosses(*r, other)
	before, kept := len(r.Tokens)+len(r.Secrets), digestsOf(other)
	r.Tokens = slices.DeleteFunc(slices.Clone(r.Tokens), func(t Token) bool {
		return other.hasSeen(t.Region, t.Issued) && !slices.Contains(kept, t.digest())
	})
	r.Secrets = maps.Clone(r.Secrets)
	maps.DeleteFunc(r.Secrets, func(name string, secret Secret) bool {
		_, exists := other.Secrets[name]
		return !exists && other.hasSeen(secret.Region, secret.Updated)
	})
	changed = len(r.Tokens)+len(r.Secrets) < before
	if len(r.Link.Seen) > 0 && (changed || other.Link.latest() > r.Link.latest()) {
		r.Link.Removed = joinRemovals(r.removals(), other.removals())
	}
	return changed
}

// addUnseen adds the tokens and secrets of another copy that r has never seen, and the later values of its secrets.
func (r *Record) addUnseen(other Record) (changed bool) {
	for _, t := range other.Tokens {
		if !r.hasSeen(t.Region, t.Issued) && !slices.Contains(digestsOf(*r), t.digest()) {
			r.Tokens, changed = append(slices.Clip(r.Tokens), t), true
		}
	}
	secrets := map[string]Secret{}
	maps.Copy(secrets, r.Secrets)
	for name, secret := range other.Secrets {
		own, exists := secrets[name]
		if exists && secret.Updated > own.Updated || !exists && !r.hasSeen(secret.Region, secret.Updated) {
			secrets[name] = secret
			r.Secrets, changed = secrets, true
		}
	}
	return changed
}
