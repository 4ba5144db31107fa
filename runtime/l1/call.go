package l1

import (
	"context"
	"fmt"
	"strconv"

	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/redis/rueidis"
)

const (
	bulkFrom    = transport.BulkBytes
	shortAnswer = 4 << 10 // the entry size that a batch read returns inline however many keys it has
)

// call is one invocation of a script. Its args exclude the not-after, which is added on sending.
type call struct {
	*script
	keys, args []string
}

func (c call) Op() string  { return c.verb }
func (c call) Key() string { return c.keys[0] }

// ReadOnly is true for the reads that carry no token.
func (c call) ReadOnly() bool {
	return c.script == setReadScript || c.script == witnessScript || c.script == readScript && c.args[0] == ""
}

// reply is a script's result: a tag, the server's time, and the values that the tag calls for.
type reply struct {
	tag  string
	now  int64
	rest []rueidis.RedisMessage
}

// one runs a single call that has a small reply.
func (n *Namespace) one(ctx context.Context, c call) (reply, error) {
	replies, errs := n.do(ctx, 0, c)
	return replies[0], errs[0]
}

// coalesced is like one, but shares the round trip with concurrent calls, and then outlasts the
// cancellation of ctx. Calls stay alone in a cluster, where one unresponsive primary would delay
// them all, and if they are large or have their own deadline.
func (n *Namespace) coalesced(ctx context.Context, c call) (reply, error) {
	_, hasDeadline := ctx.Deadline()
	share := !hasDeadline && ctx.Err() == nil && length(c.keys)+length(c.args) <= shortAnswer && !n.client.redis.IsCluster()
	b, index := n.calls.Join(c, share)
	if index == 0 {
		if b.Shared {
			ctx = context.Background()
		}
		n.calls.Send(b, func(calls []call) ([]reply, []error) { return n.do(ctx, 0, calls...) })
	}
	<-b.Done
	return b.Results[index], b.Errs[index]
}

// do runs calls in one round trip, and schedules the release of leases that failures leave behind.
func (n *Namespace) do(ctx context.Context, replyBytes int, calls ...call) ([]reply, []error) {
	bytes := max(replyBytes, size(calls))
	release, err := n.bulk.Acquire(ctx, bytes)
	if err != nil {
		return transport.FailAll[reply](n.client.redis, calls, err)
	}
	defer release()
	replies, errs := n.client.do(ctx, bytes, calls...)
	n.client.noteOrphans(calls, errs)
	return replies, errs
}

// do runs calls in one round trip of about the given size. The errors are *Error.
func (c *Client) do(ctx context.Context, bytes int, calls ...call) ([]reply, []error) {
	return transport.Do(ctx, c.redis, bytes, calls, sendScripts)
}

// sendScripts sends calls by hash, and again by source after NOSCRIPT, which proves that the call
// did not run.
func sendScripts(ctx context.Context, conn *transport.Conn, calls []call) ([]reply, []error) {
	replies, errs := eval(ctx, conn, calls, false)
	uncached := indexes(errs, func(err error) bool {
		e, ok := rueidis.IsRedisErr(err)
		return ok && e.IsNoScript()
	})
	transport.RunSubset(calls, uncached, replies, errs, func(calls []call) ([]reply, []error) { return eval(ctx, conn, calls, true) })
	return replies, errs
}

// eval sends calls once. No fenced script can start after the deadline of ctx (I8).
func eval(ctx context.Context, conn *transport.Conn, calls []call, bySource bool) ([]reply, []error) {
	deadline, _ := ctx.Deadline()
	var notAfter string
	build := func(c call) rueidis.Completed {
		var fence []string
		if c.fenced() {
			if notAfter == "" || conn.Cluster { // Each cluster node has its own clock.
				notAfter = strconv.FormatInt(conn.Clock.NotAfter(c.Key(), deadline), 10)
			}
			fence = []string{notAfter}
		}
		if bySource {
			return conn.B().Eval().Script(c.source).Numkeys(int64(len(c.keys))).Key(c.keys...).Arg(fence...).Arg(c.args...).Build()
		}
		return conn.B().Evalsha().Sha1(c.sha).Numkeys(int64(len(c.keys))).Key(c.keys...).Arg(fence...).Arg(c.args...).Build()
	}
	replies, errs := make([]reply, len(calls)), make([]error, len(calls))
	if len(calls) == 1 {
		replies[0], errs[0] = calls[0].parse(conn.Do(ctx, build(calls[0])), conn)
		return replies, errs
	}
	commands := make(rueidis.Commands, len(calls))
	for i, c := range calls {
		commands[i] = build(c)
	}
	for i, result := range conn.DoMulti(ctx, commands...) {
		replies[i], errs[i] = calls[i].parse(result, conn)
	}
	return replies, errs
}

// parse checks a result against the script's contract and updates the clock of conn from it.
func (c call) parse(result rueidis.RedisResult, conn *transport.Conn) (reply, error) {
	message, err := result.ToMessage()
	if err != nil {
		return reply{}, err
	}
	parts, err := message.ToArray()
	if err != nil || len(parts) < 2 {
		return reply{}, fmt.Errorf("unexpected reply from script %s: %d parts, %v", c.verb, len(parts), err)
	}
	tag, err1 := parts[0].ToString()
	clock, err2 := parts[1].ToString()
	now, err3 := strconv.ParseInt(clock, 10, 64)
	shape, known := c.replies[tag]
	if err1 != nil || err2 != nil || err3 != nil || !known || len(shape) != len(parts)-1 {
		return reply{}, fmt.Errorf("unexpected reply from script %s: tag %q, clock %q, %d parts", c.verb, tag, clock, len(parts))
	}
	conn.Clock.Observe(c.Key(), now)
	if tag == tagLate {
		return reply{}, ErrLate
	}
	return reply{tag: tag, now: now, rest: parts[2:]}, nil
}

// size returns the number of bytes in the keys and arguments of calls.
func size(calls []call) (bytes int) {
	for _, c := range calls {
		bytes += length(c.keys) + length(c.args)
	}
	return bytes
}

func length(texts []string) (bytes int) {
	for _, text := range texts {
		bytes += len(text)
	}
	return bytes
}

func indexes(errs []error, match func(error) bool) (found []int) {
	for i, err := range errs {
		if match(err) {
			found = append(found, i)
		}
	}
	return found
}
