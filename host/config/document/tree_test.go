package document

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
)

// parseWithLibrary is Parse with the library's own parser. It returns nil for a text with a fault.
func parseWithLibrary(text string) (root *Node) {
	defer func() { _ = recover() }()
	fs := new(Faults)
	text = lineBreaks.Replace(text)
	c, tokens := converter{fs: fs, file: fs.File("f", text), anchors: map[string]*Node{}}, lexer.Tokenize(text)
	if !c.checkText(text) || secondDocument(tokens) != nil || c.misread(tokens) {
		return nil
	}
	file, err := parser.Parse(tokens, 0, parser.AllowDuplicateMapKey())
	if err != nil {
		return nil
	}
	for _, doc := range file.Docs {
		if root == nil && doc.Body != nil && doc.Body.Type() != ast.DirectiveType {
			root = c.node(doc.Body, "", Position{c.file, 1, 1})
		}
	}
	if fs.Err() != nil {
		return nil
	}
	return root
}

func outline(n *Node) string {
	if n == nil {
		return "refused"
	}
	text := fmt.Sprintf("%s=%v %q %v", n.Path, n.Kind, n.Text, n.Quoted)
	if n.Kind != Null {
		text += fmt.Sprint(n.At.Line, n.At.Column, n.Key.Line, n.Key.Column)
	}
	for _, item := range n.Items {
		text += " [" + outline(item) + "]"
	}
	for _, e := range n.Entries {
		text += " {" + outline(e.Value) + "}"
	}
	return text
}

// compareWithLibrary reports whether the text is valid.
func compareWithLibrary(t *testing.T, text string) bool {
	t.Helper()
	fs := new(Faults)
	root := Parse("f", text, fs)
	if err := fs.Err(); err != nil {
		if strings.Contains(err.Error(), "levels deep") {
			return false
		}
		root = nil
	}
	if got, want := outline(root), outline(parseWithLibrary(text)); got != want && !strings.Contains(text, "%") { // directives are not checked
		t.Errorf("%q:\n got %s\nwant %s", text, got, want)
	}
	return root != nil
}

func randomYAML(random *rand.Rand) string {
	pieces := strings.Split("a: ~b: ~c:~d:\n~e:\n  ~\n~\n~\n  ~\n  ~\n    ~\n ~ ~- ~- ~-\n~x~1~null~'q'~\"r\"~{~}~[~]~, ~{f: 1}~[1, 2]~&n ~&n~*n~<<: ~|\n  t\n~>-\n~ # c\n~---\n~...\n~? ~!t ~: ", "~")
	var text strings.Builder
	for range 1 + random.IntN(10) {
		text.WriteString(pieces[random.IntN(len(pieces))])
	}
	return text.String()
}

func TestTreeMatchesTheLibrary(t *testing.T) {
	t.Parallel()
	random, valid := rand.New(rand.NewPCG(1, 2)), 0
	for range 10_000 {
		if compareWithLibrary(t, randomYAML(random)) {
			valid++
		}
	}
	if valid < 1000 {
		t.Errorf("only %d texts were valid", valid)
	}
}

func FuzzTree(f *testing.F) {
	f.Add("a: &a\n  b: [1, {c: , d}]\n  e:\n  - f: |\n      text\n  -\n  - - 'g'\nh:\n  <<: *a\n")
	f.Fuzz(func(t *testing.T, text string) { compareWithLibrary(t, text) })
}
