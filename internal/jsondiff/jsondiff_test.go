package jsondiff

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func decode(t *testing.T, text string) (value any) {
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

func TestCompare(t *testing.T) {
	for _, c := range []struct {
		before, after string
		want          []Difference
	}{
		{`{"a":1,"b":[{}]}`, `{"b":[{}],"a":1}`, nil},
		{`1`, `"1"`, []Difference{{Path: "", Old: 1.0, New: "1"}}},
		{`{"a":{}}`, `{"a":[]}`, []Difference{{Path: "/a", Old: map[string]any{}, New: []any{}}}},
		{`{"b":null}`, `{"a":null}`, []Difference{{Path: "/a", Old: Missing{}, New: nil}, {Path: "/b", Old: nil, New: Missing{}}}},
		{`[[1],2]`, `[[3]]`, []Difference{{Path: "/0/0", Old: 1.0, New: 3.0}, {Path: "/1", Old: 2.0, New: Missing{}}}},
		{`{"a/b":{"m~n":true}}`, `{"a/b":{"m~n":false}}`, []Difference{{Path: "/a~1b/m~0n", Old: true, New: false}}}, // RFC 6901, section 5
	} {
		differences := Compare(decode(t, c.before), decode(t, c.after))
		if got := slices.Collect(differences); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s and %s: got %+v, want %+v", c.before, c.after, got, c.want)
		}
		for range differences {
			break // the runtime panics if the iterator continues
		}
	}
}

// FuzzText compares the differences and the digests of Texts with those of decoded values.
func FuzzText(f *testing.F) {
	f.Add(` {"b": [1, {"\u0061": "]\""}], "a": null, "a": true} `, `{"a":true,"b":[1,{"a":"]\""}]}`)
	f.Add(`[[], {}, "", 1.0, false]`, `[{}, [], 0, 1, "false", null]`)
	f.Add(`{"a/b": {"~": 1}}`, `{"a/b": {"~": 2, "c": []}}`)
	f.Add(`[1, 23]`, `[12, 3]`)
	f.Add("\"\xff\"", `"\ufffd"`)
	f.Add(`7`, ` 7`)
	f.Fuzz(func(t *testing.T, before, after string) {
		if !json.Valid([]byte(before)) || !json.Valid([]byte(after)) {
			return
		}
		withNumbers := func(text string) (value any) {
			d := json.NewDecoder(strings.NewReader(text))
			d.UseNumber()
			if err := d.Decode(&value); err != nil {
				t.Fatal(err)
			}
			return value
		}
		describe := func(before, after any) (lines []string) {
			for d := range Compare(before, after) {
				lines = append(lines, fmt.Sprintf("%s %T %T", d.Path, d.Old, d.New))
			}
			return lines
		}
		a, b := Index(before), Index(after)
		if got, want := describe(a, b), describe(withNumbers(before), withNumbers(after)); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		want := reflect.DeepEqual(withNumbers(before), withNumbers(after))
		if Equal(a, b) != want || (a.Digest() == b.Digest()) != want {
			t.Errorf("Equal is %v, and the digests are %x and %x, want equality %v", Equal(a, b), a.Digest(), b.Digest(), want)
		}
	})
}
