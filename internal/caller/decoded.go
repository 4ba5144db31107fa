package caller

import "context"

type decodedKey struct{}

// WithDecodedDelimiter marks a read whose key a route has made by decoding a slash, a question mark or
// the like. A loader that takes the key as a URL would see another one than the route has matched.
func WithDecodedDelimiter(ctx context.Context, key string) context.Context {
	return context.WithValue(ctx, decodedKey{}, key)
}

// HasDecodedDelimiter reports whether WithDecodedDelimiter has marked this key.
func HasDecodedDelimiter(ctx context.Context, key string) bool { return ctx.Value(decodedKey{}) == key }
