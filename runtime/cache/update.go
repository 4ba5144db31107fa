package cache

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/invalidation"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/regionlog"
)

// updateTimeout bounds how long an update waits for other writers of its key.
const updateTimeout = 10 * time.Second

// ErrContended means that an update was not applied because other writers kept changing the key.
var ErrContended = fmt.Errorf("other writers kept changing the key for %s", updateTimeout)

// Expiry says when a value expires. The zero Expiry is the namespace's TTL.
type Expiry struct {
	TTL time.Duration // or Forever
	// At is a Unix time in milliseconds on Redis's clock. If it is not 0, it overrides TTL.
	At int64
}

// Current is the state of a key as an update sees it.
type Current struct {
	Exists bool
	Value  string
	Expiry // both fields are set; At is entry.Never if TTL is Forever
}

// Action is what an update does to its key.
type Action uint8

const (
	Keep    Action = iota // change nothing
	Replace               // store Value with Expiry, as a put does
	Modify                // store Value, and keep the expiry, content type and tags of an existing value
	Expire                // give an existing value a new Expiry; one in the past is Remove
	Remove                // delete the key
)

// Change is the result of an update function.
type Change struct {
	Action Action
	Value  []byte
	Expiry Expiry
}

func (c Change) deletes() bool {
	return c.Action == Remove || c.Action == Expire && c.Expiry.At != 0 && c.Expiry.At <= time.Now().UnixMilli()
}

// shared returns what the change means for other regions. A new expiry alone invalidates nothing.
func (c Change) shared() regionlog.Change {
	switch {
	case c.deletes():
		return regionlog.Change{Kind: invalidation.KindPurge}
	case c.Action == Expire:
		return regionlog.Change{}
	}
	return regionlog.Change{Kind: invalidation.KindKey, Put: true}
}

// Update atomically reads a key and applies the change that decide returns. If another write gets in
// between, it calls decide again. An error from decide ends the update and is returned unchanged.
// Other errors are ErrContended, *InvalidError, *CorruptError, *ReadError and *WriteError.
// Update must not be used on versioned types or sets.
func (k *Keyspace) Update(ctx context.Context, key string, decide func(Current) (Change, error)) error {
	if err := k.cache.checkKey(key); err != nil {
		return err
	}
	// This deadline does not cancel commands, whose outcome would then be unknown.
	waiting, cancel := context.WithTimeoutCause(ctx, updateTimeout, ErrContended)
	defer cancel()
	// Correctness does not depend on the lock. It limits the competitors to one per instance.
	unlock, err := k.updates.Lock(waiting, key)
	if err != nil {
		return err
	}
	defer unlock()
	for seen := l1.Revision(""); waiting.Err() == nil; {
		done, actual, err := k.tryUpdate(ctx, key, seen, decide)
		if done || err != nil {
			return err
		}
		seen = actual
	}
	return context.Cause(waiting)
}

// tryUpdate makes one attempt. seen is the revision that the previous attempt conflicted with. If the
// read now finds no valid value, that revision is invalid or gone, so it may be overwritten.
func (k *Keyspace) tryUpdate(ctx context.Context, key string, seen l1.Revision, decide func(Current) (Change, error)) (done bool, actual l1.Revision, err error) {
	c := k.cache
	current, old, err := k.read(ctx, key)
	if err != nil {
		return false, "", err
	}
	change, err := decide(current)
	if !current.Exists {
		change = k.withoutValue(change)
	}
	if err != nil || change.Action == Keep {
		c.l2.Invalidate(key) // the caller's next read must not be older than what it has just seen
		return true, "", err
	}
	swap, op, err := k.swapFor(key, change, old)
	if err != nil {
		return false, "", err
	}
	if swap.Value != nil {
		if change.Action == Modify && old != nil { // if a prefix is invalidated meanwhile, so is the result
			swap.Value.Body.Validity.Mark = old.Validity.Mark
		} else {
			c.markPut(ctx, key, swap.Value)
		}
		if err := NewWriter(c).Admit(ctx, key, *swap.Value); err != nil {
			if change.Action == Replace && !c.policy.Type.Sole() { // as after a refused put, the old value is outdated
				err = cmp.Or(c.invalidateAll(ctx, []string{key}, refusedPut)[0].Err, err)
			}
			return false, "", err
		}
	}
	if change.Action == Expire {
		if err := k.extendTags(ctx, old, swap); err != nil {
			return false, "", err
		}
	}
	if swap.Expected = seen; current.Exists {
		swap.Expected = l1.RevisionOf(old)
	}
	err = c.change(ctx, key, op, change.shared(), func(ctx context.Context) (bool, error) {
		done, actual, err = k.l1.Swap(ctx, key, swap, c.policy.Type.Sole())
		return done, err
	})
	return done, actual, err
}

