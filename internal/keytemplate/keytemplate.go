// Package keytemplate parses the key and tag templates of routes, invalidate-on rules and the sql loader.
package keytemplate

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strings"
)

// Template builds a key or a tag from named values: the columns of a row, or the parameters of a path.
type Template struct {
	// Columns are the names between braces, in order.
	Columns  []string
	literals []string // the text before each column, and after the last
}

var token = regexp.MustCompile(`\{\{|\}\}|\{[^{}]+\}|[{}]|[^{}]+`)

// Parse reads a template such as "org:{org_id}". Doubled braces stand for themselves.
func Parse(text string) (Template, error) {
	if text == "" {
		return Template{}, errors.New(`is empty; use a template such as "{id}"`)
	}
	var t Template
	var literal strings.Builder
	for _, part := range token.FindAllString(text, -1) {
		switch {
		case part == "{{" || part == "}}":
			literal.WriteByte(part[0])
		case part == "{" || part == "}":
			return Template{}, fmt.Errorf("%q has a %s that does not enclose a name; write {name}, or %[2]s%[2]s for a literal brace", text, part)
		case part[0] == '{':
			t.Columns, t.literals = append(t.Columns, part[1:len(part)-1]), append(t.literals, literal.String())
			literal.Reset()
		default:
			literal.WriteString(part)
		}
	}
	t.literals = append(t.literals, literal.String())
	return t, nil
}

// Expand returns the template's text, given one value for each of Columns. It is for values of a known size.
func (t Template) Expand(values [][]byte) string { return t.ExpandUpTo(math.MaxInt-1, values) }

// ExpandUpTo is Expand for values from requests or rows, which a template can repeat many times. It cuts a
// text of more than limit bytes after one more, so that the result still fails a check of that limit.
func (t Template) ExpandUpTo(limit int, values [][]byte) string {
	var text strings.Builder
	room := func(wanted int) int { return min(wanted, limit+1-text.Len()) }
	for i := 0; i <= len(values) && text.Len() <= limit; i++ {
		text.WriteString(t.literals[i][:room(len(t.literals[i]))])
		if i < len(values) {
			text.Write(values[i][:room(len(values[i]))])
		}
	}
	return text.String()
}

// LiteralBytes returns the length of an expansion whose values are all empty.
func (t Template) LiteralBytes() (n int) {
	for _, literal := range t.literals {
		n += len(literal)
	}
	return n
}

// MayEqual reports false if t and u never expand to the same text, because they start or end differently.
func (t Template) MayEqual(u Template) bool {
	tStart, tEnd, uStart, uEnd := t.literals[0], t.literals[len(t.Columns)], u.literals[0], u.literals[len(u.Columns)]
	return (strings.HasPrefix(tStart, uStart) || strings.HasPrefix(uStart, tStart)) && (strings.HasSuffix(tEnd, uEnd) || strings.HasSuffix(uEnd, tEnd))
}
