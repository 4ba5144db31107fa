package document

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/scanner"
	"github.com/goccy/go-yaml/token"
)

// Parse reads one YAML document; nil after a fault that leaves nothing to go
// on with. The name is for faults.
func Parse(name, text string, fs *Faults) *Node { return parse(name, text, 0, fs) }

// ParseUntrusted is Parse in a time that is proportional to the size of the text, whatever it is.
// Aliases may expand to maxBytes, measured as JSON. Faults have no file name and no excerpt.
func ParseUntrusted(text string, maxBytes int, fs *Faults) *Node {
	return parse("", text, maxBytes, fs)
}

func parse(name, text string, maxBytes int, fs *Faults) *Node {
	text = lineBreaks.Replace(text)
	c := converter{fs, fs.File(name, text), map[string]*Node{}, maxBytes}
	if !c.checkText(text) || maxBytes > 0 && !c.checkRepeats() {
		return nil
	}
	root := c.tree(text)
	if root == nil {
		return nil
	}
	return c.node(root, "", Position{c.file, 1, 1})
}

// lineBreaks of any system are one character. The library would keep that of Windows in a
// text between quotes.
var lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// converter turns the library's tree of a file into nodes.
type converter struct {
	fs      *Faults
	file    *File
	anchors map[string]*Node
	// maxBytes limits what the aliases of an untrusted text expand to. It is 0 for other texts.
	maxBytes int
}

// checkText refuses what is no text at all.
func (c converter) checkText(text string) bool {
	at := Position{c.file, 1, 1}
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], "\uFFFD"):
			c.fs.Add(at, "", "invalid UTF-8; save the file as UTF-8")
			return false
		case r < ' ' && r != '\t' && r != '\n', r == 0x7f:
			c.fs.Add(at, "", "a control character (%#x) is not allowed", r)
			return false
		}
		at.Column++
		if r == '\n' {
			at = Position{c.file, at.Line + 1, 1}
		}
	}
	return true
}

// maxRepeats limits what the library's lexer takes quadratic time for.
const maxRepeats = 100

// checkRepeats refuses an untrusted text that would keep the lexer busy.
func (c converter) checkRepeats() bool {
	blank, angles := 0, strings.Repeat("<", maxRepeats+1)
	for i, line := range c.file.lines {
		blank++
		if strings.TrimSpace(line) != "" {
			blank = 0
		}
		var what string
		switch {
		case blank > maxRepeats:
			what = "blank lines in a row"
		case strings.Count(line, "\t") > maxRepeats:
			what = "tabs in a line"
		case strings.Contains(line, angles):
			what = "< characters in a row"
		default:
			continue
		}
		c.fs.Add(Position{c.file, i + 1, 1}, "", "YAML may have at most %d %s; remove some, or send JSON", maxRepeats, what)
		return false
	}
	return true
}

// tree returns the syntax tree of the text, or nil after a fault.
func (c converter) tree(text string) ast.Node {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case syntaxFault:
			c.syntaxError(p)
		default: // the library is given whatever somebody typed
			c.fs.Add(Position{c.file, 1, 1}, "", "invalid YAML: the parser failed")
		}
	}()
	// One call scans up to the end, or up to the first invalid token.
	var lexer scanner.Scanner
	var tokens token.Tokens
	lexer.Init(text)
	scanned, _ := lexer.Scan()
	tokens.Add(scanned...)
	if marker := secondDocument(tokens); marker != nil {
		c.fs.Add(c.place(marker), "", "found a second YAML document; remove the %s or move the rest to an included file", marker.Value)
		return nil
	}
	if c.misread(tokens) {
		return nil
	}
	if invalid := tokens.InvalidToken(); invalid != nil {
		c.syntaxError(libraryFault(invalid, invalid.Error))
		return nil
	}
	documents, err := parser.CreateGroupedTokens(slices.DeleteFunc(tokens, func(t *token.Token) bool { return t.Type == token.CommentType }))
	if e, ok := errors.AsType[yaml.Error](err); ok {
		c.syntaxError(libraryFault(e.GetToken(), e.GetMessage()))
		return nil
	}
	for _, document := range documents {
		// The library reports a directive, and a --- with nothing after it, as documents.
		if root := buildTree(document.Group.Tokens); root != nil {
			return root
		}
	}
	c.fs.Add(Position{c.file, 1, 1}, "", "the file is empty")
	return nil
}

func (c converter) place(t *token.Token) Position {
	if t == nil || t.Position == nil {
		return Position{c.file, 1, 1}
	}
	return Position{c.file, t.Position.Line, t.Position.Column}
}

