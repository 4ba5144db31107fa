package catalog

// This file puts a follower's own tenant under the home region.

import (
	"maps"
	"slices"
)

// adopted returns the next revision of a region's own tenant as a copy of the home region's. It keeps
// its ID, and so the data of every namespace that both have with the same kind. What either region has
// revoked stays revoked. If it was a copy before, that also holds for secrets, and for unlisted tokens.
func (k keyring) adopted(own, home Record) (Record, error) {
	home, err := k.withID(home, own.ID)
	if own.Link.Former == home.Link.ID {
		home.dropRemoved(own)
		home.Link.see(own.Link.Seen)
	}
	r := own.Next()
	for _, name := range own.NamespaceNames() {
		if home.Namespaces[name] != own.Namespaces[name] {
			r.listForPurge(name)
		}
	}
	r.takeDefinition(home)
	r.Tokens, r.Secrets, r.Link, r.Adopted = home.Tokens, home.Secrets, home.Link, own.Revision
	r.revoke(home.Revoked)
	r.Revision = r.nextRevision()
	return r, err
}

// Adopt replaces this region's own tenant with the home region's tenant of that name, as the operator
// has decided. If keptFor names this region, its tokens stay valid, and the home region copies them.
func (c *Catalog) Adopt(own, home Record, keptFor string) (Record, error) {
	r, err := c.store.keys.Load().adopted(own, home)
	r.Decided = true
	if keptFor == "" {
		return r, err
	}
	if own.Link.Former == home.Link.ID {
		own.dropRemoved(home)
	}
	for _, t := range own.Tokens {
		if slices.Contains(digestsOf(r), t.digest()) || r.Revoked.Has(t) {
			continue
		}
		for slices.ContainsFunc(r.Tokens, func(other Token) bool { return other.Name == t.Name }) {
			t.Name += "-" + keptFor
		}
		t.Region, t.Issued = keptFor, r.Revision
		r.Tokens = append(slices.Clip(r.Tokens), t)
	}
	r.attribute(keptFor)
	return r, err
}

// DoubtfulTokens names the tokens that an adoption would make valid in a region which may have revoked
// them, but no longer lists that. kept says whether the follower's own tokens would stay valid.
func DoubtfulTokens(own, home Record, kept bool) (names []string) {
	add := func(from, to Record) {
		for _, t := range from.Tokens {
			if !slices.Contains(digestsOf(to), t.digest()) && !to.Revoked.Has(t) && to.Revoked.MayHaveForgotten(from, t) {
				names = append(names, t.Name)
			}
		}
	}
	if kept {
		add(own, home)
	}
	if own.Created == home.Created { // one is a copy of the other
		add(home, own)
	}
	return names
}

// Offer marks the next revision of this region's own tenant as one of the home region, which then copies it.
func (r *Record) Offer(self, home string) {
	if r.Link.ID == "" { // a new one, because the home region may have deleted an imported tenant with r's ID
		r.Link.ID, r.Link.Former = linkID(r.Name, NewID()), ""
	}
	r.Link.Home = home
	r.attribute(self)
}

// DismissUnsent forgets the unsent changes in the next revision of a record, and has their stores purged.
func (r *Record) DismissUnsent() {
	for _, name := range slices.Sorted(maps.Keys(r.Unsent.Stores)) {
		if r.Namespaces[name] == "" {
			r.listForPurge(name)
		}
	}
	r.Unsent = Unsent{}
	r.Link.Removed = []int64{r.Link.latest()} // or an older copy would report the losses again
}
