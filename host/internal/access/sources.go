package access

import (
	"context"

	"github.com/cocache/cocache/host/tenant"
)

// Tenants are the tenants that were created through the API. Both methods are called for every
// request, so they must answer from memory. Their results are never modified afterwards.
type Tenants interface {
	// Token returns a tenant's token, or nil if it is unknown or revoked. The token has Tenant set,
	// and lists those of the tenant's current namespaces that it may reach.
	Token(digest tenant.Digest) *tenant.Token
	// Namespaces returns the names of a tenant's current namespaces.
	Namespaces(name string) (names []string, exists bool)
}

// Sources are the tokens that are not in the configuration. Either field may be nil.
type Sources struct {
	Tenants Tenants
	JWTs    tenant.Source
}

// Identify implements tenant.Source.
func (s Sources) Identify(digest tenant.Digest) (t *tenant.Token) {
	if s.Tenants != nil {
		t = s.Tenants.Token(digest)
	}
	if t == nil && s.JWTs != nil {
		t = s.JWTs.Identify(digest)
	}
	return t
}

// Verify implements tenant.Source.
func (s Sources) Verify(ctx context.Context, text string) (*tenant.Token, error) {
	if s.JWTs == nil {
		return nil, nil
	}
	return s.JWTs.Verify(ctx, text)
}
