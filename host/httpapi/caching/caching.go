// Package caching has the words of HTTP caching: what a reader asks of an answer in
// Cache-Control (RFC 9111), and what Cache-Status (RFC 9211) and Cocache-TTL tell of it.
//
// To a request, L2 is the cache and what stands behind it the origin: an age is that of
// this process's copy, since Redis was asked for it. Directives are advice, and those that
// are not known here are ignored. One that cannot be read, or comes twice, counts as
// strictly as it may be meant, so that nobody gets an older answer than they asked for.
package caching

import (
	"iter"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
)

// Wanted is what the Cache-Control of a request asks of the answer. A request that says
// how old the answer may be takes no stale one, unless it says max-stale too.
func Wanted(header http.Header) cache.Want {
	var w cache.Want
	lines := header["Cache-Control"]
	if len(lines) == 0 {
		return w
	}
	anyStale := false
	for _, line := range lines {
		for directive := range splitDirectives(line) {
			switch name, argument := parseDirective(directive); name {
			case "only-if-cached":
				w.Held = true
			case "no-cache":
				w.Anew = true
			case "max-age":
				w.MaxAge = stricter(w.MaxAge, seconds(argument))
			case "max-stale":
				if argument == "" {
					anyStale = true
				} else {
					w.MaxStale = stricter(w.MaxStale, seconds(argument))
				}
			}
		}
	}
	if w.MaxStale == 0 && !anyStale && (w.MaxAge != 0 || w.Anew) {
		w.MaxStale = policy.Off
	}
	return w
}

// seconds reads a delta-seconds; policy.Off for none, and for what is no number.
func seconds(text string) time.Duration {
	n, err := strconv.ParseUint(text, 10, 63)
	switch {
	case text != "" && strings.Trim(text, "0123456789") == "" && (err != nil || n > math.MaxInt32):
		return math.MaxInt32 * time.Second // as the standard has it
	case err != nil || n == 0:
		return policy.Off
	}
	return time.Duration(n) * time.Second
}

// stricter is the lesser of two bounds, where 0 is none and policy.Off the least.
func stricter(a, b time.Duration) time.Duration {
	if a == 0 {
		return b
	}
	return min(a, b)
}

// splitDirectives cuts a line at its commas, except those inside quotes.
func splitDirectives(line string) iter.Seq[string] {
	quoted := false
	return strings.FieldsFuncSeq(line, func(r rune) bool {
		quoted = quoted != (r == '"')
		return r == ',' && !quoted
	})
}

// parseDirective returns the name in lower case and the argument without quotes.
func parseDirective(directive string) (name, argument string) {
	name, argument, _ = strings.Cut(directive, "=")
	return strings.ToLower(strings.TrimSpace(name)), strings.Trim(argument, " \t\"")
}
