// Package script runs Lua scripts in Redis. It sends a script by its hash, adds the deadline after
// which the script must not start (I8), and checks the reply against the script's contract.
package script

import (
	"crypto/sha1"
	"encoding/hex"
	"slices"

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

	staged   *Script // takes its entry from a temporary key; nil if the script stores none
	entryArg int     // the index of that entry in Call.Args
}

// Replies maps each reply tag to the names of the values that follow it.
type Replies = map[string][]string

// New returns a script. One that is only passed to Eval needs no args and no replies.
func New(name, source string, args []string, replies Replies) *Script {
	form := func(source string) *Script {
		if source == "" {
			return nil
		}
		sum := sha1.Sum([]byte(source))
		return &Script{Name: name, Source: source, Args: args, Replies: replies, sha: hex.EncodeToString(sum[:])}
	}
	s := form(source)
	s.batch, s.staged = form(lua.Batch(source)), form(lua.Staged(source))
	s.entryArg = max(slices.Index(args, "draft"), slices.Index(args, "tail"))
	if s.Fenced() {
		s.entryArg--
	}
	return s
}

// HasBatchForm reports whether several calls can run as one script.
func (s *Script) HasBatchForm() bool { return s.batch != nil }

// Fenced reports whether the script takes a not-after as its first argument.
func (s *Script) Fenced() bool { return len(s.Args) > 0 && s.Args[0] == "not-after" }
