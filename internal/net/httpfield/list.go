// Package httpfield parses the syntax of HTTP header fields, for the listeners and the loaders.
//
// It rejects nothing: each caller decides what a malformed value means. A field is passed as its
// lines, as in http.Header. Cache hits call these functions, so they do not allocate for usual input.
package httpfield

import (
	"iter"
	"net/textproto"
)

// Members yields the members of a comma-separated field, without surrounding space and without
// empty ones. A comma in a quoted string separates nothing, unless the quote is never closed.
func Members(lines []string) iter.Seq[string] {
	return func(yield func(string) bool) { split(lines, true, yield) }
}

// split yields the members of a list. With escapes, a backslash in quotes protects the next byte.
func split(lines []string, escapes bool, yield func(string) bool) {
	for _, line := range lines {
		start := 0
		quotesClose := true // false after the first open quote, so that the time stays linear
		for i := 0; i <= len(line); i++ {
			switch {
			case i == len(line) || line[i] == ',':
				if member := textproto.TrimString(line[start:i]); member != "" && !yield(member) {
					return
				}
				start = i + 1
			case line[i] == '"' && quotesClose:
				end := closingQuote(line[i:], escapes)
				i, quotesClose = i+end, end > 0
			}
		}
	}
}

// closingQuote returns the index of the quote that closes text[0], or 0 if there is none.
func closingQuote(text string, escapes bool) int {
	for i := 1; i < len(text); i++ {
		switch {
		case text[i] == '"':
			return i
		case text[i] == '\\' && escapes:
			i++
		}
	}
	return 0
}
