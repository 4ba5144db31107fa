package l1

import (
	"context"
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/cocache/cocache/lua"
	"github.com/redis/rueidis"
)

// script is one of package lua's, with the contract that its caller here
// assumes; a test holds it against the script's own header.
type script struct {
	verb, source, sha string
	args              []string
	replies           map[string][]string
	variadic          bool // many keys
	variadicArgs      bool // any number of the last argument
}

func newScript(source, verb string, args []string, replies map[string][]string) *script {
	sum := sha1.Sum([]byte(source))
	return &script{verb: verb, source: source, sha: hex.EncodeToString(sum[:]), args: args, replies: replies,
		variadic: verb == "invalidate", variadicArgs: args[len(args)-1] == "member"}
}

// The tags of replies.
const (
	tagLate        = "late"
	tagValue       = "value"
	tagLease       = "lease"
	tagHeld        = "held"
	tagLong        = "long"
	tagMiss        = "miss"
	tagUnreadable  = "unreadable"
	tagNewer       = "newer"
	tagForeignType = "foreign-type"
	tagStored      = "stored"
	tagRefused     = "refused"
	tagReleased    = "released"
	tagChanged     = "changed"
	tagDone        = "done"
	tagOutdated    = "outdated"
	tagSame        = "same"
	tagAlike       = "alike"
	tagUnmatched   = "unmatched"
	tagOlder       = "older"
	tagDropped     = "dropped"
	tagMembers     = "members"
	tagMany        = "many"
	tagFull        = "full"
)

var (
	now = []string{"now"}

	readScript = newScript(lua.Read, "read",
		[]string{"not-after", "token", "lease-ttl", "refresh-window", "most"},
		map[string][]string{
			tagLate: now, tagValue: {"now", "entry", "refresh"}, tagLease: {"now", "copy", "floor"}, tagHeld: {"now", "left", "copy", "floor"},
			tagLong: {"now", "length"}, tagMiss: now, tagUnreadable: {"now", "content"}, tagNewer: now, tagForeignType: now,
		})
	fillScript = newScript(lua.Fill, "fill",
		[]string{"token", "state", "ttl", "tail", "versions"},
		map[string][]string{tagStored: {"now", "version"}, tagRefused: now, tagOutdated: now})
	releaseScript = newScript(lua.Release, "release",
		[]string{"token", "age"},
		map[string][]string{tagReleased: now, tagRefused: now})
	reclaimScript = newScript(lua.Reclaim, "reclaim",
		[]string{"not-after", "sha1", "token", "lease-ttl", "tombstone-ttl"},
		map[string][]string{tagLate: now, tagLease: now, tagChanged: now})
	putScript = newScript(lua.Put, "put",
		[]string{"not-after", "channel", "frame", "state", "ttl", "tail"},
		map[string][]string{tagLate: now, tagStored: now})
	invalidateScript = newScript(lua.Invalidate, "invalidate",
		[]string{"not-after", "channel", "frame", "stale-ttl", "tombstone-ttl"},
		map[string][]string{tagLate: now, tagDone: now})
	deleteScript = newScript(lua.Delete, "delete",
		[]string{"not-after", "channel", "frame"},
		map[string][]string{tagLate: now, tagDone: {"now", "existed"}})
	putIfMatchScript = newScript(lua.PutIfMatch, "put-if-match",
		[]string{"not-after", "channel", "frame", "condition", "state", "ttl", "tail"},
		map[string][]string{tagLate: now, tagStored: now, tagSame: now, tagUnmatched: {"now", "digest"}})
	putIfNewerScript = newScript(lua.PutIfNewer, "put-if-newer",
		[]string{"not-after", "channel", "frame", "ttl", "tail", "equal", "format"},
		map[string][]string{tagLate: now, tagStored: now, tagSame: now, tagAlike: {"now", "entry"}, tagOlder: {"now", "version"}})
	dropIfNewerScript = newScript(lua.DropIfNewer, "drop-if-newer",
		[]string{"not-after", "channel", "frame", "version", "tombstone-ttl", "stale-ttl"},
		map[string][]string{tagLate: now, tagDropped: {"now", "existed"}, tagSame: now, tagOlder: {"now", "version"}})
	setReadScript = newScript(lua.SetRead, "set-read",
		[]string{"not-after", "most"},
		map[string][]string{tagLate: now, tagMembers: {"now", "left", "list"}, tagMany: {"now", "left", "size"},
			tagMiss: now, tagForeignType: now})
	setAddScript = newScript(lua.SetAdd, "set-add",
		[]string{"not-after", "channel", "frame", "ttl", "most", "member"},
		map[string][]string{tagLate: now, tagChanged: {"now", "count"}, tagFull: now})
	setRemoveScript = newScript(lua.SetRemove, "set-remove",
		[]string{"not-after", "channel", "frame", "ttl", "member"},
		map[string][]string{tagLate: now, tagChanged: {"now", "count"}})
	setReplaceScript = newScript(lua.SetReplace, "set-replace",
		[]string{"not-after", "channel", "frame", "ttl", "member"},
		map[string][]string{tagLate: now, tagStored: now})
	probeScript = newScript(lua.Probe, "probe",
		[]string{"not-after", "channel"},
		map[string][]string{tagLate: now, tagDone: now})
)

