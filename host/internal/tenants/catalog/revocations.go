package catalog

// This file keeps a revoked token from returning with a copy that merge cannot relate to the tenant's
// record: an export, or the tenant of another region. The rules are:
//
//  1. A token that leaves a record is listed in it. A deletion keeps the list, and revokes nothing.
//  2. A tenant gets the lists of its other copies, and of the deleted tenants of its name. It keeps no listed token.
//  3. A list is bounded. The tokens of a copy that may be older than a forgotten revocation count as revoked.

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
)

const (
	revocationsFormat = 1
	// MaxRevocations is how many revoked tokens are listed for a name.
	MaxRevocations = 1000
)

// Revocations lists the revoked tokens of the tenants that have had one name. Its map is never modified.
type Revocations struct {
	Format int `json:"v"`
	// Tenant is a digest of the name, because the record of a deleted tenant loses that.
	Tenant string `json:"tenant"`
	// Tokens has the revision that revoked each token, by the start of its digest. It also has the marks
	// of a suspension (see suspension.go).
	Tokens map[string]int64 `json:"tokens,omitempty"`
	// Forgotten is the revision of the latest revocation that Tokens no longer has.
	Forgotten int64 `json:"forgotten,omitempty"`
}

func shortDigest(digest [sha256.Size]byte) string { return hex.EncodeToString(digest[:8]) }

func digestOfName(name string) string { return shortDigest(sha256.Sum256([]byte(name))) }

// Has reports whether a token is listed.
func (v Revocations) Has(t Token) bool { return v.Tokens[shortDigest(t.digest())] != 0 }

// join adds another list, and reports whether that has changed v.
func (v *Revocations) join(other Revocations) (changed bool) {
	if other.Format == 0 {
		return false
	}
	tokens, forgotten := map[string]int64{}, max(v.Forgotten, other.Forgotten)
	maps.Copy(tokens, v.Tokens)
	for digest, revision := range other.Tokens {
		tokens[digest] = max(tokens[digest], revision)
	}
	if excess := len(tokens) - MaxRevocations; excess > 0 {
		forgotten = max(forgotten, slices.Sorted(maps.Values(tokens))[excess-1])
	}
	maps.DeleteFunc(tokens, func(_ string, revision int64) bool { return revision <= forgotten })
	changed = forgotten != v.Forgotten || !maps.Equal(tokens, v.Tokens)
	*v = Revocations{Format: revocationsFormat, Tenant: cmp.Or(v.Tenant, other.Tenant), Tokens: tokens, Forgotten: forgotten}
	return changed
}

// revoke adds a list to that of r, and removes the listed tokens. It reports whether that has changed r.
func (r *Record) revoke(list Revocations) (changed bool) {
	changed = r.Revoked.join(list)
	if slices.ContainsFunc(r.Tokens, r.Revoked.Has) {
		r.Tokens = slices.DeleteFunc(slices.Clone(r.Tokens), r.Revoked.Has)
		return true
	}
	return changed
}

// listRemoved applies rule 1 to the tokens of another copy. It leaves out those that have expired.
func (r *Record) listRemoved(other Record) (changed bool) {
	removed, kept := map[string]int64{}, digestsOf(*r)
	for _, t := range other.Tokens {
		expired := t.Expires != 0 && t.Expires < r.Revision
		if !r.Deleted && !expired && !slices.Contains(kept, t.digest()) && !r.Revoked.Has(t) {
			removed[shortDigest(t.digest())] = r.Revision
		}
	}
	return len(removed) > 0 && r.revoke(Revocations{Format: revocationsFormat, Tenant: digestOfName(r.Name), Tokens: removed})
}

// MayHaveForgotten reports whether a token of another copy may be among the revocations that v no longer lists.
func (v Revocations) MayHaveForgotten(from Record, t Token) bool {
	if t.Issued > v.Forgotten || from.Revoked.Forgotten == v.Forgotten {
		return false
	}
	return !slices.Contains(slices.Collect(maps.Values(from.Revoked.Tokens)), v.Forgotten) // or the copy has seen them all
}

// nameRevocations joins the lists of the deleted tenants of one name.
type nameRevocations struct {
	Revocations
	name string // empty until a record has shown it
}

// applyRevocations applies rule 2 to a record that is about to be installed. It needs the turn.
func (s *store) applyRevocations(r *Record) (changed bool) {
	return !r.Deleted && r.revoke(s.revocations[digestOfName(r.Name)].Revocations)
}

// noteRevocations applies rule 2 to the tenant that has the name of an installed deletion. It needs the turn.
func (s *store) noteRevocations(r Record) {
	if r.Revoked.Format == 0 {
		return
	}
	all := s.revocations[r.Revoked.Tenant]
	all.name = cmp.Or(r.Name, all.name)
	changed := r.Deleted && all.join(r.Revoked)
	s.revocations[r.Revoked.Tenant] = all
	if e := s.names.owner(all.name); changed && e != nil {
		s.accept(e.Stored, e.Record())
	}
}

// DropRevoked applies rules 2 and 3 to the copy of a tenant that this region does not have. It returns the
// names of the tokens that are listed, and of those that may have been.
func (t Turn) DropRevoked(r *Record) (revoked, doubtful []string) {
	list, from := t.store.revocations[digestOfName(r.Name)], *r
	r.Tokens = slices.DeleteFunc(slices.Clone(r.Tokens), func(token Token) bool {
		switch {
		case list.Has(token):
			revoked = append(revoked, token.Name)
		case list.MayHaveForgotten(from, token):
			doubtful = append(doubtful, token.Name)
		default:
			return false
		}
		return true
	})
	return revoked, doubtful
}
