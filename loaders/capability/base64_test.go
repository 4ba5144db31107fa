package capability

import (
	"encoding/base64"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

func wrapBase64(text string, width int, lineBreak string) (wrapped string) {
	for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString([]byte(text))), width) {
		wrapped += string(line) + lineBreak
	}
	return wrapped
}

func maskEncoded(secret string, from io.Reader) *maskedBody {
	return &maskedBody{own: &forwardedHeaders{forms: encodedForms(secret)}, resp: new(http.Response), from: from}
}

func TestSecretIsFoundInBase64WithLineBreaks(t *testing.T) {
	widths := map[string]int{"\n": 64, "\r\n": 76, `\n`: 60, "%0D%0A": 76, "&#13;\n": 76}
	widths["\n"+strings.Repeat(" ", maxLineBreak-1)] = minWrappedLine
	for _, key := range []string{"s3cret", apiKey, strings.Repeat("0123456789", 12) + "x"} {
		for lineBreak, width := range widths {
			for before := 150; before < 150+width*3/4; before++ {
				text := wrapBase64(strings.Repeat(".", before)+key+strings.Repeat(".", 200), width, lineBreak)
				if !newSecret(key).occursIn([]byte(text)) {
					t.Fatalf("%s was not found in %s", key, text)
				}
				// Each character that depends only on the key must be masked, however the body arrives.
				positionOf := func(index int) int { return index + index/width*len(lineBreak) }
				start, end := positionOf((before*4+2)/3), positionOf((before+len(key))*4/3-1)+1
				for _, from := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
					got, err := io.ReadAll(maskEncoded(key, from))
					if err != nil || strings.Trim(string(got[start:end]), "*") != "" || got[0] == '*' || got[end+2*maxLineBreak] == '*' {
						t.Fatalf("%s after %d bytes: %s, %v", key, before, got, err)
					}
				}
			}
		}
	}
}

func TestOnlyUnfinishedBase64Waits(t *testing.T) {
	long := strings.Repeat("A", minWrappedLine)
	for arrived, want := range map[string]string{
		"data: " + long + "\n\n":     "data: " + long + "\n\n",
		"data: " + long + "\r\n\r\n": "data: " + long + "\r\n\r\n",
		`{"id":"` + long + "\"}\n":   `{"id":"` + long + "\"}\n",
		long[1:] + "\n":              long[1:] + "\n",
		long + "\nAAAA\n":            long + "\nAAAA\n",
		"a\n" + long + "\n":          "a\n",
	} {
		from := io.MultiReader(strings.NewReader(arrived), iotest.ErrReader(io.ErrUnexpectedEOF))
		if got, _ := io.ReadAll(maskEncoded(apiKey, from)); string(got) != want {
			t.Errorf("of %q, the client got %q", arrived, got)
		}
	}
}
