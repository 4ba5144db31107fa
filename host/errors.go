package host

import (
	"errors"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/internal/region"
	"github.com/cocache/cocache/host/internal/registry"
	"github.com/cocache/cocache/host/internal/replication"
	"github.com/cocache/cocache/host/internal/service/backend"
	"github.com/cocache/cocache/host/internal/service/reload"
)

// Errors of Reload, besides those of the configuration itself.
var (
	ErrReloading = admin.ErrReloading
	ErrNoFile    = reload.ErrNoFile
	ErrEnding    = admin.ErrEnding
)

var (
	// ErrRedis means that Check cannot reach Redis.
	ErrRedis = errors.New("Redis is unavailable") //nolint:staticcheck // a proper noun
	// ErrReplication means that CheckReplication cannot query a database.
	ErrReplication = replication.ErrUnavailable
	// ErrPeer means that CheckPeers cannot reach a peer.
	ErrPeer = region.ErrUnavailable
	// ErrUndelivered means that a closed Host, or an Open that failed, has left invalidations on disk. The error names
	// their namespaces and their directory, which must be kept until another Host has delivered them.
	ErrUndelivered = registry.ErrUndelivered
)

// UnreadError means that the configuration file cannot be read.
type UnreadError struct{ Err error }

func (e *UnreadError) Error() string { return e.Err.Error() }
func (e *UnreadError) Unwrap() error { return e.Err }

// RestartError lists fields that cannot change while the service runs. Nothing was changed.
type RestartError struct{ Fields []string }

func (e *RestartError) Error() string { return (*reload.RestartError)(e).Error() }

// EvictionError means that Redis may evict values of which it has the only copy.
type EvictionError struct {
	Policy string   // the server's maxmemory-policy
	Stores []string // the namespaces

	deployable []string // namespaces whose deployments Redis holds
}

func (e *EvictionError) Error() string {
	return (&backend.EvictionError{Policy: e.Policy, Stores: e.Stores, Deployable: e.deployable}).Error()
}

// exportError converts the errors of the parts to the types above. Aliases would change the
// identity of those types, which is part of the API.
func exportError(err error) error {
	if e, ok := errors.AsType[*reload.ReadError](err); ok {
		return (*UnreadError)(e)
	}
	if e, ok := errors.AsType[*reload.RestartError](err); ok {
		return (*RestartError)(e)
	}
	if e, ok := errors.AsType[*backend.EvictionError](err); ok {
		return &EvictionError{Policy: e.Policy, Stores: e.Stores, deployable: e.Deployable}
	}
	return err
}
