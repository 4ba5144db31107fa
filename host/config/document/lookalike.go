package document

import "strings"

// lookalikes are characters that text copied from a web page or a word processor has in place
// of YAML syntax.
var lookalikes = []struct{ characters, hint string }{
	{"\u00A0\u202F\u3000", " (this line contains a non-breaking or wide space; use an ordinary space)"},
	{"\u200B\u2060\uFEFF", " (this line contains an invisible zero-width character; remove it)"},
	{"“”‘’", " (this line contains typographic quotes; use straight quotes)"},
}

// lookalikeHint returns an addition to a message about a line with such a character.
func lookalikeHint(at Position) string {
	if at.Line < 1 || at.Line > len(at.File.lines) || len(at.File.lines[at.Line-1]) > maxLine {
		return ""
	}
	line, _, _ := strings.Cut(at.File.lines[at.Line-1], " #")
	for _, l := range lookalikes {
		if strings.ContainsAny(line, l.characters) {
			return l.hint
		}
	}
	return ""
}
