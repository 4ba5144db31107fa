package caching

import (
	"cmp"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/policy"
)

// Control returns the Cache-Control header for a value with the given remaining
// TTL. HTTP caches do not read Cocache-TTL, so the configured max-age and s-maxage
// are capped at it, and a value whose Cocache-TTL is 0 is sent with no-store.
func Control(configured string, ttl time.Duration) string {
	switch {
	case ttl == policy.Forever || configured == "" || configured == "no-store":
		return cmp.Or(configured, "no-store")
	case ttl < time.Second:
		return "no-store"
	}
	header := make([]byte, 0, 64)
	for part := range splitDirectives(configured) {
		if len(header) > 0 {
			header = append(header, ',')
		}
		if name, argument := parseDirective(part); (name == "max-age" || name == "s-maxage") && seconds(argument) > ttl {
			part = part[:strings.IndexByte(part, '=')+1] + TTL(ttl)
		}
		header = append(header, part...)
	}
	return string(header)
}
