// Package jsonform parses JSON request bodies strictly, and has the forms in which JSON carries keys, members and
// values: text as a string, any bytes as {"b64": "…"}, and a value in the one member that its codec names.
//
// An answer repeats a key in the form in which it was asked. A JSON value passes through
// as it is: to encode it again would rewrite numbers, spaces and escapes.
package jsonform

import (
	"errors"
	"strconv"
	"unicode/utf8"

	"github.com/cocache/cocache/host/internal/api/target"
	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/policy"
)

// Name is a key or a member.
type Name struct {
	Bytes  string
	Binary bool // as {"b64": "…"}
}

// NameOf is a name in the simpler form that it can have.
func NameOf(bytes string) Name { return Name{bytes, !utf8.ValidString(bytes)} }

// MarshalJSON repeats the form.
func (n Name) MarshalJSON() ([]byte, error) { return n.appendTo(nil), nil }

func (n Name) appendTo(out []byte) []byte {
	if n.Binary {
		return append(appendB64(append(out, `{"b64":"`...), n.Bytes), `"}`...)
	}
	return appendString(out, n.Bytes)
}

// UnmarshalJSON accepts both forms.
func (n *Name) UnmarshalJSON(text []byte) error {
	d, err := ReadStrict(text)
	if err != nil {
		return err
	}
	return n.Read(d, "a name")
}

// Read reads a name; errors call it what.
func (n *Name) Read(d Document, what string) error {
	isText, err := d.TextOr(what, &n.Bytes, Members{
		"b64": func() error { return readB64(d, what+".b64", &n.Bytes) },
	}, "b64")
	n.Binary = !isText
	return err
}

// ReadElement reads a name that is an array's element. Errors call it array[index].
func (n *Name) ReadElement(d Document, array string, index int) error {
	if d.dec.PeekKind() == '"' { // which cannot fail, so it needs no description
		*n = Name{Bytes: d.token().String()}
		return nil
	}
	return n.Read(d, array+"["+strconv.Itoa(index)+"]")
}

// readB64 reads base64url as paths have it.
func readB64(d Document, what string, into *string) error {
	var text string
	if err := d.Text(what, &text); err != nil {
		return err
	}
	decoded, ok := target.DecodeB64(text)
	if !ok {
		return errors.New(what + " must be canonical base64url without padding")
	}
	*into = decoded
	return nil
}

// Form is the member that carries a value.
type Form string

const (
	JSON Form = "json"
	Text Form = "text"
	B64  Form = "b64"
)

// FormOf is that of a codec's values.
func FormOf(c policy.Codec) Form {
	switch c {
	case policy.JSON:
		return JSON
	case policy.String:
		return Text
	default:
		return B64
	}
}

// Value is one in its form.
type Value struct {
	Form  Form
	Bytes string
}

var errNotOne = errors.New("value must have exactly one of the fields json, text and b64")

// Read reads an object with exactly one member.
func (v *Value) Read(d Document) error {
	one := func(form Form, read func() error) func() error {
		return func() error {
			if v.Form != "" {
				return errNotOne
			}
			v.Form = form
			return read()
		}
	}
	err := d.Object("value", Members{
		"json": one(JSON, func() error { return d.Raw(&v.Bytes) }),
		"text": one(Text, func() error { return d.Text("value.text", &v.Bytes) }),
		"b64":  one(B64, func() error { return readB64(d, "value.b64", &v.Bytes) }),
	})
	if err == nil && v.Form == "" {
		return errNotOne
	}
	return err
}

// Fits reports whether the value would come out of an answer as it is. One that others
// wrote to Redis, or under another codec, would break the answers to other keys.
func (v Value) Fits() bool {
	switch v.Form {
	case JSON:
		return codec.ValidJSONString(v.Bytes)
	case Text:
		return utf8.ValidString(v.Bytes)
	default:
		return true
	}
}
