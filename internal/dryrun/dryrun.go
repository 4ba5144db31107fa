// Package dryrun marks the context of a request that only checks a change. The loaders that it opens must leave
// nothing behind, and the calls between the request and the engines have fixed signatures.
package dryrun

import "context"

type key struct{}

// With returns a context that belongs to a dry run if isDryRun is true.
func With(ctx context.Context, isDryRun bool) context.Context {
	return context.WithValue(ctx, key{}, isDryRun)
}

// Is reports whether ctx belongs to a dry run.
func Is(ctx context.Context) bool {
	is, _ := ctx.Value(key{}).(bool)
	return is
}
