// Package urlnorm gives the equivalent spellings of a request target, a path and query, one normal form.
//
// It follows RFC 3986, section 6.2.2, and also encodes what a URL must not contain. In a path, it goes
// further and decodes reserved characters such as @, because nearly all origins do. An origin may still
// tell two spellings apart, so the normal form suits invalidation, but must not be sent in their place.
package urlnorm

import (
	"strconv"
	"strings"
)

// class says where a byte stands for itself in the normal form.
type class uint8

const (
	unsafe     class = iota // nowhere
	delimiter               // where it was not encoded
	reserved                // in a path, and in a query where it was not encoded
	unreserved              // everywhere
)

var classes = func() (all [256]class) {
	for kind, members := range [...]string{
		delimiter:  "/?#",
		reserved:   "!$&'()*+,;=:@[]",
		unreserved: "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~",
	} {
		for _, c := range []byte(members) {
			all[c] = class(kind)
		}
	}
	return all
}()

// Target returns the normal form of a path and query. It allocates only if that differs.
func Target(target string) string {
	if IsPlain(target) {
		return target
	}
	path, _, _ := strings.Cut(target, "?")
	return rejoin(target, ResolveDots(respell(path, reserved)), respell(target[len(path):], unreserved))
}

// Prefix returns what the normal forms of the targets with that prefix start with.
func Prefix(prefix string) string {
	if at := strings.LastIndexByte(prefix, '%'); at >= 0 && at >= len(prefix)-2 { // it may end within an escape
		prefix = strings.TrimRight(prefix[:at], "%")
	}
	if strings.Contains(prefix, "?") {
		return Target(prefix)
	}
	last := strings.LastIndexByte(prefix, '/') + 1 // that segment is incomplete, so "." may be the start of ".well-known"
	return Target(prefix[:last]) + respell(prefix[last:], reserved)
}

// IsPlain reports whether a target has no escape, no byte that needs one, and no segment that starts with a dot.
func IsPlain(target string) bool {
	for i := range len(target) {
		if c := target[i]; classes[c] == unsafe || c == '.' && i > 0 && target[i-1] == '/' {
			return false
		}
	}
	return true
}

// rejoin returns path and query as one text, which is target if they spell that.
func rejoin(target, path, query string) string {
	if len(path)+len(query) == len(target) && target[:len(path)] == path && target[len(path):] == query {
		return target
	}
	return path + query
}

// respell decodes the bytes of that class and the higher ones, encodes unsafe bytes, and writes escapes in upper case.
func respell(text string, decoded class) string {
	normal := make([]byte, 0, 256)
	for i := 0; i < len(text); i++ {
		c, isEscape := escapeAt(text, i)
		if isEscape {
			i += 2
		}
		if classes[c] == unsafe || isEscape && classes[c] < decoded {
			normal = appendEscape(normal, c)
		} else {
			normal = append(normal, c)
		}
	}
	if string(normal) == text {
		return text
	}
	return string(normal)
}

// escapeAt returns the byte that an escape at i stands for, or else the byte at i.
func escapeAt(text string, i int) (c byte, isEscape bool) {
	if text[i] == '%' && i+2 < len(text) {
		if value, err := strconv.ParseUint(text[i+1:i+3], 16, 8); err == nil {
			return byte(value), true
		}
	}
	return text[i], false
}

func appendEscape(text []byte, c byte) []byte {
	const digits = "0123456789ABCDEF"
	return append(text, '%', digits[c>>4], digits[c&15])
}

// ResolveDots removes the segments "." and ".." from a path that starts with a slash (RFC 3986, section 5.2.4).
func ResolveDots(path string) string {
	if !strings.Contains(path, "/.") {
		return path
	}
	segments := strings.Split(path, "/")
	kept := segments[:1]
	for i := 1; i < len(segments); i++ {
		segment := segments[i]
		if segment == ".." && len(kept) > 1 {
			kept = kept[:len(kept)-1]
		}
		if segment != "." && segment != ".." {
			kept = append(kept, segment)
		} else if i == len(segments)-1 {
			kept = append(kept, "")
		}
	}
	return strings.Join(kept, "/")
}

// Valid encodes what a URL must not contain, and decodes nothing. net/url refuses such a URL, or decodes its escapes.
func Valid(url string) string { return respell(url, unreserved+1) }

// Sendable encodes bytes outside ASCII, as a browser does with what its user types.
func Sendable(target string) string {
	mustEncode := func(r rune) bool { return r > 0x7f }
	if !strings.ContainsFunc(target, mustEncode) {
		return target
	}
	var sendable []byte
	for _, c := range []byte(target) {
		if mustEncode(rune(c)) {
			sendable = appendEscape(sendable, c)
		} else {
			sendable = append(sendable, c)
		}
	}
	return string(sendable)
}

// Unescape decodes a part of a path. A percent sign that starts no escape stands for itself.
func Unescape(text string) string {
	if !strings.Contains(text, "%") {
		return text
	}
	decoded := make([]byte, 0, len(text))
	for i := 0; i < len(text); i++ {
		c, isEscape := escapeAt(text, i)
		if isEscape {
			i += 2
		}
		decoded = append(decoded, c)
	}
	return string(decoded)
}
