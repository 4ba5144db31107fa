// Package rowkey parses the table names and the key and tag templates of invalidate-on rules.
package rowkey

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Template builds a key or a tag from the columns of a row.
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
	t := Template{literals: []string{""}}
	for _, part := range token.FindAllString(text, -1) {
		last := &t.literals[len(t.literals)-1]
		switch {
		case part == "{{" || part == "}}":
			*last += part[:1]
		case part == "{" || part == "}":
			return Template{}, fmt.Errorf("%q has a %s that does not enclose a column name; write {column}, or %[2]s%[2]s for a literal brace", text, part)
		case part[0] == '{':
			t.Columns, t.literals = append(t.Columns, part[1:len(part)-1]), append(t.literals, "")
		default:
			*last += part
		}
	}
	return t, nil
}

// Expand returns the template's text, given one value for each of Columns.
func (t Template) Expand(values [][]byte) string {
	var text strings.Builder
	for i, value := range values {
		text.WriteString(t.literals[i])
		text.Write(value)
	}
	text.WriteString(t.literals[len(values)])
	return text.String()
}

// Table is a table's name as the catalog spells it.
type Table struct{ Schema, Name string }

func (t Table) String() string { return t.Schema + "." + t.Name }

const identifier = `("(?:[^"]|"")+"|[^".\s]+)`

var tableName = regexp.MustCompile(`^(?:` + identifier + `\.)?` + identifier + `$`)

// ParseTable reads "schema.table", or "table" for the schema public. Names are case-sensitive,
// and need double quotes only if they contain a dot, a space or a quote.
func ParseTable(text string) (Table, error) {
	m := tableName.FindStringSubmatch(text)
	if m == nil {
		return Table{}, fmt.Errorf("%q is not a table name; use schema.table, such as public.users", text)
	}
	if m[1] == "" {
		m[1] = "public"
	}
	return Table{unquote(m[1]), unquote(m[2])}, nil
}

func unquote(name string) string {
	if name[0] != '"' {
		return name
	}
	return strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
}
