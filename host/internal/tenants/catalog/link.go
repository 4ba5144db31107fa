package catalog

// This file has the part of a record that regions with a home region share.

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"
)

// linkFormat is the version of Link, and of the rules by which regions merge linked records.
const linkFormat = 1

// Link ties the records that one tenant has in several regions together. Each region keeps its own
// Record.ID, so a tenant that is linked later keeps its data.
type Link struct {
	Format int `json:"v"`
	// ID is the same in every region. It is empty for a tenant that was never copied.
	ID string `json:"id,omitempty"`
	// Home is the region whose tenant this is. It is empty for a tenant that the home region does not have.
	Home string `json:"home,omitempty"`
	// Seen is a version vector. For each region, it has the revision of the latest change which that
	// region has made, and which the record has either applied or rejected.
	Seen map[string]int64 `json:"seen,omitempty"`
	// Forked is the latest change that Home had when it was promoted.
	Forked int64 `json:"forked,omitempty"`
	// Former is the ID that the tenant had until it was changed in a region without a home region.
	Former string `json:"former,omitempty"`
	// Removed tells a revocation from a loss (see loss.go).
	Removed []int64 `json:"removed,omitempty"`
}

// Unsent describes the changes that a region has given up because its home region never got them, or has lost them.
type Unsent struct {
	Changes    []string        `json:"changes"`
	Definition json.RawMessage `json:"def,omitempty"` // if it was one of them
	// Stores are those that only that definition had. Their data stays until the operator decides.
	Stores map[string]Kind `json:"stores,omitempty"`
}

// Buckets is the number of groups in which regions compare their records.
const Buckets = 256

// BucketOf returns the bucket of a name. All tenants that ever had one name are in the same bucket.
func BucketOf(name string) int { return int(sha256.Sum256([]byte(name))[0]) }

// Bucket returns the bucket of a record. It is arbitrary for a completed deletion without a link.
func (r Record) Bucket() int {
	if prefix, err := hex.DecodeString(r.Link.ID[:min(2, len(r.Link.ID))]); err == nil && len(prefix) == 1 {
		return int(prefix[0])
	}
	return BucketOf(r.Name)
}

// linkID starts with the bucket, because the record of a deleted tenant loses its name.
func linkID(name, id string) string { return fmt.Sprintf("%02x%s", BucketOf(name), id) }

// Claim marks a record as that of the home region, with all changes up to its revision.
func (r *Record) Claim(home string) {
	if r.Link.ID == "" {
		r.Link.ID, r.Link.Former = cmp.Or(r.Link.Former, linkID(r.Name, r.ID)), ""
	}
	if r.Link.Home != home {
		r.Link.Home, r.Link.Forked = home, r.Link.latest()
	}
	r.attribute(home)
}

// Unlink makes a record the region's own, after a change that must not reach its former home region.
func (r *Record) Unlink(region string) {
	if r.Link.ID != "" && !r.Deleted {
		r.Link.Former = r.Link.ID
	}
	r.Link.ID, r.Link.Home = "", ""
	if r.Link.Former != "" && region != "" {
		r.attribute(region)
	}
}

// attribute records that a region has made the changes up to the record's revision that name no region yet.
func (r *Record) attribute(region string) {
	r.Link.Format = linkFormat
	r.Link.see(map[string]int64{region: r.Revision})
	for i, t := range r.Tokens {
		if t.Region == "" {
			r.Tokens[i].Region = region
		}
	}
	for name, secret := range r.Secrets {
		if secret.Region == "" {
			secret.Region = region
			r.Secrets[name] = secret
		}
	}
}

// latest returns the highest revision that the link has seen.
func (l Link) latest() (revision int64) {
	for _, seen := range l.Seen {
		revision = max(revision, seen)
	}
	return revision
}

// see raises the version vector, and reports whether that has changed it. It does not modify the earlier map.
func (l *Link) see(other map[string]int64) (changed bool) {
	seen := map[string]int64{}
	maps.Copy(seen, l.Seen)
	for region, revision := range other {
		if revision > seen[region] {
			seen[region], changed = revision, true
		}
	}
	if changed {
		l.Format, l.Seen = linkFormat, seen
	}
	return changed
}

// hasSeen reports whether r is later than the change that a region has made at a revision. Without
// regions, there is only one sequence of revisions.
func (r Record) hasSeen(region string, revision int64) bool {
	if region == "" || len(r.Link.Seen) == 0 {
		return revision <= r.Revision
	}
	return revision <= r.Link.Seen[region]
}

// SharedDigest is equal for the records of regions that agree on a tenant. It depends neither on
// deploy.key nor on what each region does for itself, such as a purge. It is 0 without a link.
func (r Record) SharedDigest() uint64 {
	if r.Link.ID == "" {
		return 0
	}
	h := sha256.New()
	write := func(values ...any) { _, _ = fmt.Fprintln(h, values...) } // a hash cannot fail
	write(r.Link.ID, r.Deleted)
	if !r.Deleted {
		write(r.Link.Home, r.Link.Seen, r.Link.Forked, r.Updated, r.Version, r.Plan, string(r.Definition))
		digests := make([]string, len(r.Tokens))
		for i, t := range r.Tokens {
			digests[i] = hex.EncodeToString(t.SHA256)
		}
		write(slices.Sorted(slices.Values(digests)))
		for _, name := range slices.Sorted(maps.Keys(r.Secrets)) {
			write(name, r.Secrets[name].Updated)
		}
		if r.IsSuspended() { // only then, so that stored digests stay valid
			write(suspendedMark)
		}
	}
	return binary.BigEndian.Uint64(h.Sum(nil))
}

// maxListedDrops limits the names in Record.Dropped that the tenant no longer has.
const maxListedDrops = 64

// dropsAfter returns Dropped for the revision r, which takes the namespaces of next.
func (r Record) dropsAfter(next Record) map[string]int64 {
	drops := map[string]int64{}
	maps.Copy(drops, r.Dropped)
	for name := range r.Namespaces {
		if next.Namespaces[name] == "" {
			drops[name] = r.Revision
		}
	}
	for name := range next.Namespaces {
		if r.Namespaces[name] == "" && drops[name] == 0 && drops[""] != 0 { // it may have been among the unlisted ones
			drops[name] = drops[""]
		}
	}
	gone := slices.DeleteFunc(slices.Sorted(maps.Keys(drops)), func(name string) bool { return name == "" || next.Namespaces[name] != "" })
	slices.SortStableFunc(gone, func(a, b string) int { return cmp.Compare(drops[b], drops[a]) })
	for _, name := range gone[min(len(gone), maxListedDrops):] {
		drops[""] = max(drops[""], drops[name])
		delete(drops, name)
	}
	return drops
}

// IsBeingReplaced reports whether a namespace waits for the removal of an earlier one with its name.
// That happens if a region learns of the removal and of the new namespace at once.
func (r Record) IsBeingReplaced(namespace string) bool {
	return r.Namespaces[namespace] != "" && slices.Contains(r.Purge, namespace)
}

// nextRevision is later than every change that r has seen, whatever the clocks of the regions say.
func (r Record) nextRevision() int64 {
	return max(r.Revision+1, r.Link.latest()+1, time.Now().UnixMicro())
}
