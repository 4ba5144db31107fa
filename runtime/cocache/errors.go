package cocache

import (
	"errors"
	"fmt"

	"github.com/cocache/cocache/runtime/cache"
)

// Test for these errors with [errors.Is].
var (
	// ErrNotFound means that a key has no value. A loader returns it, possibly
	// wrapped, to have that fact cached.
	ErrNotFound = errors.New("key not found")
	// ErrClosed means that [Client.Close] has been called.
	ErrClosed = cache.ErrClosed
	// ErrNotNewer means that a versioned write changed nothing, because the key already
	// has that version or a later one.
	ErrNotNewer = errors.New("the version is not newer")
	// ErrOutcomeUnknown means that a failed write was sent to Redis and may have been
	// applied. Read the key before repeating a write that is not idempotent.
	ErrOutcomeUnknown = errors.New("the write may have been applied")
	// ErrInvalidationsLost means that [Client.Close] or [Tx.Commit] could not deliver
	// some invalidations. Redis keeps the old values until their TTL ends or they
	// are invalidated again, for example with [Cache.InvalidateAll].
	ErrInvalidationsLost = errors.New("invalidations were lost")
)

// writeError adds ErrNotNewer or ErrOutcomeUnknown to err if one applies.
func writeError(err error) error {
	if notNewer, ok := errors.AsType[*cache.NotNewerError](err); ok {
		return fmt.Errorf("%w: %w", ErrNotNewer, notNewer)
	}
	if failed, ok := errors.AsType[*cache.WriteError](err); ok && failed.OutcomeUnknown {
		return fmt.Errorf("%w (%w)", err, ErrOutcomeUnknown)
	}
	return err
}

// noun says what a batch consists of.
type noun struct{ singular, plural string }

var (
	keyNoun    = noun{"key", "keys"}
	tagNoun    = noun{"tag", "tags"}
	prefixNoun = noun{"prefix", "prefixes"}
)

// keyErrors summarizes the failures of a batch in a message of bounded length.
type keyErrors struct {
	noun  noun
	first error
	count int
}

func (e *keyErrors) add(key string, err error) {
	if e.count++; e.count == 1 {
		e.first = fmt.Errorf("%s %.100q: %w", e.noun.singular, key, err)
	}
}

func (e *keyErrors) err() error {
	if e.count > 1 {
		return fmt.Errorf("%w (%d %s failed)", e.first, e.count, e.noun.plural)
	}
	return e.first
}
