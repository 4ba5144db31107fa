package sim

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/tests/protocol/sim/checker"
	"github.com/cocache/cocache/tests/support/wire"
)

// ran tells the checker of a script's run.
func (o *observer) ran(s wire.Script, reply []wire.Message, sent time.Time) {
	n, keys := o.w.split(s.Keys)
	if n == nil {
		return
	}
	switch reply[0].Text {
	case "late":
		o.w.count("redis: late")
		return
	case "outdated", "older", "same", "alike", "unmatched":
		o.w.count("redis: " + reply[0].Text)
	}
	run := checker.Run{Sent: sent.Sub(o.w.began), At: o.w.now(), Instance: o.p.number, Write: checker.Write{Verb: s.Verb}, Keys: keys, Reply: reply[0].Text}
	switch s.Verb {
	case "read":
		o.read(&run, s, reply)
	case "reclaim":
		run.Token, run.Granted = s.Args[2], run.Reply == "lease"
	case "fill":
		e := o.w.written(s.Args[3][2:4], s.Args[3][123:])
		run.Token, run.Absent = s.Args[0], e.State == entry.Negative
		run.Left, run.Version = milliseconds(s.Args[2]), stored(keys[0], e)
	case "release":
		run.Token, run.Kept = s.Args[0], s.Args[1] != "-1"
	case "discard":
		remainder := o.w.opened(s.Args[2])
		run.Version, run.Left = int(remainder.Floor), time.Until(time.UnixMilli(remainder.FloorUntil))
		o.w.count("eviction: " + run.Reply)
		if run.Reply == "done" && run.Version > 0 {
			o.w.count("eviction: floor left")
		}
	case "set-read":
		run.Verb = "read"
		if run.Reply == "members" {
			run.Reply, run.Left, run.Version = "value", milliseconds(reply[2].Text), setOf(reply[3].Words())
		}
	default:
		o.write(&run, s, reply)
	}
	o.w.note("redis ran %s %v of process %d: %s, version %d, granted %v", run.Verb, keys, o.p.number, run.Reply, run.Version, run.Granted)
	n.Ran(run)
}

// glanced tells the checker of a glance that found what lives. Of all else a process may make nothing.
func (o *observer) glanced(c wire.Command, content string) {
	e, err := entry.Decode(content)
	if err != nil || e.State != entry.Value && e.State != entry.Negative || e.Until <= time.Now().UnixMilli() {
		o.w.count("glance: in vain")
		return
	}
	o.w.count("glance: hit")
	o.ran(wire.Script{Verb: "read", Keys: c.Words[1:2], Args: []string{"", ""}},
		[]wire.Message{{Text: "value"}, {}, {Text: content}, {Text: "none"}}, c.At)
}

func (o *observer) read(run *checker.Run, s wire.Script, reply []wire.Message) {
	run.Token, run.Granted = s.Args[1], run.Reply == "lease"
	switch run.Reply {
	case "value":
		run.Granted = reply[3].Text == "granted"
		o.found(run, reply[2].Text)
	case "lease":
		o.found(run, reply[2].Text)
	case "held":
		o.found(run, reply[3].Text)
	}
}

// write reads what a writing script was sent.
func (o *observer) write(run *checker.Run, s wire.Script, reply []wire.Message) {
	args := s.Args[3:] // behind those that all of them have
	switch s.Verb {
	case "put":
		run.Left, run.Version = milliseconds(args[1]), stored(run.Keys[0], o.w.written(args[0], args[2]))
	case "invalidate":
		run.Left = milliseconds(args[0])
	case "put-if-newer":
		run.Left, run.Version = milliseconds(args[0]), stored(run.Keys[0], o.w.written(args[3]+"V", args[1]))
		if run.Reply == "alike" {
			run.Reply = "same" // as the caller finds: each version is a value of its own
		}
	case "drop-if-newer":
		run.Version, _ = strconv.Atoi(args[0])
		run.Left = milliseconds(args[2])
	case "put-if-match":
		e := o.w.written(args[1], args[3])
		run.Left, run.Version, run.Token = milliseconds(args[2]), versionOf(run.Keys[0], e.Payload), string(e.WriteID[:])
		run.Over = o.w.named(e.Digest, run.Version, args[0])
	case "set-add":
		run.Left, run.Version = milliseconds(args[0]), setOf(args[2:])
	case "set-remove", "set-replace":
		run.Left, run.Version = milliseconds(args[0]), setOf(args[1:])
	}
	if run.Reply == "changed" {
		run.Changed, _ = strconv.Atoi(reply[2].Text)
	}
}

// opened reads an entry as it is in Redis.
func (w *world) opened(content string) entry.Entry {
	e, err := entry.Decode(content)
	if err == nil && e.Compressed != "" {
		var payload string
		if payload, err = w.compressor.Decompress(e.Compressed, 1<<10); err == nil {
			w.count("redis: compressed")
			e, err = e.Open(payload)
		}
	}
	if err != nil {
		w.failed("an entry cannot be read: %v", err)
	}
	return e
}

// written is the entry that a script is sent in two parts.
func (w *world) written(state, tail string) entry.Entry {
	return w.opened("\xff\xcc" + state + strings.Repeat("\x00", len(entry.Token{})) + strings.Repeat("0", 95) + tail)
}

// named remembers by which digest a version will go, and answers what a condition asks
// for.
func (w *world) named(digest string, version int, condition string) (over int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.digests[digest] = version
	if at := slices.Index([]string{"absent", "exists", "any", ""}, condition); at >= 0 {
		return []int{checker.Nothing, checker.Something, checker.Anything, checker.Never}[at]
	}
	return w.digests[condition]
}

// found notes the entry in a reply.
func (o *observer) found(run *checker.Run, content string) {
	if content == "" {
		return
	}
	e := o.w.opened(content)
	run.Version, run.Absent = versionOf(run.Keys[0], e.Payload), e.State == entry.Negative
	if run.Absent {
		run.Version = int(e.Version)
	}
	if run.Left = checker.Forever; e.Until != entry.Never {
		run.Left = time.Until(time.UnixMilli(e.Until))
	}
}

// stored is the version of an entry, where a put has none but its value's.
func stored(key string, e entry.Entry) int {
	if e.Version > 0 {
		return int(e.Version)
	}
	return versionOf(key, e.Payload)
}

func milliseconds(text string) time.Duration {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 || n > int64(checker.Forever/time.Millisecond) {
		return checker.Forever
	}
	return time.Duration(n) * time.Millisecond
}
