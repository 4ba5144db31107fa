package backend

import (
	"log/slog"
	"strings"
	"sync/atomic"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/l1"
)

// EvictionError means that Redis may evict data of which it has the only copy.
type EvictionError struct {
	Policy     string   // the server's maxmemory-policy
	Stores     []string // the namespaces
	Deployable []string // namespaces whose deployments Redis holds
}

func (e *EvictionError) Error() string {
	are := " is a store"
	if len(e.Stores) > 1 {
		are = " are stores"
	}
	subject := strings.Join(e.Stores, ", ") + are
	if len(e.Stores) == 0 {
		subject = "it holds the deployments of " + strings.Join(e.Deployable, ", ")
	}
	if len(e.Stores)+len(e.Deployable) == 0 {
		subject = "it holds the tenants with their stores and deployments"
	}
	return "Redis can evict any key when its memory is full, and " + subject +
		": change maxmemory-policy from " + e.Policy + " to noeviction, or set redis.eviction-policy: warn"
}

// evictions checks a server's eviction policy against the namespaces.
type evictions struct {
	cfg atomic.Pointer[config.Config] // the active configuration
	log *slog.Logger
}

func newEvictions(cfg *config.Config, log *slog.Logger) *evictions {
	e := &evictions{log: log}
	e.cfg.Store(cfg)
	return e
}

// accept refuses a server that may evict any key while it has the only copy of a store or a
// deployment. It warns of one that evicts only keys with a TTL, which include tombstones.
func (e *evictions) accept(policy string) error {
	cfg := e.cfg.Load()
	var sole, versioned, deployable []string
	for _, ns := range cfg.Namespaces {
		if ns.Deployable() {
			deployable = append(deployable, ns.Name)
		}
		if ns.Policy.Type.Sole() {
			sole = append(sole, ns.Name)
		}
		if ns.Policy.Type.Versioned() {
			versioned = append(versioned, ns.Name)
		}
	}
	if l1.EvictsAnyKey(policy) && len(sole) > 0 {
		if cfg.Redis.EvictionPolicy == config.Refuse {
			return &EvictionError{Policy: policy, Stores: sole}
		}
		e.log.Warn("Redis can evict store data; set maxmemory-policy to noeviction", "maxmemory-policy", policy, "namespaces", sole)
	}
	if l1.EvictsAnyKey(policy) && len(deployable) > 0 {
		if cfg.Redis.EvictionPolicy == config.Refuse {
			return &EvictionError{Policy: policy, Deployable: deployable}
		}
		e.log.Warn("Redis can evict deployments; set maxmemory-policy to noeviction", "maxmemory-policy", policy, "namespaces", deployable)
	}
	if l1.EvictsAnyKey(policy) && cfg.Tenants.Enabled() {
		if cfg.Redis.EvictionPolicy == config.Refuse {
			return &EvictionError{Policy: policy}
		}
		e.log.Warn("Redis can evict tenants' records, stores and deployments; set maxmemory-policy to noeviction", "maxmemory-policy", policy)
	}
	if strings.HasPrefix(policy, "volatile-") && len(sole) > 0 {
		e.log.Warn("Redis can evict store values that have a TTL; set maxmemory-policy to noeviction", "maxmemory-policy", policy, "namespaces", sole)
	}
	if policy != "noeviction" && len(versioned) > 0 {
		e.log.Warn("Redis can evict tombstones, which lets older versions be written again; set maxmemory-policy to noeviction",
			"maxmemory-policy", policy, "namespaces", versioned)
	}
	return nil
}
