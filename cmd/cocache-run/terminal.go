package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"
)

// escapeControls makes untrusted text safe to print on a terminal. It escapes
// invalid UTF-8 and every control character except newline and tab. Valid JSON
// stays valid and keeps its meaning.
func escapeControls(text string) string {
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, text[0])
		case r != '\n' && r != '\t' && unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}

// escapeOnTerminal escapes a value if w is a terminal. Pipes and files get the exact bytes.
func escapeOnTerminal(w io.Writer, value string) string {
	if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return escapeControls(value)
	}
	return value
}
