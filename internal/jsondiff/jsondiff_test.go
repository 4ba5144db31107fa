package jsondiff

import (
	"encoding/json"
	"reflect"
	"slices"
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
