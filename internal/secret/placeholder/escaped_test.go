package placeholder

import (
	"encoding/base64"
	"encoding/json"
	"html"
	"net/url"
	"strings"
	"testing"
)

func TestOccursEscaped(t *testing.T) {
	for text, want := range map[string]bool{
		"{{secret:k}}": true, "{{{secret:": true, "%7b%7Bsecret%3Ak": true, "%257B{%73ecret:": true,
		`\u007b{\u0073ecret:`: true, `\u00257B{secret:`: true, `\\u007b{secret:`: true, `{\n{sec` + "\tret:": true,
		"&#123;&lbrace;secret&#x3a;": true, `\u0026#123;{secret:`: true,
		"{{SECRET:K}}": true, "{{ Secret : k }}": true, "{{sec\u200bret:": true,
		base64.StdEncoding.EncodeToString([]byte("a:{{secret:k}}")): true,

		"": false, "${{ secrets.TOKEN }}": false, `{"a":{"secret":1}}`: false, "{{secret}}": false,
		`\u017b{secret:`: false, "%": false, `\u00`: false, "&#": false,
	} {
		if got := OccursEscaped([]byte(text)); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

// FuzzOccursEscaped compares the search with the decoders of the standard library.
func FuzzOccursEscaped(f *testing.F) {
	for _, seed := range []string{"%7B%7Bsecret%3A", `\u007b{secret:`, "&#123;&#x7B;secret&colon;", "&#123&#000000000000123secret:"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var fromJSON string
		_ = json.Unmarshal([]byte(`"`+text+`"`), &fromJSON)
		fromURL, _ := url.QueryUnescape(text)
		found := OccursEscaped([]byte(text))
		for _, decoded := range []string{text, fromJSON, fromURL, html.UnescapeString(text)} {
			if strings.Contains(decoded, start) && !found {
				t.Errorf("%q decodes to %q", text, decoded)
			}
		}
	})
}

func BenchmarkOccursEscaped(b *testing.B) {
	text := []byte(strings.Repeat(`{"id":1234,"name":"Caf\u00e9 \"Rose\"","url":"https://shop.test/a%20b?x=1&y=2","tags":["a","b"]},`, 1000))
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		OccursEscaped(text)
	}
}