// fenced reports whether the script takes a not-after as its first argument.
func (s *script) fenced() bool { return s.args[0] == "not-after" }

func (s *script) name() string { return s.verb }

// call is one run of a script; args are those after a not-after.
type call struct {
	*script
	keys, args []string
}

func (c call) key() string { return c.keys[0] }

// reply is a script's answer: its tag, the server's clock, and the rest.
type reply struct {
	tag     string
	now     int64
	rest    []rueidis.RedisMessage
	content string // of a glance, which has neither tag nor rest
}

// do runs calls in one pipelined round trip of so many bytes, sent or awaited; none is
// none. The errors are *Error.
func (c *Client) do(caller context.Context, bytes int, calls ...call) ([]reply, []error) {
	if len(calls) == 0 {
		return nil, nil
	}
	if c.silence.slots.Load() != nil {
		return spare(c, calls, call.key, func(calls ...call) ([]reply, []error) { return c.carryOut(caller, bytes, calls) })
	}
	return c.carryOut(caller, bytes, calls)
}

// carryOut is do, whoever answers.
func (c *Client) carryOut(caller context.Context, bytes int, calls []call) ([]reply, []error) {
	ctx, cancel := context.WithTimeout(caller, c.timeout(bytes))
	defer cancel()
	conn := c.conn.Load()
	if why := c.unsendable(ctx, conn); why != nil {
		for range calls {
			c.observeFault(why)
		}
		return make([]reply, len(calls)), failures(calls, why)
	}
	long := bytes >= bulkFrom
	if long {
		conn = conn.bulk
	}
	c.trips.Add(1)
	defer c.trips.Add(-1)
	began := time.Now()
	replies, errs := c.attempt(ctx, conn, calls)
	deadline, _ := ctx.Deadline()
	c.insist(ctx, deadline, conn, calls, replies, errs)
	c.observe(calls, errs, time.Since(began))
	switch {
	case impatient(caller, ctx):
	case long && !conn.cluster && slices.ContainsFunc(errs, unanswered):
		c.background(c.doubt)
	default:
		c.judge(conn, errs)
	}
	for i, err := range errs {
		if err != nil {
			e := failure(calls[i].verb, err)
			e.ends, errs[i] = deadline, e
		}
	}
	return replies, errs
}

// insist sends once more what did not run, or changes nothing, until the deadline.
func (c *Client) insist(ctx context.Context, deadline time.Time, conn *connection, calls []call, replies []reply, errs []error) {
	for try, pause := 1, firstPause; ; try++ {
		again := repeatable(calls, errs, try)
		if len(again) == 0 || ctx.Err() != nil || !time.Now().Before(deadline) { // which ctx may be late to say
			return
		}
		if slices.ContainsFunc(errs, moving) {
			if !wait(ctx, pause) {
				return
			}
			pause = min(2*pause, lastPause)
		}
		next, nextErrs := c.attempt(ctx, conn, pick(calls, again))
		for j, i := range again {
			replies[i], errs[i] = next[j], nextErrs[j]
		}
	}
}

// connections is how many the library makes to a server; each may have been closed
// without its knowing.
const connections = 4

// Pauses of a call whose slot moves, or has no master for the moment.
const (
	firstPause = 2 * time.Millisecond
	lastPause  = 50 * time.Millisecond
)

// moving reports whether a cluster refused a command, which did not run, for what will pass.
// The library follows a MOVED or ASK, but two servers may send it to and fro.
func moving(err error) bool {
	said, ok := rueidis.IsRedisErr(err)
	return ok && faultOf(said) == faultCluster && !hasPrefix(said, "MASTERDOWN ")
}

// repeatable are the calls worth another try under the same deadline, after so many. One
// whose slot moves did not run. One that began late, by an answer that came in time, was
// sent with a wrong estimate of the server's clock, which has been learnt since. One that
// changes nothing may have met a closed connection. And one that ended because another
// caller left was never sent: the library connects in the name of the first who needs it,
// and who waits fails with him. (That his time was up may as well be Redis's silence, for
// which nobody should wait twice.)
func repeatable(calls []call, errs []error, tries int) []int {
	var again []int
	for i, err := range errs {
		if err == nil {
			continue
		}
		atOnce := errors.Is(err, ErrLate) || errors.Is(err, context.Canceled) || calls[i].onlyReads() && cutOff(err)
		if moving(err) || atOnce && tries <= connections {
			again = append(again, i)
		}
	}
	return again
}

