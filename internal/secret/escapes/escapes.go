// Package escapes removes the escapes of URLs, JSON, JavaScript and HTML from text of an unknown format, so that
// a search finds a word however an encoder has written it. Whatever is no valid escape stays.
package escapes

import (
	"bytes"
	"html"
	"slices"
	"strconv"
	"strings"
)

const (
	// Layers is how often text may have been escaped, as a URL in HTML in JSON is.
	Layers = 3
	// MaxLength bounds an escape in a stream, in bytes.
	MaxLength = 16
)

// Remove returns text without any of its layers of escapes. That may be text itself.
func Remove(text []byte) []byte {
	for range Layers {
		var out []byte
		copied := 0
		for at := next(text, 0); at < len(text); {
			decoded, size := parse(text[at:])
			if size > 0 {
				out = append(append(out, text[copied:at]...), decoded...)
				copied = at + size
			}
			at = next(text, at+max(size, 1))
		}
		if copied == 0 {
			break
		}
		text = append(out, text[copied:]...)
	}
	return text
}

// Layer removes one layer of escapes from a stream. The zero value is ready for use.
type Layer struct {
	undecided []byte // the start of what may be an escape
	out       []byte
	read      int64 // the bytes before undecided
	written   int64
	shifts    []shift
}

// shift is the end of an escape, in the output and in the input.
type shift struct{ out, in int64 }

// Decode returns the output for the stream's next bytes. It is valid until the next call, and may be part of p.
// Source will be asked only about it, and about the window bytes before it.
func (l *Layer) Decode(p []byte, isLast bool, window int) []byte {
	l.shifts = l.shifts[max(l.shiftsUpTo(l.written-int64(window))-1, 0):]
	if len(l.undecided) > 0 {
		p = append(l.undecided, p...)
	}
	out, copied, end := l.out[:0], 0, len(p)
	for at := next(p, 0); at < len(p); {
		if !isLast && isUnfinished(p[at:]) {
			end = at
			break
		}
		decoded, size := parse(p[at:min(at+MaxLength, len(p))])
		if size > 0 {
			out = append(append(out, p[copied:at]...), decoded...)
			copied = at + size
			l.shifts = append(l.shifts, shift{l.written + int64(len(out)), l.read + int64(copied)})
		}
		at = next(p, at+max(size, 1))
	}
	l.undecided = bytes.Clone(p[end:])
	if copied == 0 {
		out = p[:end]
	} else {
		out = append(out, p[copied:end]...)
		l.out = out
	}
	l.read += int64(end)
	l.written += int64(len(out))
	return out
}

// Source returns the offset in the input for one in the output.
func (l *Layer) Source(offset int64) int64 {
	n := l.shiftsUpTo(offset)
	if n == 0 {
		return offset
	}
	return l.shifts[n-1].in + offset - l.shifts[n-1].out
}

func (l *Layer) shiftsUpTo(offset int64) int {
	n, _ := slices.BinarySearchFunc(l.shifts, offset, func(s shift, offset int64) int {
		if s.out <= offset {
			return -1
		}
		return 1
	})
	return n
}

// IsNeverEscaped reports whether c is a letter or a digit of ASCII, which encoders leave alone.
func IsNeverEscaped(c byte) bool { return '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z' }

// next returns the first place from at on where an escape may start, or the length of text.
func next(text []byte, at int) int {
	for at < len(text) && text[at] != '%' && text[at] != '\\' && text[at] != '&' {
		at++
	}
	return at
}

// isUnfinished reports whether more text could change the result of parse.
func isUnfinished(text []byte) bool {
	if len(text) >= MaxLength || slices.ContainsFunc(text[1:], func(c byte) bool { return c != '#' && !IsNeverEscaped(c) }) {
		return false
	}
	_, size := parse(text)
	return size == 0 || text[0] == '&'
}

// parse decodes the escape that text starts with. The size is 0 if there is none.
func parse(text []byte) (decoded string, size int) {
	switch {
	case text[0] == '&':
		return parseEntity(text)
	case text[0] == '%':
		if n, ok := hexNumber(text[1:], 2); ok {
			return string([]byte{byte(n)}), len("%00")
		}
	case len(text) == 1:
	case text[1] == 'u':
		if n, ok := hexNumber(text[2:], 4); ok {
			return string(n), len(`\u0000`)
		}
	case text[1] == 'x':
		if n, ok := hexNumber(text[2:], 2); ok {
			return string(n), len(`\x00`)
		}
	default:
		if i := strings.IndexByte(`\/"'bfnrt`, text[1]); i >= 0 {
			return "\\/\"'\b\f\n\r\t"[i : i+1], len(`\n`)
		}
	}
	return "", 0
}

func hexNumber(text []byte, digits int) (n rune, ok bool) {
	if len(text) < digits {
		return 0, false
	}
	value, err := strconv.ParseUint(string(text[:digits]), 16, 16)
	return rune(value), err == nil
}

// parseEntity accepts a number without a semicolon, as HTML does.
func parseEntity(text []byte) (decoded string, size int) {
	rest := text[1:]
	switch {
	case bytes.HasPrefix(rest, []byte("#x")), bytes.HasPrefix(rest, []byte("#X")):
		rest = bytes.TrimLeft(rest[2:], "0123456789abcdefABCDEF")
	case bytes.HasPrefix(rest, []byte("#")):
		rest = bytes.TrimLeft(rest[1:], "0123456789")
	default:
		for len(rest) > 0 && IsNeverEscaped(rest[0]) {
			rest = rest[1:]
		}
		if !bytes.HasPrefix(rest, []byte(";")) {
			return "", 0
		}
	}
	entity := string(text[:len(text)-len(bytes.TrimPrefix(rest, []byte(";")))])
	if decoded = html.UnescapeString(entity); decoded == entity {
		return "", 0
	}
	return decoded, len(entity)
}
