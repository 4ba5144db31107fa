package cache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"unsafe"

	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/cocache/cocache/runtime/invalidation"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/regionlog"
)

// PutOptions of one value.
type PutOptions struct {
	TTL         time.Duration // 0: the namespace's, without jitter; Forever
	ContentType string        // codec raw only
	Tags        Tags          // only with Policy.Tags
}

// Put stores a value over whatever is under the key and tells every instance.
// When it returns, this instance no longer answers with what was there before, and the
// put no longer comes: one that was sent and not answered is waited for until it could
// not begin any more, its timeout at most, though ctx has ended.
// Errors are *InvalidError and *WriteError.
func (c *Cache) Put(ctx context.Context, key string, value []byte, o PutOptions) error {
	return c.PutAll(ctx, []Put{{key, value, o}})[0]
}

// Put is one value of PutAll.
type Put struct {
	Key   string
	Value []byte
	PutOptions
}

// PutAll is Put of several values together: of two for one key the later stays.
// It answers one error per value, in their order; one that fails fails alone.
func (c *Cache) PutAll(ctx context.Context, puts []Put) []error {
	fills, errs := c.putFills(puts)
	refused := c.admitPuts(ctx, fills, errs)
	c.createTags(ctx, fills, errs)
	c.sendPuts(ctx, fills, errs)
	c.invalidateRefused(ctx, puts, refused, errs)
	return errs
}

// putFills returns the fill or the error of each put.
func (c *Cache) putFills(puts []Put) ([]l1.KeyFill, []error) {
	fills, errs := make([]l1.KeyFill, len(puts)), make([]error, len(puts))
	for i, p := range puts {
		fills[i].Key = p.Key
		fills[i].Fill, errs[i] = c.putFill(p.Key, p.Value, p.PutOptions)
	}
	return fills, errs
}

// withoutErrors returns the fills whose error is nil, with their keys and indexes. They overwrite all.
func withoutErrors(all []l1.KeyFill, errs []error) (keys []string, fills []l1.KeyFill, at []int) {
	keys, at = make([]string, 0, len(all)), make([]int, 0, len(all))
	fills = all[:0]
	for i, f := range all {
		if errs[i] == nil {
			keys, at = append(keys, f.Key), append(at, i)
			fills = append(fills, f)
		}
	}
	return keys, fills, at
}

// sendPuts stores the fills whose error is nil, and sets that to the outcome. It overwrites all.
func (c *Cache) sendPuts(ctx context.Context, all []l1.KeyFill, errs []error) {
	keys, fills, at := withoutErrors(all, errs)
	if len(fills) == 0 {
		return
	}
	c.markPuts(ctx, fills)
	logged := c.tiers.Logging(regionlog.Change{Kind: invalidation.KindKey, Keys: keys, Put: true})
	put := func() []error { return c.l1.PutAll(logged.Behind(ctx), fills) }
	for j, err := range c.tiers.Write(keys, func() []error { return c.tiers.Supersede(keys, put) }) {
		errs[at[j]] = c.written(OpPut, err)
	}
	if slices.Contains(errs, nil) {
		err := c.commit(ctx, OpPut, logged).Err
		for _, i := range at {
			errs[i] = cmp.Or(errs[i], err)
		}
	}
}

// putFill checks what a caller wants stored. The fill shares the bytes of value, so it must not outlive
// the write. Only Redis keeps a written value (I12).
func (c *Cache) putFill(key string, value []byte, o PutOptions) (l1.Fill, error) {
	if err := c.checkKey(key); err != nil {
		return l1.Fill{}, err
	}
	if limit := c.policy.Limits.MaxValueBytes; int64(len(value)) > limit {
		return l1.Fill{}, &InvalidError{What: "value", Limit: "limits.max-value-bytes", Value: fmt.Sprint(limit),
			Text: fmt.Sprintf("%d bytes exceed limits.max-value-bytes = %d", len(value), limit)}
	}
	if err := codec.Check(c.policy.Codec, value); err != nil {
		return l1.Fill{}, &InvalidError{What: "value", Text: fmt.Sprintf("%v (the namespace has codec: %s)", err, c.policy.Codec)}
	}
	if err := codec.CheckContentType(c.policy.Codec, o.ContentType); err != nil {
		return l1.Fill{}, &InvalidError{What: "content-type", Text: err.Error()}
	}
	ttl, err := c.putTTL(o.TTL)
	if err != nil {
		return l1.Fill{}, err
	}
	f := c.rules.Value(unsafe.String(unsafe.SliceData(value), len(value)), o.ContentType, ttl)
	f.Body.Validity.Witnesses, err = c.putWitnesses(o.Tags)
	return f, err
}

// putTTL returns the TTL of a write that asks for ttl, if the policy allows it and Redis would keep the result.
func (c *Cache) putTTL(ttl time.Duration) (time.Duration, error) {
	ttl, err := c.allowedTTL(ttl)
	if err != nil {
		return 0, err
	}
	return ttl, c.checkRetention(ttl != Forever)
}

