package records

import (
	"strings"

	"github.com/cocache/cocache/host/internal/nsname"
)

// Owner says whose removal deletes a key.
type Owner string

// The owners of keys. The placeholder in a pattern, such as {namespace}, stands for the owner.
const (
	Service   Owner = "service"
	Tenant    Owner = "tenant"    // the placeholder is the prefix of the tenant's storage names
	Namespace Owner = "namespace" // the placeholder is the storage name
)

// Kind is a family of Redis keys.
type Kind struct {
	// Pattern is the key without the client's prefix. Words in braces are placeholders.
	Pattern string
	Owner   Owner
}

// The table of all keys that the service keeps in Redis. They hold stored data, so a
// pattern never changes. docs/internals/formats.md describes their contents.
var (
	// Package runtime/l1 builds these keys.
	Entry           = Kind{"{namespace}:{key}", Namespace}
	Tag             = Kind{"{namespace}!tags:{tag}", Namespace}
	Prefixes        = Kind{"{namespace}!prefixes", Namespace}
	Generation      = Kind{"{namespace}!generation", Namespace}
	TransientCaches = Kind{"!transient!prefixes", Service}
	SharedCaches    = Kind{"!shared!prefixes", Service}
	Sweeps          = Kind{"!sweeps", Service}
	SweepsCopy      = Kind{"!sweeps:{n}", Service}
	SweepLease      = Kind{"!sweep-lease", Service}

	Deployments   = Kind{"{namespace}!deployments", Namespace}
	Artifact      = Kind{"{namespace}!artifact:{digest}", Namespace}
	DeployReports = Kind{"!deploy-reports:{namespace}", Namespace}
	LoaderLog     = Kind{"!logs:{namespace}", Namespace}
	Storage       = Kind{"!storage:{namespace}", Namespace}
	Suspension    = Kind{"{namespace}!suspension", Namespace}
	RouteRules    = Kind{"{namespace}!route-rules", Namespace}
	RouteAudience = Kind{"{namespace}!route-audience", Namespace}

	InvalidationLog = Kind{"{namespace}!invalidations", Namespace}

	Usage = Kind{"{tenant}!usage", Tenant}

	DeployChanged    = Kind{"!deploy-changed", Service}
	DeployRecent     = Kind{"!deploy-recent", Service}
	DeployInstances  = Kind{"!deploy-instances", Service}
	DeployTombstone  = Kind{"!purged:{digest}", Service}
	TenantLog        = Kind{"!tenants", Service}
	TenantLogVersion = Kind{"!tenants:{version}", Service}
	TenantReports    = Kind{"!tenant-reports", Service}
	FinalUsage       = Kind{"!final-usage:{digest}", Service}
	DeletedTenants   = Kind{"!deleted-tenants:v1:{day}", Service}
	StorageScan      = Kind{"!storage-scan", Service}
	MemoryScan       = Kind{"!memory-scan", Service}
	MemoryCeiling    = Kind{"!memory-ceiling", Service}
	ScanCount        = Kind{"!scans:{name}", Service}
	Checkpoint       = Kind{"!replication:{source}:{slot}", Service}
	KnownNames       = Kind{"!namespaces", Service}
	LastPurge        = Kind{"!purges", Service}
	LastBodyPurge    = Kind{"!body-purges:v1", Service}
	BodyPurgeTime    = Kind{"!body-purge:v1:{digest}", Service}
	Instances        = Kind{"!instances", Service}
	Members          = Kind{"!members", Service}
	Configurations   = Kind{"!configurations", Service}
	Activity         = Kind{"!activity:v1:{instance}", Service}
	History          = Kind{"!history:v1:{minute}", Service}
	KeySamples       = Kind{"!key-samples:v1", Service}
	RegionPeers      = Kind{"!region:peers", Service}
	RegionCopies     = Kind{"!region:copies:{peer}", Service}
	RegionCopier     = Kind{"!region:copier:{peer}", Service}

	// Package runtime/regionlog builds these keys.
	RegionLog      = Kind{"!region:log", Service}
	RegionSegments = Kind{"!region:segments", Service}
	RegionSummary  = Kind{"!region:summary", Service}
	RegionCursor   = Kind{"!region:cursor:{peer}", Service}

	// Kinds lists all of the above.
	Kinds = []Kind{Entry, Tag, Prefixes, Generation, TransientCaches, SharedCaches, Sweeps, SweepsCopy, SweepLease, Deployments, Artifact, DeployReports, LoaderLog, Storage, Suspension,
		RouteRules, RouteAudience, InvalidationLog, Usage, DeployChanged, DeployRecent, DeployInstances, DeployTombstone, TenantLog, TenantLogVersion, TenantReports, FinalUsage, DeletedTenants,
		StorageScan, MemoryScan, MemoryCeiling, ScanCount, Checkpoint, KnownNames, LastPurge, LastBodyPurge, BodyPurgeTime, Instances, Members, Configurations, Activity, History, KeySamples, RegionPeers, RegionCopies, RegionCopier, RegionLog, RegionSegments, RegionSummary, RegionCursor}
)

// Key returns the key with one value for each placeholder.
func (k Kind) Key(values ...string) string {
	key, rest := "", k.Pattern
	for _, value := range values {
		var before string
		before, rest, _ = strings.Cut(rest, "{")
		_, rest, _ = strings.Cut(rest, "}")
		key += before + value
	}
	return key + rest
}

// StartsWithOwner reports whether a scan for the owner's name finds the keys.
func (k Kind) StartsWithOwner() bool { return strings.HasPrefix(k.Pattern, "{") }

// OwnerOf returns the kind of a key, and the storage name or tenant's prefix that it belongs to.
// The owner is "" for a key of the service. An unknown key, which a later release may have written,
// has the zero Kind, and belongs to the name that it starts with.
func OwnerOf(key string) (owner string, kind Kind) {
	for _, k := range Kinds {
		if owner, ok := k.ownerOf(key); ok {
			return owner, k
		}
	}
	owner, _ = nsname.CutStorage(key)
	return owner, Kind{}
}

// ownerOf reports false unless the key is of this kind and has an owner.
func (k Kind) ownerOf(key string) (owner string, ok bool) {
	before, after, owned := strings.Cut(k.Pattern, "{"+string(k.Owner)+"}")
	if key, ok = strings.CutPrefix(key, before); !ok || !owned {
		return "", false
	}
	owner, rest := nsname.CutStorage(key)
	fixed, _, open := strings.Cut(after, "{")
	return owner, owner != "" && (rest == fixed || open && strings.HasPrefix(rest, fixed))
}
