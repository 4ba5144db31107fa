package host

import (
	"context"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/internal/verify"
)

// verifier implements admin.Verifier for one namespace.
type verifier struct {
	host      *Host
	namespace *namespace
	cache     verify.Cache
}

// verifierOf returns nil unless n is a cache with a loader.
func (h *Host) verifierOf(n *namespace) admin.Verifier {
	c, ok := n.space.(verify.Cache)
	if !ok || n.cfg.Loader == nil {
		return nil
	}
	return verifier{h, n, c}
}

// Verify runs once at a time per namespace, so that repeated requests cannot multiply the rate.
// It does not delay a shutdown.
func (v verifier) Verify(ctx context.Context, o admin.VerifyOptions) (admin.Verification, error) {
	name := v.namespace.cfg.Name
	if _, running := v.host.verifying.LoadOrStore(name, nil); running {
		return admin.Verification{}, admin.ErrVerifying
	}
	defer v.host.verifying.Delete(name)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(v.host.stays, func() { cancel(ErrEnding) })()
	return verify.Run(ctx, v.cache, v.namespace.in, o)
}
