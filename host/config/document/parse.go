package document

import (
	"errors"
	"io"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/loaderlimits"
)

// maxDepth limits the nesting of a text.
const maxDepth = 64

// Parse reads one YAML document; nil after a fault that leaves nothing to go
// on with. The name is for faults.
func Parse(name, text string, fs *Faults) *Node { return parse(name, text, 0, fs) }

// ParseUntrusted is Parse for a tenant's text, whose aliases may expand to maxBytes, measured as JSON.
// Faults have no file name and no excerpt.
func ParseUntrusted(text string, maxBytes int, fs *Faults) *Node {
	return parse("", text, maxBytes, fs)
}

func parse(name, text string, maxBytes int, fs *Faults) *Node {
	text = lineBreaks.Replace(text)
	c := converter{fs: fs, file: fs.File(name, text), anchors: map[string]*Node{}, maxBytes: maxBytes}
	if !c.checkText(text) {
		return nil
	}
	root := c.load(libraryText(text))
	if root == nil {
		return nil
	}
	return c.node(root, "", Position{c.file, 1, 1})
}

// lineBreaks makes a File count lines as the library does.
var lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// converter turns the library's tree of a file into nodes.
type converter struct {
	fs      *Faults
	file    *File
	anchors map[string]*Node
	// maxBytes limits what the aliases of an untrusted text expand to. It is 0 for other texts.
	maxBytes int
	depth    int // of the node that is being converted
}

// load returns the root of the only document that has content, or nil after a fault.
// The library does not expand aliases when it loads into a yaml.Node.
func (c converter) load(text string) (root *yaml.Node) {
	loader, err := yaml.NewLoader(strings.NewReader(text), yaml.WithPlugin(loaderlimits.New(loaderlimits.DepthValue(maxDepth))))
	for err == nil {
		var document yaml.Node
		if err = loader.Load(&document); err != nil || isEmpty(document.Content[0]) {
			continue
		}
		if root != nil {
			c.fs.Add(c.place(&document), "", secondDocument)
			return nil
		}
		root = document.Content[0]
	}
	if !errors.Is(err, io.EOF) {
		c.syntaxError(err)
		return nil
	}
	if root == nil {
		c.fs.Add(Position{c.file, 1, 1}, "", "the file is empty")
	}
	return root
}

func (c converter) place(n *yaml.Node) Position { return Position{c.file, n.Line, n.Column} }

// isEmpty reports whether nothing is written for n, not even null.
func isEmpty(n *yaml.Node) bool { return n.Tag == "!!null" && n.Value == "" && !isTagged(n) }

func isTagged(n *yaml.Node) bool { return n.Style&yaml.TaggedStyle != 0 || n.Tag == "!" }

func (c converter) node(n *yaml.Node, path string, key Position) *Node {
	out := &Node{Path: path, Key: key, At: key}
	if !isEmpty(n) {
		out.At = c.place(n)
	}
	if isTagged(n) {
		c.fs.Add(out.At, path, noTags)
	}
	if n.Anchor != "" {
		c.anchors[n.Anchor] = nil // an alias inside the value would be a cycle
	}
	c.depth++
	switch {
	case c.depth > maxDepth && !isEmpty(n): // the library counts block and flow levels separately
		c.fs.Add(out.At, "", "%s", tooDeep)
		out.Kind = Broken
	case n.Kind == yaml.AliasNode:
		return c.alias(n.Value, out)
	case n.Kind == yaml.MappingNode:
		c.mapping(out, n)
	case n.Kind == yaml.SequenceNode:
		out.Kind = List
		for i, item := range n.Content {
			out.Items = append(out.Items, c.node(item, itemPath(path, i), c.place(item)))
		}
	case n.Tag != "!!null":
		out.Kind, out.Text, out.Quoted = Scalar, scalarText(n), n.Style&^yaml.TaggedStyle != 0
	}
	if n.Anchor != "" {
		c.anchors[n.Anchor] = out
	}
	return out
}

func itemPath(list string, i int) string { return ShortPath(list + "[" + strconv.Itoa(i) + "]") }

func (c converter) mapping(out *Node, n *yaml.Node) {
	out.Kind = Mapping
	seen := map[string]Position{}
	var merged []Entry
	for i := 0; i < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		name, at := scalarText(key), c.place(key)
		if message := keyFault(n, key, value); message != "" {
			c.fs.Add(at, out.Path, "%s", message)
			if len(n.Content) == 2 {
				out.Kind = Broken // and not empty
			}
			continue
		}
		path := ShortPath(Join(out.Path, name))
		if first, twice := seen[name]; twice {
			c.fs.Add(at, path, "duplicate key, first defined at %s", first.From(at))
			continue
		}
		seen[name] = at
		if key.Tag == "!!merge" {
			merged = c.mergedEntries(value, out.Path, at)
			continue
		}
		out.Entries = append(out.Entries, Entry{name, c.node(value, path, at)})
	}
	for _, e := range merged {
		if _, overridden := seen[e.Name]; !overridden {
			seen[e.Name] = e.Value.Key
			out.Entries = append(out.Entries, e)
		}
	}
}

// keyFault returns why a key of a mapping is not allowed, or "".
func keyFault(mapping, key, value *yaml.Node) string {
	switch {
	case key.Kind != yaml.ScalarNode || key.Anchor != "" || isTagged(key):
		return "a key must be a plain string"
	case isEmpty(key):
		return "a key is missing before the colon"
	case mapping.Style&yaml.FlowStyle == 0 || key.Style != 0:
	case strings.Contains(key.Value, "://") && !isEmpty(value):
	case strings.Contains(key.Value, ":"): // YAML reads {password:hunter2} as one key, which a path would show
		return noSpace
	case isEmpty(value) && key.Line == mapping.Line && key.Column == mapping.Column: // and [user:] as [{user: null}]
		return finalColon
	}
	return ""
}
