package catalog

// This file decides what a region takes from the records of another. The rules are:
//
//  1. Deletions, revoked tokens and deleted secrets count, whichever region has them.
//  2. Two copies of the same home region are merged, so a home that has lost data gets it back.
//  3. A follower's copy from another home region gives way to the current home's, and notes what it loses.
//  4. A follower's own tenant is never changed. It is adopted if it equals the home's, or by the operator.

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// Exchange is one bucket of the records of two regions.
type Exchange struct {
	Local, Remote []Record
	// Self is this region, and Home the home region of its configuration.
	Self, Home string
	// Authoritative is set if Remote is the whole bucket of the home region.
	Authoritative bool
	// RemovalsOnly restricts the result to rule 1.
	RemovalsOnly bool
}

// Reconcile returns the records to write. differing says, by name, how this region's own tenants
// differ from those of the home region.
func (t Turn) Reconcile(x Exchange) (writes []Record, differing map[string]string, _ error) {
	keys := *t.store.keys.Load()
	remote := map[string]Record{}
	for _, r := range x.Remote {
		if !remote[r.Link.ID].Deleted {
			remote[r.Link.ID] = r
		}
	}
	// First the tenants that both regions know, because a deletion can free a name.
	local, changed := slices.Clone(x.Local), map[string]bool{}
	for i, r := range local {
		if r.Link.ID == "" || r.Deleted {
			continue
		}
		next, err := x.update(keys, r, remote)
		if err != nil {
			return nil, nil, fmt.Errorf("copy tenant %s: %w", r.Name, err)
		}
		local[i], changed[r.ID] = next, next.SharedDigest() != r.SharedDigest()
	}
	differing = map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(remote)) {
		theirs := remote[id]
		known := slices.ContainsFunc(local, func(r Record) bool { return r.Link.ID == id })
		own := slices.IndexFunc(local, func(r Record) bool { return !r.Deleted && r.Name == theirs.Name && r.Link.Home == "" })
		if known && own >= 0 && !theirs.Deleted && local[own].Link.ID != id { // it hides a copy
			differing[theirs.Name] = cmp.Or(keys.differences(local[own], theirs), "history")
		}
		if known || x.RemovalsOnly || !theirs.Deleted && theirs.Link.Home != x.Home {
			continue
		}
		// The home region has several tenants of one name only if it has lost data (see claims).
		at := slices.IndexFunc(local, func(r Record) bool {
			return !theirs.Deleted && !r.Deleted && r.Name == theirs.Name && (x.Self == x.Home || remote[r.Link.ID].Link.Home != x.Home)
		})
		var err error
		switch {
		case at < 0:
			if x.Self == x.Home { // a follower has sent it, and may have imported it from a tenant that is deleted here
				t.DropRevoked(&theirs)
			}
			theirs, err = t.newCopy(keys, theirs)
			writes = append(writes, theirs)
		case !x.Authoritative:
		default:
			if differing[theirs.Name] = keys.differences(local[at], theirs); differing[theirs.Name] == "" {
				delete(differing, theirs.Name)
				changed[local[at].ID] = true
				local[at], err = keys.adopted(local[at], theirs)
			}
		}
		if err != nil {
			return nil, nil, fmt.Errorf("copy tenant %s: %w", remote[id].Name, err)
		}
	}
	return append(slices.DeleteFunc(local, func(r Record) bool { return !changed[r.ID] }), writes...), differing, nil
}

// update returns the next revision of a linked record. It need not differ from r.
func (x Exchange) update(keys keyring, r Record, remote map[string]Record) (next Record, err error) {
	theirs, exists := remote[r.Link.ID]
	switch next = r.Next(); {
	case !exists:
		if x.Authoritative && !x.RemovalsOnly && (r.Link.Home != x.Home || x.isTaken(r.Name)) {
			next.Link.Home = ""
		}
		return next, nil
	case theirs.Deleted:
		r.revoke(theirs.Revoked)
		return r.Deletion(), nil
	}
	if theirs, err = keys.withID(theirs, r.ID); err != nil {
		return r, err
	}
	next.dropRemoved(theirs)
	switch {
	case x.RemovalsOnly || theirs.Link.Home != x.Home:
	case r.Link.Home == x.Home:
		next.addUnseen(theirs)
		if theirs.Updated > r.Updated {
			next.replaceDefinition(theirs, math.MaxInt64)
		}
		next.Link.Forked = max(r.Link.Forked, theirs.Link.Forked)
		next.Link.see(theirs.Link.Seen)
	case x.Authoritative:
		next.giveWay(theirs)
	}
	next.revoke(theirs.Revoked)
	next.Revision = next.nextRevision()
	return next, nil
}

