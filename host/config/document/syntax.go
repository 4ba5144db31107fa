package document

// This file words the library's errors for those who write configurations.

import (
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/cocache/cocache/internal/lazy"
)

const (
	invalidYAML    = "invalid YAML: " // starts the messages that name no remedy
	afterBracket   = " after the bracket in line "
	quotes         = "a string that starts with this character must be quoted"
	noTags         = "YAML tags are not supported; quote a string that starts with !"
	noTabs         = "a tab is not allowed here; indent with spaces"
	noField        = "expected name: value, with a space after the colon"
	strayColon     = "unexpected colon; check the indentation of this line and the colon of the one before, or quote the string"
	unindented     = "indent the lines inside { } with spaces, further than the key that they belong to"
	noSpace        = "add a space after the colon, or quote the string"
	finalColon     = "a string that ends with a colon must be quoted inside { } or [ ]"
	misaligned     = "inconsistent indentation, or text after the end of a value; align the line with its siblings, or quote the whole string"
	secondDocument = "found a second YAML document; remove the --- or move the rest to an included file"
	undefinedAlias = "undefined alias; define its anchor (&name) earlier in this file, or quote a string that starts with *"
)

var tooDeep = fmt.Sprintf("nested more than %d levels deep", maxDepth)

// remedies replace the library's errors whose context and message contain found, because it has no error
// codes. The first two are the only ones that quote the input, which may be a password that starts with * or !.
var remedies = []struct {
	found, message string
	atStart        bool // the fault is where the construct starts, and not where the library noticed it
}{
	{"unknown anchor", undefinedAlias, false},
	{" tag", noTags, true},
	{"exceeded max depth", tooDeep, false},
	{"a tab character", noTabs, false},
	{"cannot start any token", quotes, false},
	{"block scalar: did not find expected comment", quotes, true},
	{"scanning a directive", quotes, true},
	{"alphabetic or numeric character", quotes + ", and an anchor's name must be ASCII", true},
	{"could not find expected ':'", noField, true},
	{"mapping values are not allowed", strayColon, false},
	{"did not find expected key", misaligned, false},
	{"did not find expected '-'", misaligned, false},
	{"did not find expected <document start>", misaligned, false},
	{"quoted scalar: found unexpected", "the closing quote of this string is missing", true},
	{"unknown escape character", `unknown escape; write \\ for a backslash, or use single quotes`, false},
}

// unquotedTemplate matches a plain value with a {parameter}, in a flow mapping or a flow list.
var unquotedTemplate = lazy.Regexp(`(?:[{,]\s*(?:path|key|tag|tags|invalidates|prefix):\s+|(?:tags|invalidates):\s+\[(?:[^]]*,)?\s*)[^\s"'{},$[]+\{[\w.$-]+\}`)

// joinedField matches a line such as ttl:5m.
var joinedField = lazy.Regexp(`^\s*[\w-]+:\S`)

func (c converter) syntaxError(err error) {
	e, ok := errors.AsType[*yaml.LoadError](err)
	if !ok {
		e = &yaml.LoadError{Message: "the parser failed"}
	}
	mark, message := c.reword(e)
	at, message := c.likelyCause(Position{c.file, min(max(mark.Line, 1), len(c.file.lines)), max(mark.Column, 1)}, message)
	c.fs.Add(at, "", "%s", message)
}

func (c converter) reword(e *yaml.LoadError) (yaml.Mark, string) {
	for _, r := range remedies {
		switch {
		case !strings.Contains(e.ContextMsg+": "+e.Message, r.found):
		case r.atStart && e.ContextMark.Line > 0:
			return e.ContextMark, r.message
		default:
			return e.Mark, r.message
		}
	}
	if strings.Contains(e.ContextMsg, "a flow") && e.ContextMark.Line != e.Mark.Line {
		if last := len(c.file.lines); e.Mark.Line > last || e.Mark.Line == last && c.file.lines[last-1] == "" {
			return e.ContextMark, "this bracket is not closed"
		}
		return e.Mark, fmt.Sprint(invalidYAML, e.Message, afterBracket, e.ContextMark.Line)
	}
	return e.Mark, invalidYAML + e.Message
}

// likelyCause replaces or extends a message if the text shows a common mistake.
func (c converter) likelyCause(at Position, message string) (Position, string) {
	for i, line := range c.file.lines[:at.Line] {
		if strings.HasPrefix(line, "```") || strings.HasPrefix(line, "~~~") {
			return Position{c.file, i + 1, 1}, "this is a Markdown code fence; remove this line and the other end of the fence"
		}
	}
	if message == strayColon && at.Line > 1 { // YAML reads a line without a colon and a space as the start of a longer text
		before := Position{c.file, at.Line - 1, 1}
		if text := c.file.lines[at.Line-2]; isSlashComment(text) || joinedField().MatchString(text) || lookalikeHint(before) != "" {
			at, message = before, noField
		}
	}
	line := c.file.lines[at.Line-1]
	characters := []rune(line)
	rest := string(characters[min(at.Column-1, len(characters)):])
	inFlow := strings.Contains(message, "expected ','")
	switch {
	case message == strayColon && at.Line > 1 && strings.HasSuffix(strings.TrimSpace(c.file.lines[at.Line-2]), "{"):
		return at, unindented
	case strings.HasPrefix(rest, "\t"):
		return at, noTabs
	case isSlashComment(line):
		return at, "a comment starts with #, and not with //"
	case unquotedTemplate().MatchString(line):
		return at, `a string that contains braces must be quoted inside { } or [ ], as in "…{id}"`
	case strings.HasPrefix(message, invalidYAML) && strings.Contains(line, "${"):
		return at, message + " (${…} inside { } or [ ] must be quoted)"
	case inFlow && strings.HasPrefix(rest, ":") && !strings.Contains(message, afterBracket): // else the bracket may not be closed
		return at, "unexpected colon; add the missing comma, or quote the string"
	case inFlow && strings.HasSuffix(line[:len(line)-len(rest)], ":"):
		return at, noSpace
	}
	return at, message
}

func isSlashComment(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "//") }
