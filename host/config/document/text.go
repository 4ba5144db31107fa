package document

// This file checks a text's characters, and makes the library read them as YAML 1.2 and JSON do.

import (
	"encoding/json"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/cocache/cocache/internal/lazy"
)

// The library ends a line, and so a comment, at U+0085, U+2028 and U+2029, as YAML 1.1 did. It takes U+FEFF
// for indentation, and refuses JSON's surrogate pairs, such as "\ud83d\ude00". While it reads, five of Unicode's
// noncharacters stand in for those four characters and for a pair's backslashes, so that every column stays.
var (
	toStandIns    = strings.NewReplacer("\u0085", "\ufde1", "\u2028", "\ufde2", "\u2029", "\ufde3", "\ufeff", "\ufde4")
	fromStandIns  = strings.NewReplacer("\ufde1", "\u0085", "\ufde2", "\u2028", "\ufde3", "\u2029", "\ufde4", "\ufeff", "\ufde5", `\`)
	standIn       = lazy.Regexp(`[\x{FDE1}-\x{FDE5}]|\\(?:u|U0000)(?i:fde[1-5])`)
	surrogatePair = lazy.Regexp(`\\(u[dD][89abAB][[:xdigit:]]{2})\\(u[dD][c-fC-F][[:xdigit:]]{2})`)
	hiddenPair    = lazy.Regexp(`\x{FDE5}u....\x{FDE5}u....`)
)

// version12 matches the directive %YAML 1.2, which the library refuses, and the lines before it.
var version12 = lazy.Regexp(`\A((?:(?:[ \t]*(?:#.*)?|%TAG.*)\n)*%YAML[ \t]+)1\.2`)

// libraryText returns what the library reads in place of a text that has passed checkText.
func libraryText(text string) string {
	text = version12().ReplaceAllString(text, "${1}1.1")
	return toStandIns.Replace(surrogatePair().ReplaceAllString(text, "\ufde5${1}\ufde5${2}"))
}

// scalarText returns the text of a scalar as it was written: the library would turn 0123 into 83.
func scalarText(n *yaml.Node) string {
	text := n.Value
	if n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		text = strings.TrimRight(text, " ") // nobody sees a space after a password or a URL in a |- block
	}
	if !strings.Contains(text, "\ufde1"[:2]) { // how each stand-in starts in UTF-8
		return text
	}
	if n.Style&yaml.DoubleQuotedStyle != 0 {
		text = hiddenPair().ReplaceAllStringFunc(text, func(pair string) (character string) {
			_ = json.Unmarshal([]byte(`"`+fromStandIns.Replace(pair)+`"`), &character) // surrogatePair has checked it
			return character
		})
	}
	return fromStandIns.Replace(text)
}

// checkText refuses what is no text at all, for which the library would name no line.
func (c converter) checkText(text string) bool {
	at, reserved := Position{c.file, 1, 1}, standIn().FindStringIndex(text)
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], "\uFFFD"):
			c.fs.Add(at, "", "invalid UTF-8; save the file as UTF-8")
			return false
		case r < ' ' && r != '\t' && r != '\n', r == 0x7f:
			c.fs.Add(at, "", "a control character (%#x) is not allowed", r)
			return false
		case r == 0xfffe, r == 0xffff, reserved != nil && i == reserved[0]:
			c.fs.Add(at, "", "this Unicode noncharacter is not allowed")
			return false
		}
		at.Column++
		if r == '\n' {
			at = Position{c.file, at.Line + 1, 1}
		}
	}
	return true
}