// isTaken reports whether the other region has a tenant of that name which this one has not seen deleted.
func (x Exchange) isTaken(name string) bool {
	return slices.ContainsFunc(x.Remote, func(theirs Record) bool {
		return !theirs.Deleted && theirs.Name == name &&
			!slices.ContainsFunc(x.Local, func(r Record) bool { return r.Deleted && r.Link.ID == theirs.Link.ID })
	})
}

// giveWay replaces a record with that of a new home region, and notes the changes which that one never got.
func (r *Record) giveWay(home Record) {
	forked := max(r.Link.Forked, home.Link.Forked)
	var lost []string
	if r.Updated > forked && !sameDefinition(*r, home) {
		lost = append(lost, fmt.Sprintf("definition version %d by %s", r.Version, r.UpdatedBy))
		r.Unsent.Definition = r.Definition
	}
	for _, t := range r.Tokens {
		if !slices.Contains(digestsOf(home), t.digest()) {
			lost = append(lost, "token "+t.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Secrets)) {
		if updated := r.Secrets[name].Updated; updated > home.Secrets[name].Updated || updated > forked && updated != home.Secrets[name].Updated {
			lost = append(lost, "secret "+name)
		}
	}
	r.Unsent.Changes = slices.Concat(r.Unsent.Changes, lost)
	home.dropRemoved(*r)
	home.Link.see(r.Link.Seen)
	r.replaceDefinition(home, forked)
	r.Tokens, r.Secrets, r.Link = home.Tokens, home.Secrets, home.Link
}

// replaceDefinition takes another region's definition, and lists the namespaces that it has removed or
// replaced for a purge. That region does not know the namespaces that were added after forked. A store
// is kept unless that region has recorded its removal, because it may only have lost its definition.
func (r *Record) replaceDefinition(from Record, forked int64) {
	stores := map[string]Kind{}
	had := map[string]Kind{}
	maps.Copy(had, r.Unsent.Stores)
	maps.Copy(had, r.Namespaces)
	for _, name := range slices.Sorted(maps.Keys(had)) {
		kind, exists := from.Namespaces[name]
		unsent := r.Added[name] > forked || r.Namespaces[name] == ""
		dropped := !unsent && from.Dropped[name] > r.Added[name]
		switch {
		case !exists && !dropped && had[name].IsStore():
			stores[name] = had[name]
		case kind != had[name] || dropped:
			r.listForPurge(name)
		}
	}
	r.Unsent.Stores = nil
	if len(stores) > 0 {
		r.Unsent.Stores = stores
	}
	r.takeDefinition(from)
}

func (r *Record) listForPurge(namespace string) {
	if !slices.Contains(r.Purge, namespace) {
		r.Purge = append(slices.Clip(r.Purge), namespace)
	}
}

// newCopy returns this region's first record of another region's tenant. Instances that copy it at the
// same time give it the same ID.
func (t Turn) newCopy(keys keyring, theirs Record) (Record, error) {
	id := theirs.Link.ID[2:]
	for t.Entry(id) != nil {
		sum := sha256.Sum256([]byte(id))
		id = hex.EncodeToString(sum[:6])
	}
	r := Record{ID: id, Deleted: theirs.Deleted, Link: theirs.Link, Revoked: theirs.Revoked}
	r.Revision = r.nextRevision()
	if r.Deleted {
		return r, nil
	}
	theirs, err := keys.withID(theirs, id)
	r.Name, r.Created, r.Tokens, r.Secrets = theirs.Name, theirs.Created, theirs.Tokens, theirs.Secrets
	r.takeDefinition(theirs)
	return r, err
}

func sameDefinition(a, b Record) bool {
	return a.Plan == b.Plan && bytes.Equal(a.Definition, b.Definition)
}

// differences names the parts in which two tenants differ, or returns "".
func (k keyring) differences(a, b Record) string {
	var parts []string
	if a.Plan != b.Plan {
		parts = append(parts, "plan")
	}
	if !bytes.Equal(a.Definition, b.Definition) {
		parts = append(parts, "definition")
	}
	if !slices.EqualFunc(a.Tokens, b.Tokens, func(a, b Token) bool { return a.digest() == b.digest() }) {
		parts = append(parts, "tokens")
	}
	if a.IsSuspended() != b.IsSuspended() {
		parts = append(parts, "suspension")
	}
	own, ownErr := k.decryptAll(a)
	other, otherErr := k.decryptAll(b)
	if cmp.Or(ownErr, otherErr) != nil || !maps.Equal(own, other) {
		parts = append(parts, "secrets")
	}
	return strings.Join(parts, ", ")
}