// secondDocument returns the marker that separates two documents with content, or nil. It
// inspects tokens because the parser silently drops whatever follows an empty document.
func secondDocument(tokens token.Tokens) (marker *token.Token) {
	content, directiveLine, markers := false, 0, 0
	for _, t := range tokens {
		switch {
		case t.Type == token.DirectiveType:
			directiveLine = t.Position.Line
		case t.Type == token.CommentType, t.Position.Line == directiveLine:
		case t.Type == token.DocumentHeaderType, t.Type == token.DocumentEndType:
			markers++
			if markers > maxRepeats {
				return t
			}
			if content {
				marker = t
			}
		case marker != nil:
			return marker
		default:
			content = true
		}
	}
	return nil
}

func (c converter) node(n ast.Node, path string, key Position) *Node {
	out := &Node{Path: path, Key: key, At: key}
	if n == nil {
		return out
	}
	if t := n.GetToken(); t != nil && t.Type != token.ImplicitNullType {
		out.At = c.place(t)
	}
	switch v := n.(type) {
	case *ast.NullNode:
	case *ast.MappingNode:
		c.mapping(out, v.Values)
	case *ast.MappingValueNode:
		c.mapping(out, []*ast.MappingValueNode{v})
	case *ast.SequenceNode:
		c.list(out, v)
	case *ast.LiteralNode:
		out.Kind, out.Text, out.Quoted = Scalar, v.Value.Value, true
	case *ast.StringNode:
		out.Kind, out.Text = Scalar, v.Value
		out.Quoted = v.Token.Type == token.SingleQuoteType || v.Token.Type == token.DoubleQuoteType
	case *ast.AnchorNode:
		return c.anchor(v, path, key)
	case *ast.AliasNode:
		return c.alias(v, out)
	case *ast.TagNode:
		c.fs.Add(out.At, path, "YAML tags are not supported; quote a string that starts with !")
		return c.node(v.Value, path, key)
	case ast.ScalarNode: // numbers, booleans and the like
		out.Kind, out.Text = Scalar, n.GetToken().Value
	default:
		c.fs.Add(out.At, path, "unsupported YAML construct: %s", n.Type())
		out.Kind = Broken
	}
	return out
}

func (c converter) list(out *Node, v *ast.SequenceNode) {
	out.Kind = List
	for i, item := range v.Values {
		at := out.At
		if item != nil {
			at = c.place(item.GetToken())
		}
		out.Items = append(out.Items, c.node(item, itemPath(out.Path, i), at))
	}
}

func itemPath(list string, i int) string { return ShortPath(list + "[" + strconv.Itoa(i) + "]") }

func (c converter) mapping(out *Node, values []*ast.MappingValueNode) {
	out.Kind = Mapping
	if len(values) > 0 && values[0].Key != nil && out.At == c.place(values[0].GetToken()) && !values[0].IsFlowStyle {
		out.At = c.place(values[0].Key.GetToken())
	}
	seen := map[string]Position{}
	var merged []Entry
	for _, v := range values {
		name, at, ok := c.key(out.Path, v.Key)
		if !ok {
			continue
		}
		path := ShortPath(Join(out.Path, name))
		if first, twice := seen[name]; twice {
			c.fs.Add(at, path, "duplicate key, first defined at %s", first.From(at))
			continue
		}
		seen[name] = at
		if _, merge := v.Key.(*ast.MergeKeyNode); merge {
			merged = c.mergedEntries(v, out.Path)
			continue
		}
		out.Entries = append(out.Entries, Entry{name, c.node(v.Value, path, at)})
	}
	for _, e := range merged {
		if _, overridden := seen[e.Name]; !overridden {
			seen[e.Name] = e.Value.Key
			out.Entries = append(out.Entries, e)
		}
	}
}

// key is the text of a key as it was written: the library would turn 0123
// into 83.
func (c converter) key(parent string, key ast.MapKeyNode) (string, Position, bool) {
	t := key.GetToken()
	at := c.place(t)
	switch v := key.(type) {
	case *ast.StringNode:
		return v.Value, at, true
	case *ast.AnchorNode, *ast.AliasNode, *ast.TagNode, *ast.MappingKeyNode:
		c.fs.Add(at, parent, "a key must be a plain string")
	default:
		if t.Type != token.ImplicitNullType {
			return t.Value, at, true
		}
		c.fs.Add(at, parent, "a key is missing before the colon")
	}
	return "", at, false
}
