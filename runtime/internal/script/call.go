package script

import (
	"context"
	"strconv"

	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/redis/rueidis"
)

// Call is one invocation of a script. Args exclude the not-after, which is added on sending.
type Call struct {
	Script     *Script
	Keys, Args []string
}

// Call returns an invocation of s on keys, which are full names in Redis.
func (s *Script) Call(keys []string, args ...string) Call { return Call{s, keys, args} }

// Op implements transport.Command.
func (c Call) Op() string { return c.Script.Name }

// Key implements transport.Command.
func (c Call) Key() string { return c.Keys[0] }

// ReadOnly is true for the reads that carry no token.
func (c Call) ReadOnly() bool {
	return c.Script == SetRead || c.Script == Witness || c.Script == Outline || c.Script == Read && c.Args[0] == ""
}

// Size returns the number of bytes in the keys and arguments of calls.
func Size(calls ...Call) (bytes int) {
	for _, c := range calls {
		bytes += transport.Length(c.Keys) + transport.Length(c.Args)
	}
	return bytes
}

// Run runs calls in one round trip of about the given size, under the client's timeout, retries
// and circuit breakers.
func Run(ctx context.Context, client *transport.Client, bytes int, calls []Call) ([]Reply, []error) {
	return transport.Do(ctx, client, bytes, calls, Send)
}

// Send is Run on one connection, without retries and circuit breakers. ctx must have a deadline.
func Send(ctx context.Context, conn *transport.Conn, calls []Call) ([]Reply, []error) {
	if len(calls) > 1 && conn.AcceptsManyKeys() {
		return sendBatched(ctx, conn, calls)
	}
	return send(ctx, conn, calls, parseReply, nil)
}

// Eval is Run for a script without a contract, which returns an array of strings.
func Eval(ctx context.Context, client *transport.Client, call Call) ([]string, error) {
	results, errs := transport.Do(ctx, client, transport.Length(call.Args), []Call{call},
		func(ctx context.Context, conn *transport.Conn, calls []Call) ([][]string, []error) {
			return send(ctx, conn, calls, parseStrings, nil)
		})
	return results[0], errs[0]
}

// parser decodes the result of a call.
type parser[R any] func(*transport.Conn, Call, rueidis.RedisResult) (R, error)

// send sends calls by hash, and again by source after NOSCRIPT, which proves that the call did
// not run.
func send[R any](ctx context.Context, conn *transport.Conn, calls []Call, parse parser[R], trailer *Trailer) ([]R, []error) {
	if conn.Cluster {
		trailer = nil
	}
	results, errs := sendOnce(ctx, conn, calls, parse, trailer, false)
	var uncached []int
	for i, err := range errs {
		if e, ok := rueidis.IsRedisErr(err); ok && e.IsNoScript() {
			uncached = append(uncached, i)
		}
	}
	transport.RunSubset(calls, uncached, results, errs, func(calls []Call) ([]R, []error) { return sendOnce(ctx, conn, calls, parse, trailer, true) })
	return results, errs
}

// sendOnce sends calls in one pipeline. No fenced script can start after the deadline of ctx (I8).
func sendOnce[R any](ctx context.Context, conn *transport.Conn, calls []Call, parse parser[R], trailer *Trailer, bySource bool) ([]R, []error) {
	deadline, _ := ctx.Deadline()
	var notAfter string
	build := func(c Call) rueidis.Completed {
		var fence []string
		if c.Script.Fenced() {
			if notAfter == "" || conn.Cluster { // Each cluster node has its own clock.
				notAfter = strconv.FormatInt(conn.Clock.NotAfter(c.Key(), deadline), 10)
			}
			fence = []string{notAfter}
		}
		if bySource {
			return conn.B().Eval().Script(c.Script.Source).Numkeys(int64(len(c.Keys))).Key(c.Keys...).Arg(fence...).Arg(c.Args...).Build()
		}
		return conn.B().Evalsha().Sha1(c.Script.sha).Numkeys(int64(len(c.Keys))).Key(c.Keys...).Arg(fence...).Arg(c.Args...).Build()
	}
	results, errs := make([]R, len(calls)), make([]error, len(calls))
	if len(calls) == 1 && trailer == nil {
		results[0], errs[0] = parse(conn, calls[0], conn.Do(ctx, build(calls[0])))
		return results, errs
	}
	commands := make(rueidis.Commands, len(calls), len(calls)+1) // with room for the trailer
	for i, c := range calls {
		commands[i] = build(c)
	}
	var replies []rueidis.RedisResult
	if trailer != nil {
		replies = trailer.sendAfter(ctx, conn, commands)
	} else {
		replies = conn.DoMulti(ctx, commands...)
	}
	for i, result := range replies {
		results[i], errs[i] = parse(conn, calls[i], result)
	}
	return results, errs
}
