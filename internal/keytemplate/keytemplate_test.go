package keytemplate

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

func TestExpansionIsCutAfterItsLimit(t *testing.T) {
	const whole = "a:123/123!"
	template, _ := Parse("a:{x}/{x}!")
	for limit := range len(whole) + 2 {
		if got, want := template.ExpandUpTo(limit, [][]byte{[]byte("123"), []byte("123")}), whole[:min(limit+1, len(whole))]; got != want {
			t.Errorf("up to %d: got %q, want %q", limit, got, want)
		}
	}
}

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
