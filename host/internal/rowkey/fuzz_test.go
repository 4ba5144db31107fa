package rowkey

import (
	"strings"
	"testing"
)

// FuzzTemplate checks that parsing loses nothing: the parts of a template spell its text again.
func FuzzTemplate(f *testing.F) {
	for _, seed := range []string{"org:{org_id}", "{{{a}}}{b}", "all", "{", "{}", "\xff{\n}"} {
		f.Add(seed)
	}
	escape := strings.NewReplacer("{", "{{", "}", "}}").Replace
	f.Fuzz(func(t *testing.T, text string) {
		if literal, err := Parse(escape(text)); text != "" && (err != nil || len(literal.Columns) > 0 || literal.Expand(nil) != text) {
			t.Fatalf("with doubled braces: %+v, %v", literal, err)
		}
		template, err := Parse(text)
		if err != nil {
			return
		}
		spelled := escape(template.literals[0])
		for i, column := range template.Columns {
			spelled += "{" + column + "}" + escape(template.literals[i+1])
		}
		if spelled != text {
			t.Fatalf("%+v spells %q", template, spelled)
		}
	})
}

// FuzzTable checks that a table has the same name when both of its parts are quoted.
func FuzzTable(f *testing.F) {
	for _, seed := range []string{"users", `"My App".orders`, `a."b"".c"`, `""""`, "a.b.c"} {
		f.Add(seed)
	}
	quote := func(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
	f.Fuzz(func(t *testing.T, text string) {
		table, err := ParseTable(text)
		if err != nil {
			return
		}
		if again, err := ParseTable(quote(table.Schema) + "." + quote(table.Name)); err != nil || again != table {
			t.Fatalf("%#v came back as %#v, %v", table, again, err)
		}
	})
}
