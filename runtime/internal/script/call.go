package script

import (
	"context"
	"slices"
	"strconv"

	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/redis/rueidis"
)

// Call is one invocation of a script. Args exclude the not-after, which is added on sending.
type Call struct {
	Script     *Script
	Keys, Args []string

	draft string // see WithDraft
}

// Call returns an invocation of s on keys, which are full names in Redis.
func (s *Script) Call(keys []string, args ...string) Call {
	return Call{Script: s, Keys: keys, Args: args}
}

// Op implements transport.Command.
func (c Call) Op() string { return c.Script.Name }

// Key implements transport.Command.
func (c Call) Key() string { return c.Keys[0] }

// ReadOnly is true for the reads that carry no token.
func (c Call) ReadOnly() bool {
	return c.Script == SetRead || c.Script == Witness || c.Script == Outline || c.Script == Read && c.Args[0] == ""
}

// frame returns the message that the call publishes, or "".
func (c Call) frame() string {
	if args := c.Script.Args; len(args) > 2 && args[2] == "frame" {
		return c.Args[1]
	}
	return ""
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
	return sendBatched(ctx, conn, calls, nil)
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

// send leaves out the calls whose entries are too large for the server.
func send[R any](ctx context.Context, conn *transport.Conn, calls []Call, parse parser[R], trailer *Trailer) ([]R, []error) {
	if !slices.ContainsFunc(calls, func(c Call) bool { return len(c.draft) > transport.LowestStringLimit }) {
		return sendStaged(ctx, conn, calls, parse, trailer)
	}
	results, errs := make([]R, len(calls)), make([]error, len(calls))
	var fitting []int
	for i, c := range calls {
		if errs[i] = conn.CheckStringSize(ctx, len(c.draft)); errs[i] == nil {
			fitting = append(fitting, i)
		}
	}
	transport.RunSubset(calls, fitting, results, errs, func(calls []Call) ([]R, []error) {
		return sendStaged(ctx, conn, calls, parse, trailer)
	})
	for _, i := range fitting {
		conn.SuspectStringSize(len(calls[i].draft), errs[i])
	}
	return results, errs
}

// sendStaged sends large calls through temporary keys, and again without those if Redis refuses that.
func sendStaged[R any](ctx context.Context, conn *transport.Conn, calls []Call, parse parser[R], trailer *Trailer) ([]R, []error) {
	if conn.Cluster {
		trailer = nil
	}
	stage := slices.ContainsFunc(calls, Call.isLarge) && conn.MayStage()
	results, errs := sendCached(ctx, conn, calls, parse, trailer, stage)
	if stage {
		transport.RunSubset(calls, refusedStaging(conn, calls, errs), results, errs, func(calls []Call) ([]R, []error) {
			return sendCached(ctx, conn, calls, parse, trailer, false)
		})
	}
	return results, errs
}

// sendCached sends calls by hash, and again by source after NOSCRIPT, which proves that the call did
// not run.
func sendCached[R any](ctx context.Context, conn *transport.Conn, calls []Call, parse parser[R], trailer *Trailer, stage bool) ([]R, []error) {
	results, errs := sendOnce(ctx, conn, calls, parse, trailer, stage, false)
	var uncached []int
	for i, err := range errs {
		if e, ok := rueidis.IsRedisErr(err); ok && e.IsNoScript() {
			uncached = append(uncached, i)
		}
	}
	transport.RunSubset(calls, uncached, results, errs, func(calls []Call) ([]R, []error) {
		return sendOnce(ctx, conn, calls, parse, trailer, stage, true)
	})
	return results, errs
}

// sendOnce sends calls in one pipeline. No fenced script can start after the deadline of ctx (I8).
func sendOnce[R any](ctx context.Context, conn *transport.Conn, calls []Call, parse parser[R], trailer *Trailer, stage, bySource bool) ([]R, []error) {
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
	if len(calls) == 1 && trailer == nil && !stage {
		results[0], errs[0] = parse(conn, calls[0], conn.Do(ctx, build(calls[0])))
		return results, errs
	}
	commands := make(rueidis.Commands, 0, len(calls)+1) // with room for the trailer
	for _, c := range calls {
		if stage && c.isLarge() {
			commands = appendStaged(commands, conn, c, build)
		} else {
			commands = append(commands, build(c))
		}
	}
	var replies []rueidis.RedisResult
	if trailer != nil {
		replies = trailer.sendAfter(ctx, conn, commands)
	} else {
		replies = conn.DoMulti(ctx, commands...)
	}
	for i, c := range calls {
		own, count := 0, 1
		if stage && c.isLarge() {
			own, count = 1, 3
		}
		results[i], errs[i] = parse(conn, c, replies[own])
		replies = replies[count:]
	}
	return results, errs
}
