package loader

import "context"

// Control is what the loader of an HTTP cache can ask of the cache during one call of Load. The cache
// collapses the concurrent requests for a key into that call: one reader leads it, and the others wait.
// The methods must not be called after Load has returned.
type Control interface {
	// DependOn makes every invalidation of key invalidate the result too, as that of a URL does its variants.
	// The expiry and the revalidation of key do not. Call it with the context of Load, before the origin is asked.
	DependOn(load context.Context, key string)
	// OfferStream offers a response whose body is still arriving to the readers that wait, and to those that
	// come later. The cache calls s.Join only for a reader that could use a finished result with these tags.
	OfferStream(tags []string, s Stream)
	// MayStore reports false if something is already known to keep a response with this status, these tags and
	// about this many bytes out of Redis. It reserves nothing, and may wait for one command to Redis.
	MayStore(status int, tags []string, bytes int64) bool
	// ContinueInBackground lets a load that forwards a client's request run on after its last reader has left.
	// It would otherwise be canceled.
	ContinueInBackground()
	// AfterStore has done called once the result has been written to Redis or discarded, and before the
	// readers get it. Call it at most once.
	AfterStore(done func())
}

// Stream is a response whose body is still arriving from the origin.
type Stream interface {
	// Join begins to send the response to the reader with this context, and reports whether it has. It runs on
	// that reader's goroutine. After true, the read still waits for the load, but its result must be ignored.
	Join(reader context.Context) bool
}
