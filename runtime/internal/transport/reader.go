package transport

// This file reads Redis strings together with the server's time, and coalesces
// concurrent reads into one round trip. A read never waits for others to arrive, and it is never
// answered by a command that was sent before it started.

import (
	"context"
	"slices"
	"strconv"

	"github.com/cocache/cocache/internal/stack"
	"github.com/cocache/cocache/runtime/internal/coalesce"
	"github.com/redis/rueidis"
)

// BatchReader reads the keys of one tenant. It is safe for concurrent use.
type BatchReader struct {
	Client  *Client
	Bulk    BulkLimiter
	Qualify func(keys ...string) []string // returns the names of keys in Redis

	singles coalesce.Group[string, BatchValue]
}

// BatchValue is the result of a read. Data is empty if the key is missing, was skipped, or holds more
// than the size limit.
type BatchValue struct {
	Data string
	Now  int64 // the server's time after the read, in Unix milliseconds
}

// batch has no Results if it was skipped.
type batch = coalesce.Batch[string, BatchValue]

// BatchFuture is a read in progress. It completes even if the caller that started it gives up.
type BatchFuture struct {
	batch *batch
	index int
	limit int // bytes per value
}

// Wait reports whether the result arrived before ctx ended.
func (f BatchFuture) Wait(ctx context.Context) bool {
	select {
	case <-f.batch.Done:
		return true
	default:
	}
	select {
	case <-f.batch.Done:
		return true
	case <-ctx.Done():
		return false
	}
}

// Result must be called only after Wait has returned true.
func (f BatchFuture) Result() (BatchValue, error) {
	b := f.batch
	if b.Results == nil || len(b.Results[f.index].Data) > f.limit {
		return BatchValue{}, nil
	}
	return b.Results[f.index], b.Errs[f.index]
}

// Get starts reading a value of up to BulkBytes. Reads are not coalesced in a cluster,
// where one unresponsive primary would delay them all. Get blocks only if ctx cannot be canceled.
func (r *BatchReader) Get(ctx context.Context, key string) BatchFuture {
	b, index := r.singles.Join(key, !r.Client.IsCluster())
	if index == 0 {
		send := func(ctx context.Context) {
			r.singles.Send(b, func(keys []string) ([]BatchValue, []error) { return r.fetch(ctx, keys, BulkBytes, 0) })
		}
		if b.Shared {
			r.detach(send)
		} else {
			r.start(ctx, send)
		}
	}
	return BatchFuture{b, index, BulkBytes}
}

// BatchLimits bound a call of GetAll.
type BatchLimits struct {
	BatchKeys  int                // per round trip
	ValueBytes func(keys int) int // per value, given the size of its batch
	TotalBytes int64              // once this is exceeded, the remaining batches are skipped
}

// GetAll starts reading keys in consecutive batches, and passes their futures to yield in order.
// It blocks only if ctx cannot be canceled.
func (r *BatchReader) GetAll(ctx context.Context, keys []string, limits BatchLimits, yield func(BatchFuture)) {
	var batches []*batch
	for chunk := range slices.Chunk(keys, limits.BatchKeys) {
		b, limit := coalesce.NewBatch[string, BatchValue](chunk), limits.ValueBytes(len(chunk))
		batches = append(batches, b)
		for i := range chunk {
			yield(BatchFuture{b, i, limit})
		}
	}
	r.start(ctx, func(ctx context.Context) {
		remaining := limits.TotalBytes
		for _, b := range batches {
			if remaining >= 0 {
				b.Results, b.Errs = r.fetch(ctx, b.Requests, limits.ValueBytes(len(b.Requests)), 0)
			}
			for _, v := range b.Results {
				remaining -= int64(len(v.Data))
			}
			close(b.Done)
		}
	})
}

// GetLarge reads values of any size in one round trip, and waits for them. Their expected total
// size chooses the connection and the timeout.
func (r *BatchReader) GetLarge(ctx context.Context, keys []string, bytes int) ([]BatchValue, []error) {
	return r.fetch(ctx, keys, wholeValue, bytes)
}

// GetStarts reads the first bytes of each value in one round trip, and waits for them.
func (r *BatchReader) GetStarts(ctx context.Context, keys []string, bytes int) ([]BatchValue, []error) {
	return r.fetch(ctx, keys, bytes-1, bytes*len(keys))
}

// start runs task inline only if ctx cannot be canceled. On an otherwise idle connection, rueidis
// ignores cancellation until the deadline and then closes the connection.
func (r *BatchReader) start(ctx context.Context, task func(context.Context)) {
	if ctx.Done() == nil {
		task(ctx)
	} else {
		r.detach(task)
	}
}

func (r *BatchReader) detach(task func(context.Context)) {
	r.Client.GoOrRun(func(ctx context.Context) {
		stack.Grow()
		task(ctx)
	})
}

// getRange reads up to the inclusive offset end. The one byte over the limit reveals truncation.
type getRange struct{ key, end string }

func (getRange) Op() string     { return "glance" } // a metric label
func (getRange) ReadOnly() bool { return true }
func (g getRange) Key() string  { return g.key }

// wholeValue is the end offset that means the last byte.
const wholeValue = -1

func (r *BatchReader) fetch(ctx context.Context, keys []string, limit, replyBytes int) ([]BatchValue, []error) {
	reads, end, bytes := make([]getRange, len(keys)), strconv.Itoa(limit), replyBytes
	for i, key := range r.Qualify(keys...) {
		reads[i] = getRange{key, end}
		bytes += len(key) + len(end)
	}
	release, err := r.Bulk.Acquire(ctx, bytes)
	if err != nil {
		return FailAll[BatchValue](r.Client, reads, err)
	}
	defer release()
	return Do(ctx, r.Client, bytes, reads, send)
}

// send puts TIME after the reads, so that no value appears younger than it is. A cluster gets one
// TIME per key, on that key's node.
func send(ctx context.Context, conn *Conn, reads []getRange) ([]BatchValue, []error) {
	timed := reads[:1]
	if conn.Cluster {
		timed = reads
	}
	commands := make(rueidis.Commands, 0, len(reads)+len(timed))
	for _, read := range reads {
		command := conn.B().Arbitrary("GETRANGE")
		if conn.Cluster {
			command = command.Keys(read.key)
		} else { // Keys would compute the slot, which only a cluster needs
			command = command.Args(read.key)
		}
		commands = append(commands, command.Args("0", read.end).Build())
	}
	for _, read := range timed {
		commands = append(commands, conn.B().Time().Build().SetSlot(read.key))
	}
	results := conn.DoMulti(ctx, commands...)
	values, errs := make([]BatchValue, len(reads)), make([]error, len(reads))
	var now int64
	var timeErr error
	for i := range reads {
		if i < len(timed) {
			now, timeErr = parseServerTime(results[len(reads)+i])
		}
		if values[i].Data, errs[i] = results[i].ToString(); errs[i] == nil {
			values[i].Now, errs[i] = now, timeErr
		}
	}
	if timeErr == nil && !conn.Cluster { // In a cluster, a read follows a redirect but its TIME does not.
		conn.Clock.Observe(reads[0].key, now)
	}
	return values, errs
}
