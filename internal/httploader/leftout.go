package httploader

// This file has what a request that may fill lacks, and what that means for its client. The client gets the
// response to such a request only if all others would too: if it is stored, and is no redirect.

import (
	"net/http"
	"slices"
	"strings"
)

// leavesOut reports whether a request that may fill lacks something that the client sent.
func (r *Request) leavesOut() bool {
	return r.asked != r.target || r.cookies.leavesOut || r.omitsNegotiation
}

// IsNormal reports whether the key alone stands for the request's URL: the client has spelled it
// as the key does, and the route leaves nothing out.
func IsNormal(r *Request) bool { return r.asked == r.normal && !r.leavesOut() }

// omits reports whether only a request that may fill lacks a header.
func (r *Route) omits(name string) bool {
	switch name = hyphenated(name); name {
	case "X-Forwarded-Server": // Traefik's own host name, which differs for each of its instances
	case "Accept", "Accept-Language", "Origin":
		if !r.NoImpliedVary {
			return false
		}
	default:
		return false
	}
	return !slices.Contains(r.Vary, name)
}

// omitsNegotiation reports whether the route omits a header by which the client may choose a representation.
func (r *Route) omitsNegotiation(h http.Header) bool {
	return r.NoImpliedVary && slices.ContainsFunc([]string{"Accept", "Accept-Language", "Origin"}, func(name string) bool {
		return h[name] != nil && h.Get(name) != "*/*" && r.omits(name)
	})
}

// minTokenLength is that of 96 random bits in base64.
const minTokenLength = 16

// mayWorkOnce reports whether a target has what looks like a random token, as a link for signing in does.
// A request that is repeated would find it used. A file's name does not count, because it often has a hash.
func mayWorkOnce(target string) bool {
	path := pathOf(target)
	if last := strings.LastIndexByte(path, '/'); strings.Contains(path[last+1:], ".") {
		target = path[:last+1] + target[len(path):]
	}
	for word := range strings.FieldsFuncSeq(target, func(r rune) bool { return strings.ContainsRune("/?&=;", r) }) {
		if len(word) >= minTokenLength && strings.ContainsFunc(word, func(r rune) bool { return '0' <= r && r <= '9' || 'A' <= r && r <= 'Z' }) {
			return true
		}
	}
	return false
}