// checkRetention refuses what a store would acknowledge and Redis might then evict.
func (c *Cache) checkRetention(hasTTL bool) error {
	if c.retention == nil || !c.policy.Type.Sole() {
		return nil
	}
	if err := c.retention(hasTTL); err != nil {
		return &WriteError{Op: "write", Err: err}
	}
	return nil
}

func (c *Cache) allowedTTL(ttl time.Duration) (time.Duration, error) {
	switch limit := c.policy.MaxTTL; {
	case ttl == 0:
		return c.policy.TTL, nil
	case ttl < time.Millisecond:
		return 0, &InvalidError{What: "ttl", Text: fmt.Sprintf("%s is under 1ms", ttl)}
	case ttl > limit:
		return 0, &InvalidError{What: "ttl", Limit: "max-ttl", Value: policy.Text(limit),
			Text: fmt.Sprintf("%s exceeds max-ttl = %s", policy.Text(ttl), policy.Text(limit))}
	default:
		return ttl, nil
	}
}

// Invalidation is how dropping one key went.
type Invalidation struct {
	// Queued: Redis could not be told; it is tried again in the background, and
	// until then this instance reads the key past L1. It is also set if only the append
	// to the region log is left to the background.
	Queued bool
	Err    error // *InvalidError or *WriteError
}

// Invalidate drops a key everywhere. When it returns nil, this instance no
// longer answers with what was there before; and no load that began before can
// cache its value, at once or, where Redis could not be told, once a retry in
// the background succeeds.
func (c *Cache) Invalidate(ctx context.Context, key string) error {
	return c.InvalidateAll(ctx, []string{key})[0].Err
}

// InvalidateAll drops keys everywhere; it answers one Invalidation per key, in
// their order.
func (c *Cache) InvalidateAll(ctx context.Context, keys []string) []Invalidation {
	return c.invalidateAll(ctx, keys, requested)
}

// reason is why keys are invalidated, which decides whether other regions are told.
type reason uint8

const (
	requested  reason = iota
	refusedPut        // logged only if the put would have been
)

func (c *Cache) invalidateAll(ctx context.Context, keys []string, why reason) []Invalidation {
	outcomes := make([]Invalidation, len(keys))
	var valid []string
	var at []int
	for i, key := range keys {
		if outcomes[i].Err = c.checkKey(key); outcomes[i].Err == nil {
			valid, at = append(valid, key), append(at, i)
		}
	}
	if len(valid) == 0 {
		return outcomes
	}
	logged := c.tiers.Logging(regionlog.Change{Kind: invalidation.KindKey, Keys: valid, Put: why == refusedPut})
	c.tiers.Write(valid, func() []error {
		ctx := logged.Behind(ctx)
		errs := c.tiers.Supersede(valid, func() []error { return c.l1.Invalidate(ctx, valid, c.rules.Remains()) })
		for j, err := range errs {
			outcomes[at[j]] = c.invalidated(ctx, valid[j], err)
		}
		return errs
	})
	c.reportInvalidated(ctx, invalidation.KindKey, keys, outcomes)
	c.commitAll(ctx, OpInvalidate, logged, outcomes)
	return outcomes
}

// invalidated decides what a failure means; it is queued before the second
// bump, so that a read which comes after that sees it.
func (c *Cache) invalidated(ctx context.Context, key string, err error) Invalidation {
	return c.queueIfFailed(ctx, key, c.written(OpInvalidate, err))
}

func (c *Cache) queueIfFailed(ctx context.Context, key string, failed error) Invalidation {
	if failed != nil && c.retries(ctx) && c.tiers.Retrier.Add(key) {
		return Invalidation{Queued: true}
	}
	return Invalidation{Err: failed}
}

// retries reports whether a failed invalidation is left to the background rather than to its caller.
func (c *Cache) retries(ctx context.Context) bool {
	return c.policy.InvalidateFailure != policy.Error || invalidation.IsUnattended(ctx)
}

// written counts a write and makes its error the caller's.
func (c *Cache) written(op Op, err error) error {
	c.counts.write(op, err == nil, err)
	if err == nil {
		c.tiers.Counts.Sent.Add(1)
		return nil
	}
	if transport.ClassOf(errors.Unwrap(err)).StoreValue {
		c.noteStoreValue()
		return errStoreValue
	}
	if saidNo(err) && c.notices.denied.Due() { // one that is away is told by its client
		c.log.Warn("Redis rejected a write", "write", op.String(), "error", err)
	}
	return &WriteError{Op: op.String(), OutcomeUnknown: outcomeUnknown(err), Err: err}
}

func outcomeUnknown(err error) bool {
	var e *l1.Error
	return errors.As(err, &e) && e.OutcomeUnknown
}

// saidNo reports whether Redis said no, rather than nothing.
func saidNo(err error) bool {
	var e *l1.Error
	return errors.As(err, &e) && e.Answered()
}
