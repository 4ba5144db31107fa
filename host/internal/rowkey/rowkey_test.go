package rowkey

import (
	"strings"
	"testing"
)

func TestTemplate(t *testing.T) {
	for text, want := range map[string]string{
		"{id}": "ID", "all": "all", "org:{org_id}/{id}!": "org:ORG_ID/ID!", "{a}{a}": "AA", "{{{id}}}": "{ID}", "{{id}}": "{id}", "é{first name}": "éFIRST NAME",
	} {
		template, err := Parse(text)
		if err != nil {
			t.Fatalf("Parse(%q): %v", text, err)
		}
		var values [][]byte
		for _, column := range template.Columns {
			values = append(values, []byte(strings.ToUpper(column)))
		}
		if got := template.Expand(values); got != want {
			t.Errorf("%q expands to %q, want %q", text, got, want)
		}
	}
	for _, text := range []string{"", "{", "}", "{}", "{id", "id}", "{a{b}}"} {
		if _, err := Parse(text); err == nil {
			t.Errorf("Parse(%q) succeeded", text)
		}
	}
}

func TestParseTable(t *testing.T) {
	for text, want := range map[string]Table{
		"users": {"public", "users"}, "app.User": {"app", "User"}, `"a.b"."c ""d"""`: {"a.b", `c "d"`},
	} {
		if got, err := ParseTable(text); got != want || err != nil {
			t.Errorf("ParseTable(%q) = %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", ".", "a.", "a.b.c", `"a`, `""`, "a b"} {
		if _, err := ParseTable(text); err == nil {
			t.Errorf("ParseTable(%q) succeeded", text)
		}
	}
}
