package document

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// maxLine is the length in bytes beyond which a line is no text to show.
	maxLine = 4 << 10
	// maxExcerpt is how many characters of a line an excerpt shows.
	maxExcerpt = 100
)

// hasExcerpts is false for the body of a request, which has no name.
func (f *File) hasExcerpts() bool { return f.Name != "" }

// excerpt shows the line of the field at path.
func (f *File) excerpt(at Position, path string) string {
	if !f.hasExcerpts() || at.Line < 1 || at.Line > len(f.lines) {
		return ""
	}
	if f.hidden == nil {
		f.hidden = secretLines(f.lines)
	}
	text := f.lines[at.Line-1]
	if text == "" || len(text) > maxLine || f.hidden[at.Line-1] {
		return ""
	}
	line := []rune(printable(mask(text, publicKeys(path)...)))
	column := min(max(at.Column-1, 0), len(line)) // masking may have shortened the line
	start := 0
	if column > maxExcerpt*3/4 {
		start = column - maxExcerpt/2
	}
	shown := line[start:min(start+maxExcerpt, len(line))]
	if start > 0 {
		shown[0] = '…'
	}
	if start+len(shown) < len(line) {
		shown[len(shown)-1] = '…'
	}
	// Tabs are kept, so that the caret stands below its column everywhere.
	pad := strings.Map(func(r rune) rune {
		if r == '\t' {
			return r
		}
		return ' '
	}, string(shown[:column-start]))
	return "  " + strings.TrimRight(string(shown), " ") + "\n  " + pad + "^"
}

// printable keeps a file from steering the terminal that shows its faults, and
// secrets out of it that have no field of their own.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if r != '\t' && !unicode.IsPrint(r) {
			return utf8.RuneError
		}
		return r
	}, redactCredentials(s))
}

// abridged leaves out the middle of a message that quotes a very long value. It keeps only whole
// words, because a part of a credential would not be recognized as one.
func abridged(message string) string {
	const kept = 512
	if len(message) <= maxLine {
		return message
	}
	head, tail := message[:kept], message[len(message)-kept:]
	_, tail, _ = strings.Cut(tail, " ")
	return head[:strings.LastIndexByte(head, ' ')+1] + "… " + tail
}
