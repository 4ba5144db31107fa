package web

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/dop251/goja"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"

	"github.com/cocache/cocache/loaders/js/internal/encode"
	"github.com/cocache/cocache/loaders/js/internal/multibyte"
)

const byteOrderMark = "\ufeff"

func bytesNatives(r *Realm) members {
	return members{
		"encode": func(c goja.FunctionCall) goja.Value { return r.vs.NewBytes([]byte(c.Argument(0).String())) },
		"decode": func(c goja.FunctionCall) goja.Value { return r.rt.ToValue(decodeUTF8(r.byteArgument(c, 0))) },
		"decodeWithBOM": func(c goja.FunctionCall) goja.Value {
			text, _, _ := decodeUTF8Chunk(r.byteArgument(c, 0), true)
			return r.rt.ToValue(text)
		},
		"wellFormed": func(c goja.FunctionCall) goja.Value { return r.rt.ToValue(c.Argument(0).String()) },
	}
}

// byteArgument returns the memory of a Uint8Array argument without copying it.
func (r *Realm) byteArgument(c goja.FunctionCall, i int) []byte {
	b, ok := encode.Bytes(c.Argument(i))
	if !ok {
		panic(r.rt.NewTypeError("expected a Uint8Array, got %s", encode.Describe(c.Argument(i))))
	}
	return b
}

// decodeUTF8 drops a byte order mark and replaces invalid sequences with U+FFFD.
func decodeUTF8(b []byte) string {
	text, _, _ := decodeUTF8Chunk(b, true)
	return strings.TrimPrefix(text, byteOrderMark)
}

// newTextEncoderClass has no brand checks, because scripts pass encode on without its receiver.
func newTextEncoderClass() *class {
	return &class{
		name:      "TextEncoder",
		construct: func(r *Realm, prototype *goja.Object, _ arguments) *goja.Object { return r.rt.CreateObject(prototype) },
		members: []member{
			constant("encoding", "utf-8"),
			static("encode", 0, func(r *Realm, args arguments) any { return r.vs.NewBytes([]byte(r.optionalText(args.at(0), ""))) }),
			static("encodeInto", 2, (*Realm).encodeInto),
			tagMember("TextEncoder"),
		},
	}
}

func (r *Realm) encodeInto(args arguments) any {
	source, destination := args.at(0), args.at(1)
	if !r.rt.InstanceOf(destination, r.builtin.Get("Uint8Array").ToObject(r.rt)) {
		panic(r.rt.NewTypeError("TextEncoder.encodeInto: the destination must be a Uint8Array"))
	}
	text, isString := source.(goja.String)
	if !isString {
		text = r.stringOf(r.rt.ToValue(r.text(source)))
	}
	target := r.byteArgument(goja.FunctionCall{Arguments: arguments{destination}}, 0)
	read, written := 0, 0
	// No more code units can fit than there are bytes, so a loop over a long text converts each only a few times.
	for _, char := range text.Substring(0, min(text.Length(), len(target))).String() {
		if written+utf8.RuneLen(char) > len(target) {
			break
		}
		written += utf8.EncodeRune(target[written:], char)
		read += utf16.RuneLen(char)
	}
	result := r.rt.NewObject()
	r.define(result, "read", read)
	r.define(result, "written", written)
	return result
}

// textDecoder is the state of a TextDecoder.
type textDecoder struct {
	encoding          string
	isFatal, keepsBOM bool
	decodeChunk       chunkDecoder
	pending           []byte // an incomplete character
	hasStarted        bool   // this stream has produced text
}

func newTextDecoderClass() *class {
	return &class{
		name: "TextDecoder",
		construct: func(r *Realm, prototype *goja.Object, args arguments) *goja.Object {
			return r.newInstance(prototype, r.newTextDecoder(args.at(0), args.at(1)))
		},
		members: []member{
			getter("encoding", func(_ *Realm, d *textDecoder) any { return d.encoding }),
			getter("fatal", func(_ *Realm, d *textDecoder) any { return d.isFatal }),
			getter("ignoreBOM", func(_ *Realm, d *textDecoder) any { return d.keepsBOM }),
			method("decode", 0, (*Realm).decodeText),
			tagMember("TextDecoder"),
		},
	}
}

