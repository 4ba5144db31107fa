package cache

import (
	"cmp"
	"context"
	"slices"

	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/internal/witness"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/pending"
)

// retry is the backlog's attempt, made under the latest policy. After a success this
// instance drops what it loaded without L1 meanwhile.
func (c *core) retry(ctx context.Context, failures []*pending.Failure) []error {
	if failures[0].WholeNamespace() {
		return []error{c.current.Load().retryNamespace(ctx, failures[0])}
	}
	var keys, tags, tagKeys []string
	var keysAt, tagsAt []int
	for i, f := range failures {
		if tag, ok := witness.QueuedTag(f.Key); ok {
			tags, tagKeys, tagsAt = append(tags, tag), append(tagKeys, l1.TagFrameKey(tag)), append(tagsAt, i)
		} else {
			keys, keysAt = append(keys, f.Key), append(keysAt, i)
		}
	}
	errs, current := make([]error, len(failures)), c.current.Load()
	settle := func(keys []string, at []int, results []error) {
		for j, err := range results {
			if errs[at[j]] = err; err == nil {
				c.pending.Settle(failures[at[j]])
				c.l2.Invalidate(keys[j])
			}
		}
	}
	if len(keys) > 0 {
		settle(keys, keysAt, current.resend(ctx, keys))
	}
	if len(tags) > 0 {
		settle(tagKeys, tagsAt, current.resent(OpInvalidateTag, tagKeys, c.tagL1.InvalidateTags(ctx, tags)))
	}
	return errs
}

// retryNamespace invalidates every key of a dirty namespace. Unlike
// InvalidateEverything it queues nothing: after a failure the scan is repeated.
func (c *Cache) retryNamespace(ctx context.Context, marker *pending.Failure) error {
	err := c.l1.EachKey(ctx, func(keys []string) error {
		for batch := range slices.Chunk(keys, frame.MaxKeys) {
			if err := cmp.Or(c.resend(ctx, batch)...); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil { // other instances may hold entries that Redis no longer had
		err = c.l1.TellReset(ctx)
	}
	if err != nil {
		return err
	}
	c.pending.ClearDirty(marker)
	c.ClearLocal()
	c.log.Warn("invalidated the whole namespace because its retry queue had overflowed", "limit", pending.MaxKeys)
	return nil
}

// resend invalidates keys in L1 and returns one error per key.
func (c *Cache) resend(ctx context.Context, keys []string) []error {
	return c.resent(OpInvalidate, keys, c.l1.Invalidate(ctx, keys, c.remains()))
}

// resent records the outcome of a retry and returns errs.
func (c *Cache) resent(op Op, keys []string, errs []error) []error {
	for i, err := range errs {
		if l1.Away(err) { // nothing was sent
			continue
		}
		c.counts.write(op, err == nil, err)
		c.exceptOwn(keys[i], err)
		if err == nil {
			c.counts.sent.Add(1)
			c.wroteNow(keys[i])
		}
	}
	return errs
}
