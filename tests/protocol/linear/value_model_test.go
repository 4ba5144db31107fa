package linear

import (
	"slices"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

// valueState is what a key of a store holds: a value, the id of who deleted one, or
// foreign bytes.
type valueState struct {
	letter entry.State
	id     entry.Token // of the write that left it so
	body   string
	ends   span
}

const (
	putAny      verb = "put"
	putMatch    verb = "put if match"
	deleteMatch verb = "delete if match"
)

// valueCommand is a command to such a key.
type valueCommand struct {
	task
	id    entry.Token // the same when it is repeated
	body  string
	match l1.Match
}

// on is the protocol: what a command answers to a key, and leaves under it.
func (in *valueCommand) on(s valueState) (answer, valueState) {
	switch in.verb {
	case look:
		return s.read(), s
	case erase:
		return there(s.exists()), valueState{}
	case set:
		return answer{}, valueState{letter: foreign, body: in.body, ends: never}
	case del:
		return answer{}, valueState{}
	}
	after := valueState{entry.Value, in.id, in.body, in.ran.plus(in.life)}
	if in.verb == deleteMatch {
		after.letter = entry.Tombstone
	}
	switch {
	case s.id == in.id: // I16: it was done before
		return answer{digest: after.digest()}, s
	case in.verb != putAny && !s.fulfils(in.match):
		return answer{tag: "unmatched", digest: s.digest()}, s
	default:
		return answer{digest: after.digest()}, after
	}
}

func (s valueState) read() answer {
	switch s.letter {
	case entry.Value:
		return answer{tag: "V", body: s.body, digest: s.digest()}
	case foreign:
		return answer{tag: "unreadable", body: s.body}
	default:
		return answer{tag: "miss"}
	}
}

// fulfils compares the digest, or whether there is anything. What cannot be read is
// there all the same.
func (s valueState) fulfils(m l1.Match) bool {
	return m.Exists && s.exists() || m.Absent && !s.exists() || s.digest() != "" && slices.Contains(m.Digests, s.digest())
}

func (s valueState) exists() bool { return s.letter == entry.Value || s.letter == foreign }

// digest names a value as it was written: by its write id and its bytes.
func (s valueState) digest() string {
	if s.letter != entry.Value {
		return ""
	}
	sum, err := entry.Digest(0, s.id, entry.Body{Payload: s.body})
	if err != nil {
		panic(err)
	}
	return sum
}

func (s valueState) moments(now span) []valueState { return until(s.ends, s, now) }
