package jsonform

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/policy"
)

func marshal(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// wantMarshaled compares an answer with that of encoding/json. text goes into every string of the item.
func wantMarshaled(t *testing.T, text string) {
	t.Helper()
	full := Item{Key: Name{Bytes: text}, Status: 200, OutcomeUnknown: new(false), TTL: TTL{Left: time.Minute, IsSet: true}}
	for _, field := range reflect.ValueOf(&full).Elem().Fields() {
		if field.Kind() == reflect.String {
			field.SetString(text)
		}
	}
	b64, valid := base64.RawURLEncoding.EncodeToString([]byte(text)), strings.ToValidUTF8(text, "?")
	binary := Item{Key: Name{Bytes: text, Binary: true}}

	var got bytes.Buffer
	out := Start(&got)
	out.Write(full, Value{})
	out.Write(Item{Key: full.Key}, Value{Form: Text, Bytes: valid})
	out.Write(binary, Value{Form: B64, Bytes: text})
	out.Write(Item{}, Value{Form: JSON, Bytes: " " + marshal(t, text)})
	out.End()
	want := `{"items":[` + marshal(t, full) +
		`,{"key":` + marshal(t, text) + `,"status":0,"value":{"text":` + marshal(t, valid) + `}}` +
		`,{"key":{"b64":"` + b64 + `"},"status":0,"value":{"b64":"` + b64 + `"}}` +
		`,{"key":"","status":0,"value":{"json": ` + marshal(t, text) + `}}]}`
	if got.String() != want {
		t.Fatalf("for %.100q:\ngot  %.500s\nwant %.500s", text, got.String(), want)
	}
}

func TestItemsAgreeWithEncodingJSON(t *testing.T) {
	for b := range 256 {
		wantMarshaled(t, `a"`+string([]byte{byte(b)})+`"z`)
	}
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"a", "b c", `"`, `\`, "<", "\n", "\x00", "é", "\u2028", "😀", "\xff", "\xe2\x80"}
	for range 300 {
		var text strings.Builder
		for range random.IntN(8) {
			text.WriteString(pieces[random.IntN(len(pieces))])
		}
		wantMarshaled(t, text.String())
	}
	for shift := range 4 { // a character across the end of a part
		wantMarshaled(t, strings.Repeat("x", flushBytes-shift)+"😀\u2028"+strings.Repeat("é", flushBytes))
	}
}

func TestTTL(t *testing.T) {
	for want, ttl := range map[string]TTL{
		`{"key":"","status":0}`:                 {},
		`{"key":"","status":0,"ttl":0}`:         {IsSet: true},
		`{"key":"","status":0,"ttl":90}`:        {Left: 90 * time.Second, IsSet: true},
		`{"key":"","status":0,"ttl":"forever"}`: {Left: policy.Forever, IsSet: true},
	} {
		var got bytes.Buffer
		out := Start(&got)
		out.Write(Item{TTL: ttl}, Value{})
		out.End()
		var read Item
		if err := json.Unmarshal([]byte(want), &read); err != nil || read.TTL != ttl || got.String() != `{"items":[`+want+`]}` {
			t.Errorf("%s: wrote %s, read %v, %v", want, got.String(), read.TTL, err)
		}
	}
}

func TestItemsDoNotAllocate(t *testing.T) {
	out := Start(io.Discard)
	defer out.End()
	item := Item{Key: Name{Bytes: "user:7"}, Status: 200, Source: "l2", TTL: TTL{IsSet: true}, CacheStatus: "cocache-l2; hit", ETag: `"abc"`}
	for _, form := range []Form{JSON, Text, B64} {
		if n := testing.AllocsPerRun(1000, func() { out.Write(item, Value{Form: form, Bytes: `{"id":7}`}) }); n != 0 {
			t.Errorf("%s: %v allocations for each item", form, n)
		}
	}
}

func FuzzItems(f *testing.F) {
	f.Add("a\"<\xffé")
	f.Fuzz(wantMarshaled)
}
