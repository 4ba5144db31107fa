package jsondiff

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"
)

// Text is a JSON value that is decoded one level at a time, while it is compared. A whole decoded value can
// take a hundred times the memory of its text.
type Text struct {
	*document
	start int
}

type document struct {
	text string
	ends []int32 // at the position where an array or an object starts, the one after its end
}

// Index prepares a text, which must be valid JSON of less than 2 GiB.
func Index(text string) Text {
	d := &document{text, make([]int32, len(text))}
	var starts []int
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i = d.end(i) - 1
		case '[', '{':
			starts = append(starts, i)
		case ']', '}':
			d.ends[starts[len(starts)-1]] = int32(i + 1)
			starts = starts[:len(starts)-1]
		}
	}
	return Text{d, d.next(0)}
}

// next returns the position of the first value, name or closing bracket from i on.
func (d *document) next(i int) int {
	for isSeparator(d.text[i]) {
		i++
	}
	return i
}

// isSeparator reports whether a byte outside of a string is white space, a comma or a colon.
func isSeparator(c byte) bool { return c <= ' ' || c == ',' || c == ':' }

// end returns the position after the value that starts at i.
func (d *document) end(i int) int {
	switch d.text[i] {
	case '[', '{':
		return int(d.ends[i])
	case '"':
		for i++; d.text[i] != '"'; i++ {
			if d.text[i] == '\\' {
				i++
			}
		}
		return i + 1
	}
	for i < len(d.text) && !isSeparator(d.text[i]) && d.text[i] != ']' && d.text[i] != '}' {
		i++
	}
	return i
}

func (t Text) raw() string { return t.text[t.start:t.end(t.start)] }

// elements yields those of an array.
func (t Text) elements(yield func(Text) bool) {
	i := t.next(t.start + 1)
	for t.text[i] != ']' && yield(Text{t.document, i}) {
		i = t.next(t.end(i))
	}
}

type textMember struct {
	name  string
	value Text
}

// appendMembers appends those of an object in their order, which may repeat a name.
func (t Text) appendMembers(members []textMember) []textMember {
	for i := t.next(t.start + 1); t.text[i] != '}'; i = t.next(t.end(i)) {
		name := t.text[i:t.end(i)]
		i = t.next(i + len(name))
		members = append(members, textMember{unquote(name), Text{t.document, i}})
	}
	return members
}

// Open decodes the first level of a Text as encoding/json does with UseNumber. Its members or elements
// are Texts. Any other value is returned as it is.
func Open(value any) any {
	t, ok := value.(Text)
	if !ok {
		return value
	}
	switch raw := t.raw(); raw[0] {
	case '{':
		object := map[string]any{}
		for _, member := range t.appendMembers(nil) {
			object[member.name] = member.value
		}
		return object
	case '[':
		var array []any
		for element := range t.elements {
			array = append(array, element)
		}
		return array
	case '"':
		return unquote(raw)
	case 't', 'f':
		return raw == "true"
	case 'n':
		return nil
	default:
		return json.Number(raw)
	}
}

// isSameText reports whether two values are Texts with the same bytes, of at most that length.
func isSameText(before, after any, maxLength int) bool {
	a, isText := before.(Text)
	b, isAlsoText := after.(Text)
	return isText && isAlsoText && len(a.raw()) <= maxLength && a.raw() == b.raw()
}

func unquote(quoted string) string {
	if !strings.Contains(quoted, `\`) && utf8.ValidString(quoted) {
		return quoted[1 : len(quoted)-1]
	}
	var text string
	_ = json.Unmarshal([]byte(quoted), &text) // it is valid
	return text
}

// Digest is the same for two Texts if Compare finds no difference between them.
func (t Text) Digest() [sha256.Size]byte {
	return sha256.Sum256(t.appendCanonical(make([]byte, 0, len(t.raw()))))
}

// appendCanonical appends a form that no other value has.
func (t Text) appendCanonical(out []byte) []byte {
	switch raw := t.raw(); raw[0] {
	case '{':
		members := t.appendMembers(make([]textMember, 0, 4)) // on the stack
		slices.SortStableFunc(members, func(a, b textMember) int { return strings.Compare(a.name, b.name) })
		out = append(out, '{')
		for i, member := range members {
			if isLastOfItsName := i+1 == len(members) || members[i+1].name != member.name; isLastOfItsName {
				out = member.value.appendCanonical(appendString(out, member.name))
			}
		}
		return append(out, '}')
	case '[':
		out = append(out, '[')
		for element := range t.elements {
			out = element.appendCanonical(out)
		}
		return append(out, ']')
	case '"':
		return appendString(out, unquote(raw))
	default:
		return append(append(out, raw...), ',')
	}
}

func appendString(out []byte, text string) []byte {
	return append(binary.AppendUvarint(append(out, '"'), uint64(len(text))), text...)
}
