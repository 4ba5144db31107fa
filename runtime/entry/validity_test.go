package entry

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

var someWitnesses = []Witness{
	{Namespace: "deployed", Name: "k", ID: "id", Generation: 1 << 63},
	{Tag: true, Namespace: "users", Name: "org:7", ID: strings.Repeat("i", 24)},
	{Namespace: "pages", Name: "/a", ID: "id", IgnoresRenewals: true},
	{Namespace: "flags", Name: strings.Repeat("k", 300)},
}

func extended(t testing.TB, b Body) (Entry, string) {
	t.Helper()
	b.Validity = Validity{Tracked: true, Generation: 1 << 40, Witnesses: EncodeWitnesses(someWitnesses)}
	e := Entry{State: Value, Until: Never, Body: b}
	s, err := Encode(e)
	if err != nil {
		t.Fatal(err)
	}
	return e, s
}

func TestFormat3RoundTrip(t *testing.T) {
	for _, b := range []Body{{}, {Payload: "value", ContentType: "text/plain"}, {Compressed: "zstd"}} {
		want, s := extended(t, b)
		got, err := Decode(s)
		if err != nil || got != want || Format(s[formatAt]) != Extended || !slices.Equal(got.Validity.Witnesses.List(), someWitnesses) {
			t.Errorf("got %+v, %v\nwant %+v", got, err, want)
		}
	}
}

func TestFormat3Corruption(t *testing.T) {
	_, s := extended(t, Body{Payload: "value"})
	for name, at := range map[string]int{"flags": 0, "list length": 9, "kind": extensionHeader, "field length": extensionHeader + 1} {
		at += HeaderSize
		if _, err := Decode(s[:at] + "\xf4" + s[at+1:]); !errors.Is(err, ErrForeign) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzWitnesses(f *testing.F) {
	f.Add(string(EncodeWitnesses(someWitnesses)))
	f.Fuzz(func(t *testing.T, s string) {
		if list := Witnesses(s).List(); !slices.Equal(EncodeWitnesses(list).List(), list) {
			t.Errorf("%q does not survive encoding", s)
		}
	})
}
