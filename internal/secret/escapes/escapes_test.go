package escapes

import (
	"bytes"
	"encoding/json"
	"html"
	"net/url"
	"strings"
	"testing"
)

func TestRemove(t *testing.T) {
	for text, want := range map[string]string{
		"a%2Fb%2fc":                          "a/b/c",
		`\/\u002B\x3d\"\n\u00e9`:             "/+=\"\né",
		"&amp;&#43;&#x2B;&#43x&sol;&eacute;": "&+++x/é",
		`\u0026#37;2F %25252F %2525252F`:     "/ / %2F",
		`100% %zz %2 \q \u12 & &x; &#; a&b`:  `100% %zz %2 \q \u12 & &x; &#; a&b`,
	} {
		if got := Remove([]byte(text)); string(got) != want {
			t.Errorf("%s became %s, want %s", text, got, want)
		}
	}
}

// FuzzLayer compares a layer with the standard library's encoders, and a stream's pieces with the whole.
func FuzzLayer(f *testing.F) {
	f.Add(`a%2F\u00e9&#43;&amp\\ &#4`, uint8(1))
	f.Add("é/\"<&%>", uint8(3))
	f.Fuzz(func(t *testing.T, text string, step uint8) {
		text = strings.ToValidUTF8(text, "")
		quoted, _ := json.Marshal(text)
		for unless, encoded := range map[string]string{"&\\": url.PathEscape(text), "%\\": html.EscapeString(text), "%": string(quoted[1 : len(quoted)-1])} {
			if got := new(Layer).Decode([]byte(encoded), true, 0); !strings.ContainsAny(text, unless) && string(got) != text {
				t.Fatalf("%q became %q, want %q", encoded, got, text)
			}
		}
		var whole, pieces Layer
		want := whole.Decode([]byte(text), true, 0)
		var got []byte
		for rest := []byte(text); len(rest) > 0; {
			n := min(int(step)+1, len(rest))
			got = append(got, pieces.Decode(rest[:n], n == len(rest), 0)...)
			rest = rest[n:]
			if at := int64(len(got)); pieces.Source(at) != whole.Source(at) {
				t.Fatalf("offset %d comes from %d, and in pieces from %d", at, whole.Source(at), pieces.Source(at))
			}
		}
		if !bytes.Equal(got, want) || whole.Source(int64(len(want))) != int64(len(text)) {
			t.Fatalf("in pieces %q, at once %q", got, want)
		}
	})
}
