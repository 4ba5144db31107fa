package jsondiff

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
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
	return len(d.text) - len(strings.TrimLeft(d.text[i:], " \t\r\n,:"))
}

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
	if length := strings.IndexAny(d.text[i:], " \t\r\n,]}"); length >= 0 {
		return i + length
	}
	return len(d.text)
}

// Open decodes the first level of a Text as encoding/json does with UseNumber. Its members or elements
// are Texts. Any other value is returned as it is.
func Open(value any) any {
	t, ok := value.(Text)
	if !ok {
		return value
	}
	switch raw := t.text[t.start:t.end(t.start)]; raw[0] {
	case '{':
		object := map[string]any{}
		for i := t.next(t.start + 1); t.text[i] != '}'; i = t.next(t.end(i)) {
			name := t.text[i:t.end(i)]
			i = t.next(i + len(name))
			object[unquote(name)] = Text{t.document, i}
		}
		return object
	case '[':
		var array []any
		for i := t.next(t.start + 1); t.text[i] != ']'; i = t.next(t.end(i)) {
			array = append(array, Text{t.document, i})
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
	sum := sha256.New()
	writeCanonical(sum, t)
	return [sha256.Size]byte(sum.Sum(nil))
}

// writeCanonical writes a form that no other value has. A hash never fails.
func writeCanonical(sum io.Writer, value any) {
	switch value := Open(value).(type) {
	case map[string]any:
		_, _ = fmt.Fprint(sum, "{", len(value), ":")
		for _, name := range slices.Sorted(maps.Keys(value)) {
			writeCanonical(sum, name)
			writeCanonical(sum, value[name])
		}
	case []any:
		_, _ = fmt.Fprint(sum, "[", len(value), ":")
		for _, element := range value {
			writeCanonical(sum, element)
		}
	case string:
		_, _ = fmt.Fprint(sum, `"`, len(value), ":", value)
	default:
		_, _ = fmt.Fprint(sum, value, ",")
	}
}
