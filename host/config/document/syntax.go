package document

import (
	"strings"

	"github.com/goccy/go-yaml/token"

	"github.com/cocache/cocache/internal/lazy"
)

// quotes is for a first character that means something in YAML.
const quotes = "a string that starts with this character must be quoted"

// syntax says what the library finds most often in the words of those who write
// configurations.
var syntax = []struct{ found, means string }{
	{"found character '\t'", "a tab is not allowed here; indent with spaces"},
	{"unexpected key name", noField},
	{"is a reserved character", quotes},
	{"undefined alias name", quotes},
	{"undefined anchor name", quotes},
	{"invalid header option", quotes},
	{"unexpected directive value", quotes},
}

const noField = "expected name: value, with a space after the colon"

// unquotedTemplate matches a plain value with a {parameter}, in a flow mapping or a flow list.
var unquotedTemplate = lazy.Regexp(`(?:[{,]\s*(?:path|key|tag|tags|invalidates|prefix):\s+|(?:tags|invalidates):\s+\[(?:[^]]*,)?\s*)[^\s"'{},$[]+\{[\w.$-]+\}`)

// libraryFault rewords an error of the library.
func libraryFault(at *token.Token, message string) syntaxFault {
	for _, s := range syntax {
		if strings.Contains(message, s.found) {
			return syntaxFault{at, s.means}
		}
	}
	return syntaxFault{at, invalidYAML + firstLine(message)}
}

// invalidYAML starts the messages that name no remedy.
const invalidYAML = "invalid YAML: "

func (c converter) syntaxError(f syntaxFault) {
	at, message := c.likelyCause(c.place(f.at), f.message)
	c.fs.Add(at, "", "%s", message)
}

// likelyCause replaces or extends a message if the text shows a common mistake.
func (c converter) likelyCause(at Position, message string) (Position, string) {
	for i, line := range c.file.lines[:min(at.Line, len(c.file.lines))] {
		if strings.HasPrefix(line, "```") || strings.HasPrefix(line, "~~~") {
			return Position{c.file, i + 1, 1}, "this is a Markdown code fence; remove this line and the other end of the fence"
		}
	}
	if at.Line <= len(c.file.lines) && unquotedTemplate().MatchString(c.file.lines[at.Line-1]) {
		return at, `a string that contains braces must be quoted inside { } or [ ], as in "…{id}"`
	}
	if strings.HasPrefix(message, invalidYAML) && at.Line <= len(c.file.lines) && strings.Contains(c.file.lines[at.Line-1], "${") {
		message += " (${…} inside { } or [ ] must be quoted)"
	}
	return at, message
}

func firstLine(s string) string {
	s, _, _ = strings.Cut(s, "\n")
	return s
}

// misread refuses what the library reads, but otherwise than it was meant, or than editors
// read it.
func (c converter) misread(tokens token.Tokens) (found bool) {
	refuse := func(t *token.Token, message string) {
		c.fs.Add(c.place(t), "", "%s", message)
		found = true
	}
	block := false // the next text is one in which anything may stand
	for _, t := range tokens {
		plain := t.Indicator == token.NotIndicator && t.Type != token.InvalidType && !block
		switch {
		case t.Type == token.LiteralType || t.Type == token.FoldedType:
			block = true
			if strings.TrimSpace(t.Origin) != t.Value {
				refuse(t, quotes)
			}
		case plain && strings.Contains(strings.TrimSpace(t.Origin), "\t"):
			refuse(t, "a string that contains a tab must be quoted")
		case plain && strings.Contains(t.Value, ": "):
			refuse(t, "unexpected colon; add the missing comma, or quote the string")
		case t.Type == token.MappingValueType && glued(t):
			refuse(t, "add a space after the colon, or quote the string")
		case t.Indicator == token.NotIndicator:
			block = false
		}
	}
	return found
}

// glued is true of a colon between { and } that other readers take for a part of the name.
func glued(colon *token.Token) bool {
	name, value := colon.Prev, colon.Next
	return name != nil && value != nil && name.Indicator == token.NotIndicator &&
		(value.Indicator == token.NotIndicator || value.Indicator == token.QuotedScalarIndicator) &&
		value.Position.Line == colon.Position.Line && value.Position.Column == colon.Position.Column+1
}
