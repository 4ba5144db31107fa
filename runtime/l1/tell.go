package l1

import (
	"context"
	"fmt"
	"time"

	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/internal/backoff"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// telling is a write that every instance is told of: a script that publishes a
// frame of its keys, and its arguments behind the frame.
type telling struct {
	*script
	names  []string
	args   []string
	number uint64 // of the frame
	frame  string
	keys   []string // the names in Redis; write derives them from names if they are nil
}

func (w telling) Op() string   { return w.verb }
func (w telling) Key() string  { return w.keys[0] }
func (telling) ReadOnly() bool { return false }

// write runs writes in one round trip, and tells of each in the same step, or
// right after it where scripts may not publish. One reply or error per write.
func (n *Namespace) write(ctx context.Context, writes ...telling) ([]reply, []error) {
	for i := range writes {
		if writes[i].keys == nil {
			writes[i].keys = n.keys(writes[i].names...)
		}
	}
	// A write to an unreachable slot must fail before it takes a frame number.
	return transport.ForReachable(n.client.redis, writes, func(writes []telling) ([]reply, []error) { return n.writeAll(ctx, writes) })
}

func (n *Namespace) writeAll(ctx context.Context, writes []telling) ([]reply, []error) {
	bytes := 0
	for _, w := range writes {
		bytes += length(w.names) + length(w.args)
	}
	end, why := n.bulk.Acquire(ctx, bytes) // before a number is taken, for which the others wait
	if why != nil {
		return transport.FailAll[reply](n.client.redis, writes, why)
	}
	defer end()
	conn, why := n.client.redis.Usable(ctx)
	if why != nil { // a number that is not used need not be spared
		return transport.FailAll[reply](n.client.redis, writes, why)
	}
	after := !sessionOf(conn).scriptsPublish.Load()
	calls := make([]call, len(writes))
	for i := range writes {
		w := &writes[i]
		w.number, w.frame = n.nextFrame(w.names...)
		channel, message := n.channel, w.frame
		if after {
			channel, message = "", ""
		}
		calls[i] = call{w.script, w.keys, append([]string{channel, message}, w.args...)}
	}
	replies, errs := n.client.do(ctx, bytes, calls...)
	if after {
		n.tellAfter(context.WithoutCancel(ctx), writes, errs, n.client.redis.Timeout(bytes))
		return replies, errs
	}
	for i, err := range errs {
		// Scripts publish before they write, and memory is refused to a write.
		n.sender.Told(writes[i].number, err == nil || isOOM(err))
	}
	return replies, errs
}

// nextFrame is the next one, whose outcome must be told.
func (n *Namespace) nextFrame(keys ...string) (number uint64, text string) {
	number = n.sender.Next()
	return number, string(frame.Append(nil, frame.Frame{Sender: n.node, Number: number, Keys: keys}))
}

// tellAfter publishes what scripts could not: after each write that was sent,
// because one that failed may have taken effect in part, or may yet. A write that
// nobody could be told of has failed.
func (n *Namespace) tellAfter(ctx context.Context, writes []telling, errs []error, timeout time.Duration) {
	var messages []string
	var at []int
	for i, err := range errs {
		switch {
		case outcomeUnknown(err):
			n.tellTwice(writes[i], timeout)
		case !classify(err).NotSent:
			messages, at = append(messages, writes[i].frame), append(at, i)
		default:
			n.sender.Told(writes[i].number, false)
		}
	}
	for j, err := range n.client.publish(ctx, n.channel, messages...) {
		i := at[j]
		if err == nil {
			n.sender.Told(writes[i].number, true)
			continue
		}
		n.tellTwice(writes[i], timeout)
		if errs[i] == nil {
			errs[i] = &Error{Op: writes[i].verb, OutcomeUnknown: true, Err: fmt.Errorf("the write was applied, but its invalidation was not published: %w", err)}
		}
	}
}

// Bounds of the tries to tell of a write.
const (
	tellAttempts = 8
	tellFirst    = 100 * time.Millisecond
	tellLast     = 10 * time.Second
)

// tellTwice publishes the frame of a write that nobody may know of at once, and
// again after the write's timeout, when it can no longer begin, until that succeeds.
func (n *Namespace) tellTwice(w telling, timeout time.Duration) {
	if !n.client.redis.Go(func(ctx context.Context) {
		n.sender.Told(w.number, n.client.publish(ctx, n.channel, w.frame)[0] == nil)
		pause := timeout
		for attempt := 1; backoff.Sleep(ctx, pause); attempt++ {
			number, again := n.nextFrame(w.names...) // who has heard the first must miss this if it is lost
			err := n.client.publish(ctx, n.channel, again)[0]
			n.sender.Told(number, err == nil)
			if err == nil {
				return
			}
			if attempt == tellAttempts {
				if n.client.untold.Due() {
					n.client.opts.Logger.Error("failed to publish the invalidation for a write; other instances may serve the old value", "attempts", attempt, "error", err)
				}
				return
			}
			pause = min(tellFirst<<(attempt-1), tellLast)
		}
	}) {
		n.sender.Told(w.number, false)
	}
}

// publish sends messages on a channel in one round trip.
func (c *Client) publish(ctx context.Context, channel string, messages ...string) []error {
	publications := make([]transport.Message, len(messages))
	for i, m := range messages {
		publications[i] = transport.Message{Channel: channel, Payload: m}
	}
	return c.redis.Publish(ctx, publications)
}
