package document

import (
	"fmt"
	"strings"
	"testing"
)

// outline writes a tree in flow style, with Go's quotes around each text.
func outline(n *Node) string {
	var parts []string
	for _, item := range n.Items {
		parts = append(parts, outline(item))
	}
	for _, e := range n.Entries {
		parts = append(parts, e.Name+": "+outline(e.Value))
	}
	switch n.Kind {
	case Scalar:
		return fmt.Sprintf("%+q", n.Text)
	case List:
		return "[" + strings.Join(parts, ", ") + "]"
	case Mapping:
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return "null"
}

// TestTextsThatParsersDisagreeOn has inputs that YAML 1.1, YAML 1.2, JSON or the library read differently.
func TestTextsThatParsersDisagreeOn(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("k", 2000)
	for text, want := range map[string]string{
		"# c\n\n%YAML 1.2\n---\nk: v":            `{k: "v"}`,
		"%YAML 1.1\n---\nk: v":                   `{k: "v"}`,
		"k: |\n  %YAML 1.2\n":                    `{k: "%YAML 1.2\n"}`,
		"k: v # c\u2028l: w\u0085m: x":           `{k: "v"}`,
		"k: a\u0085b\u2029c":                     `{k: "a\u0085b\u2029c"}`,
		"k: \"a\u2028 b\\N\\L\"":                 `{k: "a\u2028 b\u0085\u2028"}`,
		"k: |\n  a\u2028b\n":                     `{k: "a\u2028b\n"}`,
		"k:\n\ufeffl: w":                         "{k: null, \ufeffl: \"w\"}",
		`{"k":"\ud83d\ude00\uD83D\uDE00\/"}`:     `{k: "\U0001f600\U0001f600/"}`,
		`k: ['\ud83d\ude00', \ud83d\ude00]`:      `{k: ["\\ud83d\\ude00", "\\ud83d\\ude00"]}`,
		`k: "\\ud83d\\ude00"`:                    `{k: "\\ud83d\\ude00"}`,
		"k: |\n  \"\\ud83d\\ude00\"\n":           `{k: "\"\\ud83d\\ude00\"\n"}`,
		"k: |-\n  a \nl: >-\n  b\n  c  \n":       `{k: "a", l: "b c"}`,
		"k: |\r\n  a\r\n\r\n  b\rl: |+\n  c\n\n": `{k: "a\n\nb\n", l: "c\n\n"}`,
		"k: [http://a:80, /a?b=c#d, :80]":        `{k: ["http://a:80", "/a?b=c#d", ":80"]}`,
		"k: {a: http://a:80, b: [c:d], e}":       `{k: {a: "http://a:80", b: ["c:d"], e: null}}`,
		"k: {http://a:80/x: y}":                  `{k: {http://a:80/x: "y"}}`,
		"k: ${A:-b}\nl: ['${A}']":                `{k: "${A:-b}", l: ["${A}"]}`,
		"k: [\n  a,\n]\nl: {\n  m: n\n}":         `{k: ["a"], l: {m: "n"}}`,
		"k:\ta\t# c\n\t\nl: \"\t\"":              `{k: "a", l: "\t"}`,
		"0123: 2001-01-01\nnull: <<\nn: nULL":    `{0123: "2001-01-01", null: "<<", n: "nULL"}`,
		long + ": v":                             "{" + long + `: "v"}`,
	} {
		if got := outline(parsed(t, text)); got != want {
			t.Errorf("%q:\n got %s\nwant %s", text, got, want)
		}
	}
}

// TestSyntaxErrors also fails if an upgrade of the library changes a message that remedies looks for.
func TestSyntaxErrors(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"password: *hunter2":                   "2:11: undefined alias",
		"password: !hunter2":                   "2:11: password: YAML tags",
		"password: ! hunter2":                  "2:11: password: YAML tags",
		"password: !hunter{2":                  "2:11: YAML tags",
		"password: !!int hunter2":              "2:11: password: YAML tags",
		"password: !hunter2!x":                 "2:11: YAML tags",
		"password: %hunter2":                   "2:11: " + quotes,
		"password: @hunter2":                   "2:11: " + quotes,
		"password: |hunter2":                   "2:11: " + quotes,
		"password: &hunterß":                   "2:11: " + quotes,
		"%password: hunter2":                   "2:1: " + quotes,
		"password: 'hunter2\nk: v\n":           "2:11: the closing quote",
		`password: "hunter2\q"`:                "2:19: unknown escape",
		`password: "hunter2\ud83d"`:            "2:21: invalid YAML: found invalid Unicode character escape code",
		"password: 'hunter'2":                  "2:19: inconsistent indentation, or text after",
		"password: hunter2: x":                 "2:18: unexpected colon",
		"password:hunter2\nk: v":               "2:1: expected name: value",
		"k: {password:hunter2}":                "2:5: k: add a space",
		"k:\n  password:\u00a0hunter2\n  l: v": "3:1: " + noField + " (this line contains a non-breaking",
		"k:\n  // c\n  l: v":                   "3:1: a comment starts with #",
		"// c\nk: v":                           "2:1: a comment starts with #",
		"k: {password:hunter2 l: v}":           "2:5: k: add a space",
		"k:\n      l: {\n\t\"a\": 1\n}":        "4:5: " + unindented,
		"k: {a:{b: c}}":                        "2:7: add a space",
		"k: [a:, b]":                           "2:5: k[0]: " + finalColon,
		"k: {a: b:}":                           "2:9: unexpected colon",
		"k: [${A}]":                            "2:6: invalid YAML: did not find expected ',' or ']' (${…} inside",
		"k: [a\n":                              "2:4: this bracket is not closed",
		"k: [a,\n  b}\n":                       "3:4: invalid YAML: did not find expected ',' or ']' after the bracket in line 2",
		"k:\n  a: { b: c\n  d: {}":             "4:4: invalid YAML: did not find expected ',' or '}' after the bracket in line 3",
		"k:\n  password:hunter2\n  l: v":       "3:1: " + noField,
		"k:\n\tl: v":                           "3:1: a tab",
		"k:\n  - a\n  b: c":                    "4:3: inconsistent indentation",
		"&a k: v":                              "2:1: a key must be a plain string",
		"'first': 2":                           "2:1: first: duplicate key, first defined at line 1",
		"k: \u2028\x01":                        "2:5: a control character (0x1)",
		"k: \uffff":                            "2:4: this Unicode noncharacter",
		"k: \ufde1":                            "2:4: this Unicode noncharacter",
		`k: "\uFDE5"`:                          "2:5: this Unicode noncharacter",
		"---\nk: v":                            "2:1: found a second YAML document",
		"k: " + strings.Repeat("[", 9000):      "2:68: nested more than 64",
		"k:\n" + strings.Repeat("- ", 40) + strings.Repeat("[", 40) + strings.Repeat("]", 40): "3:104: nested more than 64",
	} {
		fs := new(Faults)
		Parse("f", "first: 1\n"+text, fs)
		if got := fmt.Sprint(fs.Err()); !strings.HasPrefix(got, "f:"+want) || strings.Contains(got, "hunter") {
			t.Errorf("%.80q:\n got %s\nwant f:%s", text, got, want)
		}
	}
}

// FuzzParse checks that a text gives a tree or a fault inside the file, and that no stand-in is left.
func FuzzParse(f *testing.F) {
	f.Add("%YAML 1.2\n---\na: &a\n  b: [1, {c: , d}]\n  e:\n  - f: |\n      t\u2028\n  -\n  - - \"\\ud83d\\ude00\"\nh:\n  <<: *a\n")
	f.Fuzz(func(t *testing.T, text string) {
		fs := new(Faults)
		root := ParseUntrusted(text, 4<<10, fs)
		for _, fault := range fs.List() {
			if fault.Line < 1 || fault.Column < 1 || strings.Contains(fault.Message, "the parser failed") {
				t.Errorf("%q: %v", text, fault)
			}
		}
		if root == nil {
			if fs.Err() == nil {
				t.Errorf("%q has neither a tree nor a fault", text)
			}
			return
		}
		walk(root, func(e Entry) {
			if strings.ContainsAny(e.Name+e.Value.Text, "\ufde1\ufde2\ufde3\ufde4\ufde5") {
				t.Errorf("%q: a stand-in is left in %+q: %+q", text, e.Name, e.Value.Text)
			}
		})
	})
}
