package jsonform

import (
	"encoding/base64"
	"encoding/json"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
	"unsafe"

	"github.com/cocache/cocache/runtime/policy"
)

// Item is one key's part of a batch's answer, but for its value. Items.Write must write what
// encoding/json would.
type Item struct {
	Key            Name   `json:"key"`
	Status         int    `json:"status"`
	Code           string `json:"code,omitempty"`
	Detail         string `json:"detail,omitempty"`
	LoaderCode     string `json:"loaderCode,omitempty"`
	OutcomeUnknown *bool  `json:"outcomeUnknown,omitempty"`
	Source         string `json:"source,omitempty"`
	TTL            TTL    `json:"ttl,omitzero"`
	CacheStatus    string `json:"cacheStatus,omitempty"`
	Version        string `json:"version,omitempty"`
	ETag           string `json:"etag,omitempty"`
	ContentType    string `json:"contentType,omitempty"`
}

// TTL is a remaining life. JSON has it in whole seconds, or as "forever". The zero TTL is left out.
type TTL struct {
	Left  time.Duration
	IsSet bool
}

const forever = `"forever"`

func (t TTL) appendTo(out []byte) []byte {
	if t.Left == policy.Forever {
		return append(out, forever...)
	}
	return strconv.AppendInt(out, int64(t.Left/time.Second), 10)
}

// MarshalJSON implements json.Marshaler.
func (t TTL) MarshalJSON() ([]byte, error) { return t.appendTo(nil), nil }

// UnmarshalJSON implements json.Unmarshaler.
func (t *TTL) UnmarshalJSON(text []byte) error {
	*t = TTL{Left: policy.Forever, IsSet: true}
	if string(text) == forever {
		return nil
	}
	var seconds int64
	err := json.Unmarshal(text, &seconds)
	t.Left = time.Duration(seconds) * time.Second
	return err
}

// flushBytes is how much Items gathers before it writes. A value is encoded in parts of that size.
const flushBytes = 3 * 8 << 10 // base64 needs a multiple of 3

// Items writes {"items": […]} as it goes: the values of a batch are not copied together
// first. A client that does not take the answer has its own troubles.
type Items struct {
	w     io.Writer
	buf   []byte
	wrote bool
	err   error // of w, which then gets nothing more
}

var idleItems = sync.Pool{New: func() any { return new(Items) }}

// Start begins an answer.
func Start(w io.Writer) *Items {
	o := idleItems.Get().(*Items)
	o.w, o.buf = w, append(o.buf, `{"items":[`...)
	return o
}

// Write adds an item, and its value if it has one: v.Form is empty without.
func (o *Items) Write(it Item, v Value) {
	if o.wrote {
		o.buf = append(o.buf, ',')
	}
	o.wrote = true
	o.buf = it.Key.appendTo(append(o.buf, `{"key":`...))
	o.buf = strconv.AppendInt(append(o.buf, `,"status":`...), int64(it.Status), 10)
	o.member(`,"code":`, it.Code)
	o.member(`,"detail":`, it.Detail)
	o.member(`,"loaderCode":`, it.LoaderCode)
	if it.OutcomeUnknown != nil {
		o.buf = strconv.AppendBool(append(o.buf, `,"outcomeUnknown":`...), *it.OutcomeUnknown)
	}
	o.member(`,"source":`, it.Source)
	if it.TTL.IsSet {
		o.buf = it.TTL.appendTo(append(o.buf, `,"ttl":`...))
	}
	o.member(`,"cacheStatus":`, it.CacheStatus)
	o.member(`,"version":`, it.Version)
	o.member(`,"etag":`, it.ETag)
	o.member(`,"contentType":`, it.ContentType)
	if v.Form != "" {
		o.buf = append(append(append(o.buf, `,"value":{"`...), v.Form...), `":`...)
		o.value(v)
		o.buf = append(o.buf, '}')
	}
	o.buf = append(o.buf, '}')
	o.flushFrom(flushBytes)
}

// member leaves out an empty text.
func (o *Items) member(prefix, text string) {
	if text != "" {
		o.buf = appendString(append(o.buf, prefix...), text)
	}
}

func (o *Items) value(v Value) {
	quote, appendPart := `"`, appendB64
	switch v.Form {
	case JSON:
		quote, appendPart = "", appendRaw
	case Text:
		appendPart = appendEscaped
	default:
	}
	o.buf = append(o.buf, quote...)
	for rest := v.Bytes; rest != ""; {
		size := min(len(rest), flushBytes)
		for v.Form == Text && size < len(rest) && !utf8.RuneStart(rest[size]) {
			size++
		}
		o.buf, rest = appendPart(o.buf, rest[:size]), rest[size:]
		o.flushFrom(flushBytes)
	}
	o.buf = append(o.buf, quote...)
}

// flushFrom writes the buffer if it has that many bytes.
func (o *Items) flushFrom(bytes int) {
	if len(o.buf) < bytes {
		return
	}
	if o.err == nil {
		_, o.err = o.w.Write(o.buf)
	}
	o.buf = o.buf[:0]
}

// End finishes the answer. o must not be used afterwards.
func (o *Items) End() {
	o.buf = append(o.buf, `]}`...)
	o.flushFrom(0)
	*o = Items{buf: o.buf}
	idleItems.Put(o)
}

func appendRaw(out []byte, text string) []byte { return append(out, text...) }

func appendB64(out []byte, text string) []byte {
	return base64.RawURLEncoding.AppendEncode(out, unsafe.Slice(unsafe.StringData(text), len(text)))
}

func appendString(out []byte, text string) []byte {
	return append(appendEscaped(append(out, '"'), text), '"')
}

// isPlain is true for the ASCII characters that encoding/json does not escape.
var isPlain = func() (table [256]bool) {
	for b := ' '; b <= '~'; b++ {
		table[b] = !strings.ContainsRune(`"\<>&`, b)
	}
	return table
}()

// appendEscaped appends what encoding/json writes between the quotes of a string. It leaves the
// rest of a text to that package from the first unusual character on.
func appendEscaped(out []byte, text string) []byte {
	from := 0
	for i := range len(text) {
		switch b := text[i]; {
		case isPlain[b]:
		case b == '"': // as in every entity tag
			out, from = append(append(out, text[from:i]...), '\\'), i
		default:
			quoted, _ := json.Marshal(text[i:]) // a string cannot fail
			return append(append(out, text[from:i]...), quoted[1:len(quoted)-1]...)
		}
	}
	return append(out, text[from:]...)
}
