package placeholder

import (
	"bytes"
	"slices"

	"github.com/cocache/cocache/internal/secret/escapes"
)

// InData reports whether text has the exact placeholder of one of the named secrets, or of any if names is nil.
// It looks below Base64 and the escapes of URLs, JSON and HTML, which a loader removes before it copies a link.
func InData(text []byte, names []string) bool {
	return occursDecoded(text, names, cutExactPrefix)
}

// InKey is InData for a text that a reader has chosen. Loaders normalize keys, so it also ignores case, spaces,
// and bytes that are not printable ASCII.
func InKey(key string, names []string) bool {
	return occursDecoded([]byte(key), names, cutLoosePrefix)
}

func occursDecoded(text []byte, names []string, cutPrefix func(text []byte, prefix string) ([]byte, bool)) bool {
	text = escapes.Remove(text)
	for rest := text; ; {
		at := bytes.IndexByte(rest, start[0])
		if at < 0 {
			return slices.ContainsFunc(base64Starts, func(form string) bool { return bytes.Contains(text, []byte(form)) })
		}
		rest = rest[at+1:]
		afterStart, hasStart := cutPrefix(rest, start[1:])
		isNamed := func(name string) bool {
			_, found := cutPrefix(afterStart, name+"}}")
			return found
		}
		if hasStart && (names == nil || slices.ContainsFunc(names, isNamed)) {
			return true
		}
	}
}

// cutExactPrefix skips only what the parser of URLs removes.
func cutExactPrefix(text []byte, prefix string) (rest []byte, found bool) {
	for i, c := range text {
		if c == prefix[0] {
			prefix = prefix[1:]
		} else if c != '\t' && c != '\n' && c != '\r' {
			break
		}
		if prefix == "" {
			return text[i+1:], true
		}
	}
	return nil, false
}

func cutLoosePrefix(text []byte, prefix string) (rest []byte, found bool) {
	for i, c := range text {
		if lower(c) == lower(prefix[0]) {
			prefix = prefix[1:]
		} else if c > ' ' && c <= '~' && c != '+' { // a form has + for a space
			break
		}
		if prefix == "" {
			return text[i+1:], true
		}
	}
	return nil, false
}

func lower(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}
