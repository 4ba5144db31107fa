// Package health has the state of an instance, as the probes and the admin API report it.
//
// This folder may import host/internal/fleet, and the folders before that in docs/internals/architecture.md.
package health

import (
	"errors"
	"time"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/host/telemetry/metrics"
)

// Words of Readiness.
const (
	Ready    = "ready"
	Degraded = "degraded" // serving without Redis: 200
	NotReady = "not-ready"
	Alive    = "alive" // of /livez, which asks no more
)

// Readiness is whether the process wants traffic.
type Readiness struct {
	Status string `json:"status"`
	Reason string `json:"reason,omitempty"`
}

// Words of Status.Life.
const (
	Starting = "starting" // loaders are being opened, and no namespace is served yet
	Serving  = "serving"
	Leaving  = "leaving"  // not ready, still serving
	Draining = "draining" // requests under way only
)

// Status is what the process does.
type Status struct {
	Version string    `json:"version"`
	Started time.Time `json:"started"`
	Readiness
	Life          string        `json:"life"`
	Redis         Redis         `json:"redis"`
	Subscription  Subscription  `json:"subscription"`
	Configuration Configuration `json:"configuration"`
	// Tenant is the tenant that the request's token belongs to, if any.
	Tenant string `json:"tenant,omitempty"`
	// WasmInterpreted says why this instance interprets Wasm modules. It is empty if it compiles them.
	WasmInterpreted string `json:"wasmInterpreted,omitempty"`
	// Disk is nil for a token that neither sees all namespaces nor belongs to a tenant.
	Disk *Disk `json:"disk,omitempty"`
	// Replication is nil unless a database has a replication section.
	Replication *Replication `json:"replication,omitempty"`
	// Region is nil without a region section.
	Region *Region `json:"region,omitempty"`
	// Instances are those that share this Redis. It is nil while Redis is down, and for a token that does not see all namespaces.
	Instances []roster.Instance `json:"instances,omitzero"`
	// Conflicts describe the namespaces that have another type, codec or tags on one of them. They are nil if there are none.
	Conflicts []string `json:"conflicts,omitzero"`
	// Vanished names the instances that may have ended with queued invalidations, and the remedy. It is empty if there are none.
	Vanished string `json:"vanished,omitempty"`
}

// Disk describes this instance's files of large responses. A tenant gets only its own Bytes.
type Disk struct {
	Bytes    int64  `json:"bytes"`
	Dir      string `json:"dir,omitempty"`
	MaxBytes int64  `json:"maxBytes,omitempty"` // 0 if the disk is off
	// Failing reports that writes are suspended because of LastError.
	Failing      bool             `json:"failing,omitempty"`
	FailedWrites uint64           `json:"failedWrites,omitempty"`
	LastError    string           `json:"lastError,omitempty"`
	Tenants      map[string]int64 `json:"tenants,omitempty"` // the bytes of the 100 largest
}

// Redis is whether it runs scripts.
type Redis struct {
	Up       bool `json:"up"`
	Embedded bool `json:"embedded"` // in this process
	// Warnings say how Redis can lose data or run out of memory. They are nil if there are none, and
	// for a token that does not see all namespaces.
	Warnings []string `json:"warnings,omitzero"`
}

// Subscription is whether every invalidation channel is confirmed.
type Subscription struct {
	Up bool `json:"up"`
}

// Configuration is the one that runs.
type Configuration struct {
	Generation int       `json:"generation"`
	Since      time.Time `json:"since"`
	// Digest is equal on instances that have the same configuration.
	Digest string `json:"digest,omitempty"`
	// LastReload is nil before the first.
	LastReload *Reload `json:"lastReload,omitempty"`
}

// Reload is how one went.
type Reload struct {
	At     time.Time       `json:"at"`
	OK     bool            `json:"ok"`
	Errors []problem.Fault `json:"errors,omitempty"`
}

// Metrics is the part of the status that Prometheus is told.
func (s Status) Metrics() metrics.State {
	m := metrics.State{Ready: s.Status != NotReady, RedisUp: s.Redis.Up, SubscriptionUp: s.Subscription.Up,
		Generation: s.Configuration.Generation, ConfigDigest: s.Configuration.Digest, LastSuccessful: s.Configuration.Since}
	if last := s.Configuration.LastReload; last != nil {
		if m.ReloadFailed = !last.OK; last.OK {
			m.LastSuccessful = last.At
		}
	}
	return m
}

// Reloaded is what a reload did.
type Reloaded struct {
	Generation int      `json:"generation"`
	Changed    []string `json:"changed"` // fields, by their paths; none: nothing has changed
	// Warnings name the tenants that the new configuration does not serve.
	Warnings []string `json:"warnings,omitempty"`
}

// Listing is every namespace that the token sees.
type Listing struct {
	Namespaces []NamespaceState `json:"namespaces"`
}

// NamespaceState is one namespace.
type NamespaceState struct {
	Name    string           `json:"name"`
	Type    string           `json:"type"`
	Codec   string           `json:"codec,omitempty"`
	Loader  *LoaderHealth    `json:"loader,omitempty"`  // nil without one
	Figures *figures.Figures `json:"figures,omitempty"` // nil for a join, until a route has used it or a client has got an error
	// NotCached describes the reasons in Figures.Passes, in an answer about one namespace only.
	NotCached []NotCached `json:"notCached,omitempty"`
	// Policy is the configuration in force; in an answer about one namespace only.
	Policy any `json:"policy,omitempty"`
}

// LoaderHealth is how a loader does.
type LoaderHealth struct {
	Engine    string           `json:"engine"`
	Status    string           `json:"status"` // ok; failing: its last load failed; none: there was none yet
	LastError *figures.Failure `json:"lastError,omitempty"`
}

// LoaderState is all about a loader.
type LoaderState struct {
	LoaderHealth
	Digest string `json:"digest,omitempty"`
	figures.Loader
}

// Drained is how the process goes on.
type Drained struct {
	Life string `json:"life"`
}

// Invalidated is how many entries were dropped.
type Invalidated struct {
	Invalidated int `json:"invalidated"`
}

// LogLevel is the least level of lines that are written.
type LogLevel struct {
	Level string `json:"level"`         // debug, info, warn or error
	For   string `json:"for,omitempty"` // a duration; for good without one
}

// Errors of Service.Reload, besides a *RefusedError.
var (
	ErrReloading = errors.New("another reload is in progress")
	ErrEnding    = errors.New("the service is shutting down")
)

// NotCached describes a reason for which a route's requests go to the origin.
type NotCached struct {
	Reason  string `json:"reason"` // as in Cache-Status, the access log and the metrics
	Meaning string `json:"meaning"`
	Remedy  string `json:"remedy"`
	// OnlyWithCredentials is set in an Explanation if requests without credentials are not affected.
	OnlyWithCredentials bool `json:"onlyWithCredentials,omitempty"`
}
