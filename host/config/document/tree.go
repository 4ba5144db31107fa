package document

// This file builds a syntax tree from the library's tokens. The library's own parser takes
// quadratic time for long mappings, empty values and long keys. FuzzTree compares the two.

import (
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// maxDepth keeps the recursion far from the stack's end.
const maxDepth = 64

// syntaxFault ends the building of a tree, as the value of a panic.
type syntaxFault struct {
	at      *token.Token
	message string
}

func fail(at *parser.Token, message string) { panic(syntaxFault{at.RawToken(), message}) }

// treeBuilder consumes the tokens of one document. The methods of a nil token return zero values.
type treeBuilder struct {
	rest  []*parser.Token
	depth int
	flow  bool // inside { } or [ ]
}

// buildTree returns the tree of a document, or nil if it has no content.
func buildTree(tokens []*parser.Token) ast.Node {
	b := treeBuilder{rest: tokens}
	if last := len(tokens) - 1; last >= 0 && tokens[last].Type() == token.DocumentEndType {
		b.rest = tokens[:last]
	}
	b.skip(token.DocumentHeaderType)
	if len(b.rest) == 0 || b.peek(0).Type() == token.DirectiveType {
		return nil
	}
	root := b.value(nil)
	if len(b.rest) > 0 {
		fail(b.peek(0), "inconsistent indentation; align this line with its siblings")
	}
	return root
}

func (b *treeBuilder) peek(i int) *parser.Token {
	if i < len(b.rest) {
		return b.rest[i]
	}
	return nil
}

func (b *treeBuilder) take() *parser.Token {
	t := b.peek(0)
	b.rest = b.rest[min(1, len(b.rest)):]
	return t
}

func (b *treeBuilder) skip(kind token.Type) bool {
	found := b.peek(0).Type() == kind
	if found {
		b.take()
	}
	return found
}

func isKey(t *parser.Token) bool {
	return t.GroupType() == parser.TokenGroupMapKey || t.GroupType() == parser.TokenGroupMapKeyValue
}

// value reads the value that must follow the token before.
func (b *treeBuilder) value(before *parser.Token) ast.Node {
	t := b.peek(0)
	if t == nil {
		fail(before, "a value is missing")
	}
	b.depth++
	defer func() { b.depth-- }()
	if b.depth > maxDepth {
		fail(t, fmt.Sprintf("nested more than %d levels deep", maxDepth))
	}
	switch {
	case isKey(t):
		return b.blockMapping()
	case t.Type() == token.SequenceEntryType:
		return b.blockList()
	}
	b.take()
	switch {
	case t.GroupType() == parser.TokenGroupAnchorName:
		return anchored(t, b.value(t))
	case t.Group != nil:
		return scalar(t)
	case t.Type() == token.TagType:
		return tagged(t, b.blockValue(before))
	case t.Type() == token.MappingStartType:
		n := ast.Mapping(t.Token, true)
		b.flowItems(t, token.MappingEndType, "}", func() { n.Values = append(n.Values, b.flowEntry()) })
		return n
	case t.Type() == token.SequenceStartType:
		n := ast.Sequence(t.Token, true)
		b.flowItems(t, token.SequenceEndType, "]", func() { n.Values = append(n.Values, b.value(t)) })
		return n
	}
	return scalar(t)
}

// flowItems calls item for each element between the bracket open and its counterpart.
func (b *treeBuilder) flowItems(open *parser.Token, end token.Type, bracket string, item func()) {
	outer := b.flow
	b.flow = true
	unclosed := "sequence end token ']' not found"
	if end == token.MappingEndType {
		unclosed = "could not find flow mapping end token '}'"
		b.skip(token.CollectEntryType) // the library allows a comma before the first entry
	}
	for !b.skip(end) {
		if len(b.rest) == 0 {
			fail(open, invalidYAML+unclosed)
		}
		item()
		if next := b.peek(0); !b.skip(token.CollectEntryType) && next != nil && next.Type() != end {
			fail(next, invalidYAML+"',' or '"+bracket+"' must be specified")
		}
	}
	b.flow = outer
}

func (b *treeBuilder) flowEntry() *ast.MappingValueNode {
	t := b.take()
	last := b.peek(0).Type() == token.CollectEntryType || b.peek(0).Type() == token.MappingEndType
	switch {
	case t.GroupType() == parser.TokenGroupMapKeyValue:
		return b.entry(t.Group.First(), func() ast.Node { return scalar(t.Group.Last()) })
	case isKey(t) && last:
		return b.entry(t, func() ast.Node { return nil })
	case isKey(t):
		return b.entry(t, func() ast.Node { return b.value(t) })
	case !last:
		fail(t, invalidYAML+"could not find flow map content")
	}
	return ast.MappingValue(t.RawToken(), scalar(t), nil)
}

// entry checks a key with its colon, and then reads its value.
func (b *treeBuilder) entry(key *parser.Token, value func() ast.Node) *ast.MappingValueNode {
	name, colon := key.Group.First(), key.Group.Last()
	if name.Type() == token.MappingKeyType {
		return ast.MappingValue(colon.RawToken(), ast.MappingKey(name.RawToken()), value())
	}
	parsed := scalar(name)
	if spansLines(name.RawToken(), colon.RawToken(), b.flow) {
		fail(name, noField)
	}
	return ast.MappingValue(colon.RawToken(), parsed, value())
}

// spansLines reports whether a key continues on another line.
func spansLines(name, colon *token.Token, flow bool) bool {
	if flow {
		return name.Type == token.StringType && name.Position.Line+strings.Count(strings.Trim(name.Origin, " \n"), "\n") != colon.Position.Line
	}
	isString := name.Type == token.StringType || name.Indicator == token.QuotedScalarIndicator
	return isString && strings.Contains(strings.TrimLeft(name.Origin, " \n"), "\n")
}

func (b *treeBuilder) blockMapping() ast.Node {
	column := b.peek(0).Column()
	var entries []*ast.MappingValueNode
	for {
		entries = append(entries, b.blockEntry())
		switch next := b.peek(0); {
		case next == nil || next.Column() != column || b.flow && next.Type() == token.SequenceEndType || b.skip(token.MappingEndType):
			return ast.Mapping(entries[0].Start, false, entries...)
		case !isKey(next):
			fail(next, noField)
		}
	}
}

func (b *treeBuilder) blockEntry() *ast.MappingValueNode {
	key := b.take()
	next := b.peek(0)
	if key.GroupType() == parser.TokenGroupMapKeyValue {
		entry := b.entry(key.Group.First(), func() ast.Node { return scalar(key.Group.Last()) })
		if next.Column() > key.Column() && (!b.flow || next.Type() != token.CollectEntryType && next.Type() != token.SequenceEndType) {
			fail(next, "unexpected text after the end of a value")
		}
		return entry
	}
	return b.entry(key, func() ast.Node {
		switch {
		case next.Line() != key.Line():
		case next.Type() == token.SequenceEntryType:
			fail(next, invalidYAML+"block sequence entries are not allowed in this context")
		case isKey(next) && next.Column() != key.Column():
			fail(next, "unexpected key inside a value; check the indentation of the next line, or quote a string that contains a colon")
		}
		return b.blockValue(key)
	})
}

func (b *treeBuilder) blockList() ast.Node {
	first := b.peek(0)
	n := ast.Sequence(first.RawToken(), false)
	for b.peek(0).Type() == token.SequenceEntryType && b.peek(0).Column() == first.Column() {
		dash := b.take()
		item := b.blockValue(dash)
		if item == nil { // it has no key that could give it a position
			at := *dash.RawToken().Position
			at.Column++
			item = ast.Null(&token.Token{Type: token.ImplicitNullType, Position: &at})
		}
		n.Values = append(n.Values, item)
	}
	return n
}

// blockValue reads the value of a key or a dash, or returns nil if it is empty.
func (b *treeBuilder) blockValue(owner *parser.Token) ast.Node {
	next := b.peek(0)
	isAnchor := next.GroupType() == parser.TokenGroupAnchorName
	switch {
	case isAnchor && next.Line() == owner.Line() && ends(owner, b.peek(1)):
		return anchored(b.take(), nil)
	case isAnchor && next.Column() <= owner.Column():
		fail(next, invalidYAML+"anchor is not allowed in this context")
	case ends(owner, next):
		return nil
	}
	return b.value(owner)
}

// ends reports whether t is outside the value of a key or a dash.
func ends(owner, t *parser.Token) bool {
	switch {
	case t == nil || t.Column() != owner.Column():
		return t == nil || t.Column() < owner.Column()
	case isKey(owner):
		return isKey(t) || t.Type() == token.MappingStartType || t.Type() == token.MappingEndType
	}
	return t.Type() == token.SequenceEntryType
}

// scalar converts a token, or a group of tokens, that holds a single value.
func scalar(t *parser.Token) ast.MapKeyNode {
	switch t.GroupType() {
	case parser.TokenGroupAnchor:
		return anchored(t.Group.First(), scalar(t.Group.Last()))
	case parser.TokenGroupScalarTag:
		return tagged(t, scalar(t.Group.Last()))
	case parser.TokenGroupAlias:
		n := ast.Alias(t.RawToken())
		n.Value = scalar(t.Group.Last())
		return n
	case parser.TokenGroupLiteral, parser.TokenGroupFolded:
		n := ast.Literal(t.RawToken())
		n.Value = ast.String(&token.Token{})
		if text := t.Group.Last(); len(t.Group.Tokens) > 1 {
			if text.Type() != token.StringType && text.RawToken().Indicator != token.QuotedScalarIndicator {
				fail(text, invalidYAML+"expected the text of a block")
			}
			n.Value = ast.String(text.RawToken())
		}
		return n
	}
	switch raw := t.RawToken(); {
	case t.Group != nil:
	case raw.Type == token.NullType:
		return ast.Null(raw)
	case raw.Type == token.MergeKeyType:
		return ast.MergeKey(raw)
	case raw.Indicator == token.QuotedScalarIndicator, raw.Indicator == token.NotIndicator && raw.Type != token.DocumentHeaderType && raw.Type != token.DocumentEndType:
		return ast.String(raw) // also a number or a boolean, whose text is all that counts
	}
	fail(t, invalidYAML+"unexpected '"+t.RawToken().Value+"'")
	return nil
}

func anchored(name *parser.Token, value ast.Node) *ast.AnchorNode {
	if _, twice := value.(*ast.AnchorNode); twice {
		fail(name, invalidYAML+"a value has two anchors")
	}
	n := ast.Anchor(name.RawToken())
	n.Name, n.Value = scalar(name.Group.Last()), value
	return n
}

func tagged(tag *parser.Token, value ast.Node) *ast.TagNode {
	n := ast.Tag(tag.RawToken())
	n.Value = value
	return n
}
