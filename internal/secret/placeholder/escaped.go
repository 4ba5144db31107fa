package placeholder

import (
	"bytes"
	"slices"

	"github.com/cocache/cocache/internal/secret/escapes"
)

// OccursEscaped reports whether a program could get a placeholder from text by decoding or normalizing it. It knows
// Base64 and the escapes of URLs, JSON and HTML. It ignores case, spaces, and bytes that are not printable ASCII.
func OccursEscaped(text []byte) bool {
	text = escapes.Remove(text)
	for rest := text; ; {
		at := bytes.IndexByte(rest, start[0])
		if at < 0 {
			return slices.ContainsFunc(base64Starts, func(form string) bool { return bytes.Contains(text, []byte(form)) })
		}
		if rest = rest[at+1:]; hasLoosePrefix(rest, start[1:]) {
			return true
		}
	}
}

func hasLoosePrefix(text []byte, prefix string) bool {
	for _, c := range text {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		if c == prefix[0] {
			prefix = prefix[1:]
		} else if c > ' ' && c <= '~' && c != '+' { // a form has + for a space
			return false
		}
		if prefix == "" {
			return true
		}
	}
	return false
}
