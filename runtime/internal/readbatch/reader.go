// Package readbatch reads Redis strings together with the server's time, and coalesces
// concurrent reads into one round trip. A read never waits for others to arrive, and it is never
// answered by a command that was sent before it started.
package readbatch

import (
	"context"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/runtime/internal/serverclock"
	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/cocache/cocache/runtime/stack"
	"github.com/redis/rueidis"
)

// MaxCoalesced is the most single reads that share a round trip. It is small enough that the
// callers of one batch have work to do while Redis serves the next.
const MaxCoalesced = 32

// Reader reads the keys of one tenant. It is safe for concurrent use.
type Reader struct {
	Client  *transport.Client
	Bulk    transport.BulkLimiter
	Qualify func(keys ...string) []string // returns the names of keys in Redis

	active atomic.Int32 // calls of Get without a result yet
	mu     sync.Mutex
	open   *batch // guarded by mu; the batch that still accepts keys, or nil
}

// Value is the result of a read. Data is empty if the key is missing, was skipped, or holds more
// than the size limit.
type Value struct {
	Data string
	Now  int64 // the server's time after the read, in Unix milliseconds
}

type batch struct {
	keys   []string      // guarded by Reader.mu while the batch is open
	limit  int           // bytes per value
	done   chan struct{} // closed when values and errs are final
	values []Value       // nil if the batch was skipped
	errs   []error
}

func newBatch(keys []string, limit int) *batch {
	return &batch{keys: keys, limit: limit, done: make(chan struct{})}
}

// Future is a read in progress. It completes even if the caller that started it gives up.
type Future struct {
	batch *batch
	index int
}

// Wait reports whether the result arrived before ctx ended.
func (f Future) Wait(ctx context.Context) bool {
	select {
	case <-f.batch.done:
		return true
	default:
	}
	select {
	case <-f.batch.done:
		return true
	case <-ctx.Done():
		return false
	}
}

// Result must be called only after Wait has returned true.
func (f Future) Result() (Value, error) {
	b := f.batch
	if b.values == nil || len(b.values[f.index].Data) > b.limit {
		return Value{}, nil
	}
	return b.values[f.index], b.errs[f.index]
}

// Get starts reading a value of up to transport.BulkBytes. Reads are not coalesced in a cluster,
// where one unresponsive primary would delay them all. Get blocks only if ctx cannot be canceled.
func (r *Reader) Get(ctx context.Context, key string) Future {
	if r.active.Add(1) == 1 || r.Client.IsCluster() {
		b := newBatch([]string{key}, transport.BulkBytes)
		r.start(ctx, func(ctx context.Context) { r.complete(ctx, b) })
		return Future{b, 0}
	}
	f := r.join(key)
	if f.index == 0 {
		r.detach(func(ctx context.Context) {
			runtime.Gosched() // Let runnable callers join.
			r.seal(f.batch)
			r.complete(ctx, f.batch)
		})
	}
	return f
}

// Limits bound a call of GetAll.
type Limits struct {
	BatchKeys  int                // per round trip
	ValueBytes func(keys int) int // per value, given the size of its batch
	TotalBytes int64              // once this is exceeded, the remaining batches are skipped
}

// GetAll starts reading keys in consecutive batches, and passes their futures to yield in order.
// It blocks only if ctx cannot be canceled.
func (r *Reader) GetAll(ctx context.Context, keys []string, limits Limits, yield func(Future)) {
	var batches []*batch
	for chunk := range slices.Chunk(keys, limits.BatchKeys) {
		b := newBatch(chunk, limits.ValueBytes(len(chunk)))
		batches = append(batches, b)
		for i := range chunk {
			yield(Future{b, i})
		}
	}
	r.start(ctx, func(ctx context.Context) {
		remaining := limits.TotalBytes
		for _, b := range batches {
			if remaining >= 0 {
				b.values, b.errs = r.fetch(ctx, b.keys, b.limit, 0)
			}
			for _, v := range b.values {
				remaining -= int64(len(v.Data))
			}
			close(b.done)
		}
	})
}

// GetLarge reads values of any size in one round trip, and waits for them. Their expected total
// size chooses the connection and the timeout.
func (r *Reader) GetLarge(ctx context.Context, keys []string, bytes int) ([]Value, []error) {
	return r.fetch(ctx, keys, wholeValue, bytes)
}

func (r *Reader) join(key string) Future {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open == nil || len(r.open.keys) == MaxCoalesced {
		r.open = newBatch(make([]string, 0, min(r.active.Load(), MaxCoalesced)), transport.BulkBytes)
	}
	r.open.keys = append(r.open.keys, key)
	return Future{r.open, len(r.open.keys) - 1}
}

// seal stops b from accepting keys. It must be called before b is sent (I17).
func (r *Reader) seal(b *batch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open == b {
		r.open = nil
	}
}

// complete sends a batch of single reads and wakes their callers.
func (r *Reader) complete(ctx context.Context, b *batch) {
	b.values, b.errs = r.fetch(ctx, b.keys, b.limit, 0)
	r.active.Add(-int32(len(b.keys)))
	close(b.done)
}

// start runs task inline only if ctx cannot be canceled. On an otherwise idle connection, rueidis
// ignores cancellation until the deadline and then closes the connection.
func (r *Reader) start(ctx context.Context, task func(context.Context)) {
	if ctx.Done() == nil {
		task(ctx)
	} else {
		r.detach(task)
	}
}

func (r *Reader) detach(task func(context.Context)) {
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

func (r *Reader) fetch(ctx context.Context, keys []string, limit, replyBytes int) ([]Value, []error) {
	reads, end, bytes := make([]getRange, len(keys)), strconv.Itoa(limit), replyBytes
	for i, key := range r.Qualify(keys...) {
		reads[i] = getRange{key, end}
		bytes += len(key) + len(end)
	}
	release, err := r.Bulk.Acquire(ctx, bytes)
	if err != nil {
		return transport.FailAll[Value](r.Client, reads, err)
	}
	defer release()
	return transport.Do(ctx, r.Client, bytes, reads, send)
}

// send puts TIME after the reads, so that no value appears younger than it is. A cluster gets one
// TIME per key, on that key's node.
func send(ctx context.Context, conn *transport.Conn, reads []getRange) ([]Value, []error) {
	timed := reads[:1]
	if conn.Cluster {
		timed = reads
	}
	commands := make(rueidis.Commands, 0, len(reads)+len(timed))
	for _, read := range reads {
		commands = append(commands, conn.B().Arbitrary("GETRANGE").Keys(read.key).Args("0", read.end).Build())
	}
	for _, read := range timed {
		commands = append(commands, conn.B().Time().Build().SetSlot(read.key))
	}
	results := conn.DoMulti(ctx, commands...)
	values, errs := make([]Value, len(reads)), make([]error, len(reads))
	var now int64
	var timeErr error
	for i := range reads {
		if i < len(timed) {
			now, timeErr = serverclock.Parse(results[len(reads)+i])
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
