package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestAliases(t *testing.T) {
	const anchors = "a: &a { x: 1, y: 1 }\nb: &b\n  y: 2\n  z: 2\n"
	for text, want := range map[string]string{
		"k: *a":                             "k.x=1 k.y=1",
		"k: { y: 3, <<: *a }":               "k.y=3 k.x=1",
		"k: {<<: *a, y: 3}":                 "k.y=3 k.x=1",
		"k:\n  <<: [*b, *a]":                "k.y=2 k.z=2 k.x=1",
		"k:\n  <<:\n    - *a\n    - *b":     "k.x=1 k.y=1 k.z=2",
		"k: { '<<': 1 }":                    "k.<<=1",
		"c: &c { <<: *a }\nd: &a 5\nk: *c":  "k.x=1 k.y=1",
		"c: &a |-\n  a: b\nk: {v: *a}":      "k.v=a: b",
		"c: &c [*a]\nk: { l: *c }":          "k.l= k.l[0].x=1 k.l[0].y=1",
		"c: &c {m: *a}\nk: {<<: *c, m: *b}": "k.m= k.m.y=2 k.m.z=2", // a merge is shallow
	} {
		var got []string
		walk(parsed(t, anchors+text).Get("k"), func(e Entry) { got = append(got, e.Value.Path+"="+e.Value.Text) })
		if strings.Join(got, " ") != want {
			t.Errorf("%q: got %v, want %s", text, got, want)
		}
	}
}

func TestAliasExpansionIsLimited(t *testing.T) {
	for levels, leaf := range map[int]string{60: "x", 12: strings.Repeat("x", 100_000)} {
		text := "a0: &a0 " + leaf + "\n"
		for i := range levels {
			text += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
		}
		fs := new(Faults)
		Parse("f.yaml", text, fs)
		if got := fs.List(); len(got) != 1 || !strings.Contains(got[0].Message, "aliases expand to more than") {
			t.Errorf("%d levels: %v", levels, got)
		}
	}
}

func TestDocumentMarkers(t *testing.T) {
	for _, text := range []string{"%YAML 1.2\n---\nk: v\n", "---\nk: v\n...\n", "k: v\n---\n", "# c\n---\nk: v\n---\n# d\n"} {
		if got := parsed(t, text).Get("k").Text; got != "v" {
			t.Errorf("%q: got %q", text, got)
		}
	}
	for _, text := range []string{"k: v\n---\nl: w\n", "k: v\n---\n---\nl: w\n", "k: v\n...\nl: w\n"} {
		if fs := new(Faults); Parse("f.yaml", text, fs) != nil || fs.Err() == nil {
			t.Errorf("%q: the second document was ignored", text)
		}
	}
}
