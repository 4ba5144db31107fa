package capacity

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/regionlog"
)

const (
	remedy = "; set maxmemory-policy to noeviction"
	// maxNamed limits the namespaces that one warning names.
	maxNamed = 10
)

// demand is what some namespaces need of Redis.
type demand struct {
	stores, versioned, deployable []string
	storesWithTTL                 []string
	quotaBytes                    int64
	caches                        []string // without a prefix; add leaves them out
}

// demandOf names each namespace with the given prefix.
func demandOf(namespaces []config.Namespace, prefix string) (d demand) {
	for _, ns := range namespaces {
		quota := min(ns.Storage.MaxBytes, maxQuotaBytes)
		if ns.Policy.Type.Sole() {
			d.stores = append(d.stores, prefix+ns.Name)
		} else if ns.Join == nil {
			d.caches = append(d.caches, ns.Name)
		}
		if ns.Policy.StoresWithTTL() {
			d.storesWithTTL = append(d.storesWithTTL, prefix+ns.Name)
		}
		if ns.Policy.Type.Versioned() {
			d.versioned = append(d.versioned, prefix+ns.Name)
			quota *= 2 // see package quota on tombstones
		}
		if ns.Deployable() {
			d.deployable = append(d.deployable, prefix+ns.Name)
		}
		d.quotaBytes += quota
	}
	return d
}

// maxQuotaBytes is more than any Redis has. It keeps sums of quotas from overflowing.
const maxQuotaBytes = 1 << 43

func (d *demand) add(other demand) {
	d.stores, d.versioned = append(d.stores, other.stores...), append(d.versioned, other.versioned...)
	d.deployable, d.quotaBytes = append(d.deployable, other.deployable...), d.quotaBytes+other.quotaBytes
	d.storesWithTTL = append(d.storesWithTTL, other.storesWithTTL...)
}

func (d demand) evictionMatters() bool { return len(d.stores)+len(d.versioned)+len(d.deployable) > 0 }

// risk is one way in which Redis can lose data or run out of memory.
type risk struct {
	message    string
	setting    string // of Redis
	value      string
	namespaces []string
	quotaBytes int64
}

func (r risk) String() string {
	details := r.setting + " is " + r.value
	if r.quotaBytes > 0 {
		details += ", and they add up to " + units.SizeText(r.quotaBytes) + ", counting versioned namespaces twice"
	}
	if len(r.namespaces) > 0 {
		details += "; namespaces: " + r.named()
	}
	return r.message + " (" + details + ")"
}

func (r risk) named() string {
	names := slices.Sorted(slices.Values(r.namespaces))
	if len(names) <= maxNamed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), len(names)-maxNamed)
}

// evictionRisks returns what the policies of the servers can evict. A service with tenants is at
// risk before they have a store, because they add one without asking the operator.
func evictionRisks(servers []l1.MemoryLimit, d demand, withTenants bool, action config.Eviction) (risks []risk) {
	for _, policy := range evictingPolicies(servers) {
		add := func(applies bool, what string, namespaces []string) {
			if applies {
				risks = append(risks, risk{message: "Redis can evict " + what + remedy, setting: "maxmemory-policy", value: policy, namespaces: namespaces})
			}
		}
		anyKey := l1.EvictsAnyKey(policy)
		add(anyKey && len(d.stores) > 0, "store data", d.stores)
		add(anyKey && len(d.deployable) > 0, "deployments", d.deployable)
		add(anyKey && withTenants, "tenants' records, stores and deployments", nil)
		if action == config.Refuse { // new writes are refused, but these stores have earlier ones
			add(!anyKey && len(d.storesWithTTL) > 0, "store values that have a TTL", d.storesWithTTL)
		} else {
			add(!anyKey && (len(d.stores) > 0 || withTenants), "store values that have a TTL", d.stores)
		}
		add(len(d.versioned) > 0, "tombstones, which lets older versions be written again", d.versioned)
	}
	return risks
}

func evictingPolicies(servers []l1.MemoryLimit) (policies []string) {
	for _, s := range servers {
		if s.Policy != "noeviction" {
			policies = append(policies, s.Policy)
		}
	}
	slices.Sort(policies)
	return slices.Compact(policies)
}

// maxMemory returns the memory of all servers, or 0 if one has no limit.
func maxMemory(servers []l1.MemoryLimit) (sum int64) {
	for _, s := range servers {
		if s.MaxBytes == 0 {
			return 0
		}
		sum += s.MaxBytes
	}
	return sum
}

// logBytes returns the memory that the region log can take, with a quarter for Redis's allocator.
func logBytes(region config.Region) int64 {
	if region.Name == "" {
		return 0
	}
	limit := min(cmp.Or(region.LogMaxBytes, regionlog.DefaultMaxBytes), maxQuotaBytes)
	return limit + limit/4
}

// quotaRisks returns a risk if the namespaces can fill Redis while each stays within its quota.
func quotaRisks(servers []l1.MemoryLimit, quotaBytes int64, region config.Region) []risk {
	limit, needed := maxMemory(servers), quotaBytes+logBytes(region)
	if limit == 0 || needed <= limit {
		return nil
	}
	users, settings := "the storage quotas", "storage.max-bytes"
	if region.Name != "" {
		users, settings = users+" and the region log", settings+" or region.log-max-bytes"
	}
	return []risk{{message: users + " add up to more than Redis's maxmemory, so some namespaces can fill Redis for all; " +
		"raise maxmemory, or lower " + settings, setting: "maxmemory", value: units.SizeText(limit), quotaBytes: needed}}
}