// withoutValue returns what a change means for a key that has no value. A cache still applies a
// deletion, which ends a lease and removes a negative entry or a stale copy (I2).
func (k *Keyspace) withoutValue(change Change) Change {
	switch deletes := change.deletes(); {
	case deletes && !k.cache.policy.Type.Sole():
		return Change{Action: Remove}
	case deletes || change.Action == Expire:
		return Change{Action: Keep}
	}
	return change
}

// Read returns the state of a key in Redis. Its errors are those of [Keyspace.Update].
func (k *Keyspace) Read(ctx context.Context, key string) (Current, error) {
	if err := k.cache.checkKey(key); err != nil {
		return Current{}, err
	}
	current, _, err := k.read(ctx, key)
	return current, err
}

// read also returns the entry of an existing value, and otherwise nil.
func (k *Keyspace) read(ctx context.Context, key string) (Current, *entry.Entry, error) {
	c := k.cache
	reading, err := c.readVerified(ctx, key, 0)
	if err != nil {
		return Current{}, nil, &ReadError{err}
	}
	e := &reading.Entry
	switch kind := c.rules.Classify(reading); {
	case kind == l1.Newer:
		return Current{}, nil, &ReadError{errNewer}
	case (kind == l1.Unreadable || kind == l1.ForeignType) && c.policy.Type.Sole():
		return Current{}, nil, &CorruptError{key}
	case kind != l1.Hit || e.State != entry.Value || !c.suitsKey(key, e.Payload, e.ContentType):
		return Current{}, nil, nil
	}
	found, err := lookupOf(reading).Content(policy.Raw)
	if err != nil || found.Kind != Value { // an HTTP response without a usable body is like a negative entry
		return Current{}, nil, nil //nolint:nilerr // the update may replace it
	}
	if e.ContentType != found.ContentType { // a modified body is an ordinary value
		e.ContentType = ""
	}
	return Current{Exists: true, Value: found.Value, Expiry: Expiry{TTL: reading.Left, At: e.Until}}, e, nil
}

// swapFor checks a change against the namespace's policy and converts it.
func (k *Keyspace) swapFor(key string, change Change, old *entry.Entry) (swap l1.Swap, op Op, err error) {
	c := k.cache
	if change.Action == Remove {
		if op = OpInvalidate; c.policy.Type.Sole() {
			op = OpDelete
		}
		return l1.Swap{ExpiresAt: 1}, op, nil
	}
	var options PutOptions
	if change.Action == Modify && old != nil {
		options.ContentType, change.Expiry = old.ContentType, Expiry{At: old.Until}
	}
	if change.Action != Expire {
		fill, err := c.putFill(key, change.Value, options)
		if err != nil {
			return swap, op, err
		}
		if change.Action == Modify && old != nil { // if a tag is invalidated meanwhile, so is the result
			fill.Body.Validity.Witnesses = old.Validity.Witnesses
		}
		swap.Value = &fill
	}
	if !c.policy.Type.Sole() {
		swap.Grace = c.policy.Grace()
	}
	lifetime := time.Until(time.UnixMilli(change.Expiry.At)) // the local clock does not decide the expiry
	switch swap.ExpiresAt = change.Expiry.At; {
	case swap.ExpiresAt == 0:
		swap.TTL, err = c.putTTL(change.Expiry.TTL)
	case old == nil || swap.ExpiresAt != old.Until:
		_, err = c.putTTL(max(lifetime, time.Millisecond))
	default: // the value keeps its expiry
		err = c.checkRetention(old.Until != entry.Never)
	}
	return swap, OpPut, err
}

// extendTags makes the tags of a value last until its new expiry. The value would end with them otherwise.
func (k *Keyspace) extendTags(ctx context.Context, e *entry.Entry, swap l1.Swap) error {
	var tags []string
	for _, w := range e.Validity.Witnesses.List() {
		if w.Tag && w.Namespace == k.l1.Name() {
			tags = append(tags, w.Name)
		}
	}
	lifetime := l1.Fill{TTL: swap.TTL, Grace: swap.Grace}
	if swap.ExpiresAt != 0 {
		lifetime.TTL = time.Until(time.UnixMilli(swap.ExpiresAt))
	}
	if len(tags) == 0 || lifetime.TTL <= 0 {
		return nil
	}
	if _, err := k.l1.TagIDs(ctx, tags, lifetime.Keep()); err != nil {
		return k.cache.tagsNotCreated(err)
	}
	return nil
}
