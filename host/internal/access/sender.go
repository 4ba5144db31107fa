package access

import (
	"context"

	"github.com/cocache/cocache/host/tenant"
	"github.com/cocache/cocache/internal/invalidation"
)

// WithSender makes a token the sender of the invalidations that use the context.
func WithSender(ctx context.Context, token *tenant.Token) context.Context {
	return invalidation.WithSender(ctx, sender{token})
}

type sender struct{ token *tenant.Token }

func (s sender) String() string {
	if s.token == nil || s.token.Name == "" {
		return "a client without a token"
	}
	return "token " + s.token.Principal()
}
