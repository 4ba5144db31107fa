// Package condition reads the headers in which a request says what its key must hold:
// entity tags, versions, and the id of the write that it repeats.
//
// It judges nothing but their form: which type of namespace knows which condition is the
// API's table, and whether the key fulfils it is found out in Redis.
package condition

import (
	"encoding/hex"
	"net/http"
	"strconv"

	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/store"
)

// Set are the conditions that a request sets.
type Set uint8

const None Set = 0

const (
	IfMatch Set = 1 << iota
	IfNoneMatch
	IfNewer      // Cocache-Version
	IfUnmodified // nobody keeps times of change
	IfNotDone    // Cocache-Write-Id alone, which nobody judges; beside the first two it only repeats them
)

// Of reads them off the headers. To ignore one of a write is to write
// where the client said not to; a read ignores what it does not need.
func Of(header http.Header, reads bool) Set {
	given := None
	note := func(name string, c Set) {
		if _, ok := header[name]; ok {
			given |= c
		}
	}
	note("If-Match", IfMatch)
	if reads {
		return given
	}
	note("If-None-Match", IfNoneMatch)
	note("Cocache-Version", IfNewer)
	note("If-Unmodified-Since", IfUnmodified)
	if given&(IfMatch|IfNoneMatch) == 0 {
		note("Cocache-Write-Id", IfNotDone)
	}
	return given
}

// Version is the one in Cocache-Version.
func Version(header http.Header) (uint64, *problem.Problem) {
	if given := header["Cocache-Version"]; len(given) == 1 {
		if version, ok := Digits(given[0]); ok && version > 0 {
			return version, nil
		}
	}
	return 0, &problem.Problem{Status: http.StatusBadRequest, Code: "invalid-version",
		Detail: "Cocache-Version must be a single number from 1 to 18446744073709551615, without leading zeros"}
}

// Digits reads a number that is written as it would be answered.
func Digits(text string) (uint64, bool) {
	n, err := strconv.ParseUint(text, 10, 64)
	return n, err == nil && strconv.FormatUint(n, 10) == text
}

// Match is what a write wants the key to hold, and the id of the write that it repeats,
// zero for a new one.
func Match(header http.Header) (store.Match, entry.Token, *problem.Problem) {
	repeats, refused := writeID(header)
	if refused != nil {
		return store.Match{}, repeats, refused
	}
	m, refused := matchOf(header)
	return m, repeats, refused
}

func matchOf(header http.Header) (store.Match, *problem.Problem) {
	if given, ok := header["If-None-Match"]; ok {
		if !isAny(given) {
			return store.Match{}, &problem.Problem{Status: http.StatusBadRequest, Code: "precondition-unsupported",
				Detail: "If-None-Match on a write must be *, which writes only if the key does not exist"}
		}
		return store.Match{Absent: true}, nil
	}
	given := header["If-Match"]
	if isAny(given) {
		return store.Match{Exists: true}, nil
	}
	tags, refused := parseTags(given, false)
	return store.Match{Digests: digests(tags)}, refused // which no value fulfils without a digest
}

func writeID(header http.Header) (entry.Token, *problem.Problem) {
	given, repeated := header["Cocache-Write-Id"]
	if !repeated {
		return entry.Token{}, nil
	}
	id, err := hex.DecodeString(given[0])
	if err != nil || len(given) > 1 || len(id) != len(entry.Token{}) {
		return entry.Token{}, problem.InvalidRequest("Cocache-Write-Id must be the unmodified writeId from an earlier error response")
	}
	return entry.Token(id), nil
}