func (r *Realm) newTextDecoder(labelValue, options goja.Value) *textDecoder {
	d := &textDecoder{isFatal: isSet(options, "fatal"), keepsBOM: isSet(options, "ignoreBOM")}
	label := r.optionalText(labelValue, "utf-8")
	enc, err := htmlindex.Get(label)
	// htmlindex also trims Unicode spaces, and folds the Kelvin sign to k.
	if err != nil || enc == encoding.Replacement || strings.ContainsFunc(strings.Trim(label, asciiWhitespace), isNotGraphicASCII) {
		panic(r.newError("RangeError", "TextDecoder: the encoding %.40q is not supported", label))
	}
	d.encoding, err = htmlindex.Name(enc)
	r.must(err)
	d.decodeChunk = newChunkDecoder(d.encoding, enc)
	return d
}

func (r *Realm) decodeText(d *textDecoder, args arguments) any {
	source := args.at(0)
	isLast := !isSet(args.at(1), "stream") // first, because a getter may detach the buffer
	input, isBytes := encode.Bytes(source)
	if !isBytes && !goja.IsUndefined(source) {
		input, _ = encode.Bytes(r.invoke(r.require("bytes"), "view", source, r.rt.ToValue("TextDecoder.decode")))
	}
	if len(d.pending) > 0 {
		input = append(d.pending, input...)
	}
	text, rest, isValid := d.decodeChunk(input, isLast)
	d.pending = bytes.Clone(rest)
	isFirst := !d.hasStarted
	d.hasStarted = !isLast && (d.hasStarted || text != "")
	if d.isFatal && !isValid {
		panic(r.rt.NewTypeError("TextDecoder: the data is not valid %s", d.encoding))
	}
	if isFirst && !d.keepsBOM && strings.HasPrefix(d.encoding, "utf-") {
		text = strings.TrimPrefix(text, byteOrderMark)
	}
	return text
}

// isSet reads a flag from options that may have any type.
func isSet(options goja.Value, name string) bool {
	o, ok := options.(*goja.Object)
	return ok && property(o, name).ToBoolean()
}

func isNotGraphicASCII(char rune) bool { return char <= ' ' || char > '~' }

// chunkDecoder decodes input. Unless it is the last chunk, an incomplete
// character at its end is returned as rest.
type chunkDecoder func(input []byte, last bool) (text string, rest []byte, valid bool)

// newChunkDecoder does not use x/text for UTF-8 and UTF-16, because it does not
// distinguish an encoded U+FFFD from an error.
func newChunkDecoder(name string, enc encoding.Encoding) chunkDecoder {
	switch name {
	case "utf-8":
		return decodeUTF8Chunk
	case "utf-16le":
		return utf16Decoder(binary.LittleEndian)
	case "utf-16be":
		return utf16Decoder(binary.BigEndian)
	case "iso-8859-8-i": // differs only in the direction of its text
		return singleByteDecoder(charmap.ISO8859_8)
	}
	if table, ok := enc.(*charmap.Charmap); ok {
		return singleByteDecoder(table)
	}
	return multibyte.NewDecoder(name).Decode
}

func decodeUTF8Chunk(input []byte, last bool) (text string, rest []byte, valid bool) {
	for i := max(0, len(input)-utf8.UTFMax+1); !last && i < len(input); i++ {
		if !utf8.FullRune(input[i:]) {
			input, rest = input[:i], input[i:]
		}
	}
	if utf8.Valid(input) {
		return string(input), rest, true
	}
	return replaceInvalid(input), rest, false
}

func utf16Decoder(order binary.ByteOrder) chunkDecoder {
	return func(input []byte, last bool) (string, []byte, bool) {
		var text strings.Builder
		valid := true
		for len(input) >= 2 {
			char, size := rune(order.Uint16(input)), 2
			if char&0xfc00 == 0xd800 { // a high surrogate
				if len(input) < 4 {
					break
				}
				if pair := utf16.DecodeRune(char, rune(order.Uint16(input[2:]))); pair != utf8.RuneError {
					char, size = pair, 4
				}
			}
			valid = valid && !utf16.IsSurrogate(char)
			text.WriteRune(char)
			input = input[size:]
		}
		if last && len(input) > 0 {
			return text.String() + string(utf8.RuneError), nil, false
		}
		return text.String(), input, valid
	}
}

func singleByteDecoder(table *charmap.Charmap) chunkDecoder {
	return func(input []byte, _ bool) (string, []byte, bool) {
		var text strings.Builder
		for _, b := range input {
			char := table.DecodeByte(b)
			if char == utf8.RuneError && b < 0xa0 { // the Encoding Standard maps these to C1 controls
				char = rune(b)
			}
			text.WriteRune(char)
		}
		return text.String(), nil, !strings.ContainsRune(text.String(), utf8.RuneError)
	}
}