// onlyReads reports whether the call changes nothing, whatever it finds.
func (c call) onlyReads() bool {
	return c.script == glanceScript || c.script == setReadScript || c.script == readScript && c.args[0] == ""
}

// attempt sends the calls once; the errors are raw. No call may begin after
// ctx ends, when the caller gives up: ctx has a deadline.
func (c *Client) attempt(ctx context.Context, conn *connection, calls []call) ([]reply, []error) {
	if calls[0].script == glanceScript { // which go by themselves
		return c.attemptGlances(ctx, conn, calls)
	}
	replies, errs := make([]reply, len(calls)), make([]error, len(calls))
	deadline, _ := ctx.Deadline()
	for i, result := range conn.run(ctx, calls, c.notAfter(conn, deadline)) {
		if replies[i], errs[i] = parse(calls[i].script, result); errs[i] != nil {
			continue
		}
		c.learn(conn, calls[i].key(), replies[i].now)
		if replies[i].tag == tagLate {
			errs[i] = ErrLate
		}
	}
	return replies, errs
}

func failures(calls []call, err error) []error {
	errs := make([]error, len(calls))
	for i, call := range calls {
		errs[i] = failure(call.verb, err)
	}
	return errs
}

func indexes[T any](items []T, is func(T) bool) []int {
	var found []int
	for i, item := range items {
		if is(item) {
			found = append(found, i)
		}
	}
	return found
}

func pick[T any](items []T, at []int) []T {
	picked := make([]T, len(at))
	for j, i := range at {
		picked[j] = items[i]
	}
	return picked
}

// run sends the calls by hash; those that the server answers NOSCRIPT, which
// proves that nothing ran, it sends once more by source.
func (conn *connection) run(ctx context.Context, calls []call, notAfter latest) []rueidis.RedisResult {
	results := conn.send(ctx, calls, notAfter, conn.byHash)
	unknown := indexes(results, func(r rueidis.RedisResult) bool {
		e, ok := rueidis.IsRedisErr(r.Error())
		return ok && e.IsNoScript()
	})
	if len(unknown) == 0 {
		return results
	}
	for j, r := range conn.send(ctx, pick(calls, unknown), notAfter, conn.bySource) {
		results[unknown[j]] = r
	}
	return results
}

type build func(c call, notAfter latest) rueidis.Completed

func (conn *connection) send(ctx context.Context, calls []call, notAfter latest, build build) []rueidis.RedisResult {
	if len(calls) == 1 {
		return []rueidis.RedisResult{conn.Do(ctx, build(calls[0], notAfter))}
	}
	commands := make(rueidis.Commands, len(calls))
	for i, call := range calls {
		commands[i] = build(call, notAfter)
	}
	return conn.DoMulti(ctx, commands...)
}

func (conn *connection) byHash(c call, notAfter latest) rueidis.Completed {
	b := conn.B().Evalsha().Sha1(c.sha).Numkeys(int64(len(c.keys))).Key(c.keys...)
	if c.fenced() {
		return b.Arg(notAfter(c)).Arg(c.args...).Build()
	}
	return b.Arg(c.args...).Build()
}

func (conn *connection) bySource(c call, notAfter latest) rueidis.Completed {
	b := conn.B().Eval().Script(c.source).Numkeys(int64(len(c.keys))).Key(c.keys...)
	if c.fenced() {
		return b.Arg(notAfter(c)).Arg(c.args...).Build()
	}
	return b.Arg(c.args...).Build()
}

// parse checks a reply against the script's contract.
func parse(s *script, r rueidis.RedisResult) (reply, error) {
	message, err := r.ToMessage()
	if err != nil {
		return reply{}, err
	}
	parts, err := message.ToArray()
	if err != nil || len(parts) < 2 {
		return reply{}, fmt.Errorf("unexpected reply from script %s: %d parts, %v", s.verb, len(parts), err)
	}
	tag, err1 := parts[0].ToString()
	clock, err2 := parts[1].ToString()
	server, err3 := strconv.ParseInt(clock, 10, 64)
	shape, known := s.replies[tag]
	if err1 != nil || err2 != nil || err3 != nil || !known || len(shape) != len(parts)-1 {
		return reply{}, fmt.Errorf("unexpected reply from script %s: tag %q, clock %q, %d parts", s.verb, tag, clock, len(parts))
	}
	return reply{tag: tag, now: server, rest: parts[2:]}, nil
}
