package deploy

// This file gets a deployment's code. That of a tenant is read only when its loader starts, because
// hits and invalidations can open any number of namespaces at once, and must not wait for memory.

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/runtime/l1"
)

// StoredCode is code that stays in Redis and on disk until it is read. It is safe for concurrent use.
type StoredCode struct {
	follower   *Follower
	deployment Deployment
	code       atomic.Pointer[[]byte]
}

// Read returns the code once there is memory for it, and keeps it. It never returns other code, even if
// later deployments have removed this one. The text of its error is safe to show to the tenant.
func (c *StoredCode) Read(ctx context.Context) ([]byte, error) {
	if code := c.InMemory(); code != nil {
		return code, nil
	}
	f := c.follower
	var room loadmem.Reservation
	if err := room.Grow(ctx, f.memory, int64(c.deployment.Bytes)); err != nil {
		return nil, err
	}
	defer room.Release() // from then on, the measurements include the code
	code, err := f.artifact(ctx, c.deployment)
	if errors.Is(err, errNoArtifact) {
		f.askForRepair(ctx)
	}
	if err != nil {
		return nil, err
	}
	c.code.Store(&code)
	return code, nil
}

// InMemory returns the code if it has been read, or else nil. c may be nil.
func (c *StoredCode) InMemory() []byte {
	if c != nil {
		if code := c.code.Load(); code != nil {
			return *code
		}
	}
	return nil
}

// release returns the live version of r.
func (f *Follower) release(ctx context.Context, r record) Release {
	release := Release{Deployment: r.live(), Generation: r.Generation}
	if f.tenant != "" && release.SHA256 != "" {
		release.Stored = &StoredCode{follower: f, deployment: release.Deployment}
	} else {
		release.Code, release.Err = f.artifact(ctx, release.Deployment)
	}
	return release
}

// artifact returns nil for the configured loader.
func (f *Follower) artifact(ctx context.Context, d Deployment) ([]byte, error) {
	if d.SHA256 == "" {
		return nil, nil
	}
	if code := f.localArtifact(d); code != nil {
		return code, nil
	}
	code, err := f.store.download(ctx, d)
	if _, ofRedis := errors.AsType[*l1.Error](err); ofRedis {
		return nil, &UnavailableError{err}
	}
	return code, err
}

// localArtifact returns nil unless this instance has the code in memory or on disk.
func (f *Follower) localArtifact(d Deployment) []byte {
	if code := f.runningCode(d); code != nil {
		return code
	}
	return f.settings.Load().disk.artifact(d.SHA256)
}

// runningCode returns nil unless the namespace has the code of d in memory.
func (f *Follower) runningCode(d Deployment) []byte {
	switch running := f.runtime.Running(); {
	case running.SHA256 != d.SHA256:
		return nil
	case running.Code != nil:
		return running.Code
	default:
		return running.Stored.InMemory()
	}
}
