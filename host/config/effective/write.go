package effective

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/internal/lazy"
)

// column is where the places stand, unless a value is longer.
const column = 48

// YAML is the configuration with each value's place in a comment.
func (v Value) YAML() string {
	var b strings.Builder
	for _, f := range v.Fields {
		f.write(&b, "")
	}
	return b.String()
}

func (v Value) write(b *strings.Builder, prefix string) {
	line := prefix + field.Quote(v.Name) + ":"
	indent := strings.Repeat(" ", len(prefix)) // without a record's dash
	if len(v.Fields) > 0 {
		b.WriteString(line + "\n")
		for _, f := range v.Fields {
			if v.is.Shape == field.Records {
				f.writeRecord(b, indent+"  ")
			} else {
				f.write(b, indent+"  ")
			}
		}
		return
	}
	text, block := v.scalar()
	fmt.Fprintf(b, "%-*s # %s\n", column, line+" "+text, v.From)
	for _, line := range block {
		if line != "" {
			line = indent + "  " + line
		}
		b.WriteString(line + "\n")
	}
}

// writeRecord writes a mapping as a list item.
func (v Value) writeRecord(b *strings.Builder, indent string) {
	dash := "- "
	for _, f := range v.Fields {
		f.write(b, indent+dash)
		dash = "  "
	}
}

// lines is a text that can stand as it is, line by line.
var lines = lazy.Regexp(`^[^\s\p{C}][^\p{C}]*(\n([^\p{C}]|\t)*)*\S\n?$`)

// scalar is the value behind its key, and the lines below it.
func (v Value) scalar() (string, []string) {
	switch {
	case v.Items != nil:
		texts := make([]string, len(v.Items))
		for i, item := range v.Items {
			texts[i] = v.is.Write(item)
		}
		return "[" + strings.Join(texts, ", ") + "]", nil
	case v.Fields != nil:
		return "{}", nil
	case v.Text == secret:
		return secret, nil
	case v.is.Kind.Name == field.Script.Name && strings.Contains(v.Text, "\n") && lines().MatchString(v.Text):
		text, whole := strings.CutSuffix(v.Text, "\n")
		if whole {
			return "|", strings.Split(text, "\n")
		}
		return "|-", strings.Split(text, "\n")
	}
	return v.is.Write(v.Text), nil
}

// MarshalJSON writes the fields in their order, and every value as text.
func (v Value) MarshalJSON() ([]byte, error) {
	if v.Items != nil {
		return json.Marshal(v.Items)
	}
	if v.is.Shape == field.Records {
		return json.Marshal(v.Fields)
	}
	if v.Fields == nil {
		return json.Marshal(v.Text)
	}
	var b bytes.Buffer
	b.WriteByte('{')
	for i, f := range v.Fields {
		if i > 0 {
			b.WriteByte(',')
		}
		name, err := json.Marshal(f.Name)
		if err != nil {
			return nil, err
		}
		value, err := json.Marshal(f)
		if err != nil {
			return nil, err
		}
		b.Write(name)
		b.WriteByte(':')
		b.Write(value)
	}
	b.WriteByte('}')
	return b.Bytes(), nil
}

// Places are where the values came from, by their paths.
func (v Value) Places() map[string]string {
	places := map[string]string{}
	v.place("", places)
	return places
}

func (v Value) place(path string, places map[string]string) {
	if v.From != "" {
		places[path] = v.From
	}
	for _, f := range v.Fields {
		f.place(strings.TrimPrefix(path+"."+f.Name, "."), places)
	}
}
