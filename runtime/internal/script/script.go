// Package script runs Lua scripts in Redis. It sends a script by its hash, adds the deadline after
// which the script must not start (I8), and checks the reply against the script's contract.
package script

import (
	"crypto/sha1"
	"encoding/hex"

	"github.com/cocache/cocache/lua"
)

// Script is a Lua script and the contract that its callers rely on.
type Script struct {
	Name    string // in errors and metrics
	Source  string
	Args    []string // the names of its arguments
	Replies Replies

	sha   string
	batch *Script // runs several calls at once; nil if the script has no such form
}

// Replies maps each reply tag to the names of the values that follow it.
type Replies = map[string][]string

// New returns a script. One that is only passed to Eval needs no args and no replies.
func New(name, source string, args []string, replies Replies) *Script {
	sum := sha1.Sum([]byte(source))
	s := &Script{Name: name, Source: source, Args: args, Replies: replies, sha: hex.EncodeToString(sum[:])}
	if batch := lua.Batch(source); batch != "" {
		s.batch = New(name, batch, args, replies)
	}
	return s
}

// Fenced reports whether the script takes a not-after as its first argument.
func (s *Script) Fenced() bool { return len(s.Args) > 0 && s.Args[0] == "not-after" }
