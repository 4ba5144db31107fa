package join

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// A join reads its left value anew each time, also when both sides are at hand. So a
// pointer is followed in the text itself, which the codec has checked before it was
// stored: no copy, and no digit lost. Of a text that is not JSON the walk makes something
// or nothing, and ends.

const blanks = " \t\r\n"

// step is one name of a pointer.
type step struct {
	name  string
	index int // the name as an array's index, which has no leading zeros, or -1
}

func stepsOf(names []string) []step {
	steps := make([]step, len(names))
	for i, name := range names {
		steps[i] = step{name, -1}
		if n, err := strconv.Atoi(name); err == nil && strconv.Itoa(n) == name {
			steps[i].index = n
		}
	}
	return steps
}

// find is the value that a path leads to, "" when it leads to nothing.
func find(text string, path []step) string {
	found, _ := descend(strings.TrimLeft(text, blanks), path, false)
	return found
}

// descend follows a path into the value that text begins with, and reads each byte once, however long the
// path is. If the caller needs it, rest is the text after that value.
func descend(text string, path []step, needsRest bool) (found, rest string) {
	switch {
	case len(path) == 0:
		return cut(text)
	case strings.HasPrefix(text, "{"):
		return member(text, path)
	case strings.HasPrefix(text, "["):
		return element(text, path, needsRest)
	}
	_, rest = cut(text)
	return "", rest
}

// member descends into an object. Of several members with one name it takes the last, as encoding/json does.
func member(object string, path []step) (found, rest string) {
	for rest = next(object[1:]); strings.HasPrefix(rest, `"`); rest = next(rest) {
		var quoted string
		quoted, rest = cut(rest)
		if name, ok := unquote(quoted); ok && name == path[0].name {
			found, rest = descend(next(rest), path[1:], true)
		} else {
			_, rest = cut(next(rest))
		}
	}
	return found, strings.TrimPrefix(rest, "}")
}

// element descends into an array.
func element(array string, path []step, needsRest bool) (found, rest string) {
	rest = next(array[1:])
	for i := 0; rest != "" && rest[0] != ']' && (needsRest || i <= path[0].index); i++ {
		if i == path[0].index {
			found, rest = descend(rest, path[1:], needsRest)
		} else {
			_, rest = cut(rest)
		}
		rest = next(rest)
	}
	return found, strings.TrimPrefix(rest, "]")
}

// next is text from the next value, name or closing bracket on.
func next(text string) string { return strings.TrimLeft(text, blanks+",:") }

// cut takes the value off that text begins with.
func cut(text string) (value, rest string) {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i += quotedLen(text[i:]) - 1
		case '{', '[':
			depth++
			continue
		case '}', ']':
			depth--
		default:
			if depth > 0 {
				continue
			}
			return split(text, strings.IndexAny(text, blanks+",]}"))
		}
		if depth <= 0 {
			return split(text, i+1)
		}
	}
	return text, ""
}

func split(text string, at int) (value, rest string) {
	if at < 0 || at > len(text) {
		at = len(text)
	}
	return text[:at], text[at:]
}

// quotedLen is the length of the string that text begins with, quotes included.
func quotedLen(text string) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return len(text)
}

// escapes are all that JSON has, but for half a surrogate pair.
var escapes = regexp.MustCompile(`\\(?:[^u]|u[^dD]...|u[dD][0-7]..|u[dD][89abAB]..\\u[dD][c-fC-F]..)`)

// unquote is a string's text; ok is false when it has none in UTF-8.
func unquote(quoted string) (text string, ok bool) {
	if !strings.Contains(quoted, `\`) {
		return strings.Trim(quoted, `"`), true
	}
	return unescaped(quoted)
}

func unescaped(quoted string) (text string, ok bool) {
	if json.Unmarshal([]byte(quoted), &text) != nil {
		return "", false
	}
	return text, !strings.ContainsRune(text, utf8.RuneError) || !strings.Contains(escapes.ReplaceAllString(quoted, ""), `\`)
}
