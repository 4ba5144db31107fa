package capability

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/cocache/cocache/runtime/loader"
)

// escaping returns an encoder that writes each character in the format, except letters, digits and those to keep.
func escaping(format, keep string) func(string) string {
	return func(text string) string {
		var out strings.Builder
		for _, c := range text {
			switch {
			case strings.ContainsRune(keep, c) || strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789", c|0x20) && c >= '0':
				out.WriteRune(c)
			case strings.HasPrefix(format, "%%"):
				for _, b := range []byte(string(c)) {
					fmt.Fprintf(&out, format, b)
				}
			default:
				fmt.Fprintf(&out, format, c)
			}
		}
		return out.String()
	}
}

func inJSON(text string) string {
	quoted, _ := json.Marshal(text)
	return string(quoted[1 : len(quoted)-1])
}

var encoders = map[string]func(string) string{
	"nothing":            func(text string) string { return text },
	"Go's query":         url.QueryEscape,
	"encodeURIComponent": escaping("%%%02X", "-_.!~*'()"),
	"URLSearchParams":    func(text string) string { return strings.ReplaceAll(escaping("%%%02X", "-_.* ")(text), " ", "+") },
	"Python's quote":     escaping("%%%02X", "-_.~/"),
	"lowercase percent":  escaping("%%%02x", "-_."),
	"Go's JSON":          inJSON,
	"PHP's JSON":         func(text string) string { return strings.ReplaceAll(inJSON(text), "/", `\/`) },
	"strict JSON":        escaping(`\u%04X`, "-_. "),
	"HTML":               html.EscapeString,
	"HTML attribute":     escaping("&#x%x;", "-_.,"),
}

func TestSecretIsMaskedBelowAnyTwoEncoders(t *testing.T) {
	for _, value := range []string{"abc8Q~Xy7.kLm-N0p", "Zk9+aB3/xQ7~mN2pL5w==", "p@ss!W0rd(9)*x7Qz", `pä ss&"w0rd"<\z`, "sig%2Bab%3D"} {
		s := newSecret(value)
		f := &Fetcher{secrets: map[string]secret{"s": s}}
		f.watched.add(s)
		for innerName, inner := range encoders {
			for outerName, outer := range encoders {
				echo := outer(inner(value))
				before := strings.Repeat(".", searchChunk-5) + `"/next?key=`
				body, want := before+echo+`"`, before+strings.Repeat("*", len(echo))+`"`

				load, resp := f.Begin(), FetchResponse{Body: []byte(body)}
				_ = load.echoes.note(secretMask{s})
				err := load.hideSecrets(t.Context(), &resp, origin{})
				streamed, _ := maskBody(value, iotest.OneByteReader(strings.NewReader(body[searchChunk-5:])))
				isRefused := f.CheckOutcome("", loader.Result{Value: []byte(body)}, nil) != nil
				if err != nil || string(resp.Body) != want || streamed != want[searchChunk-5:] || !isRefused {
					t.Errorf("%s in %s: %s became %s, in a stream %s; refused: %v", innerName, outerName, echo,
						resp.Body[len(before):], streamed, isRefused)
				}
			}
		}
	}
}

func TestSecretIsFoundInBase64BetweenAnyTwoEncoders(t *testing.T) {
	for _, value := range []string{"abc8Q~Xy7.kLm-N0p", "Zk9+aB3/xQ7~mN2pL5w==", `pä ss&"w0rd"<\z`} {
		s := newSecret(value)
		for innerName, inner := range encoders {
			for outerName, outer := range encoders {
				alphabet := []*base64.Encoding{base64.StdEncoding, base64.RawURLEncoding}[len(outerName)%2]
				before := strings.Repeat("?", 300+len(innerName))
				body := "/cursor/" + outerName + outer(alphabet.EncodeToString([]byte(before+inner(value)+before)))
				var results []string
				for _, from := range []io.Reader{strings.NewReader(body), iotest.OneByteReader(strings.NewReader(body))} {
					got, _ := io.ReadAll(&maskedBody{own: &forwardedHeaders{forms: s.encodings()}, resp: new(http.Response), from: from})
					results = append(results, string(got))
				}
				masked := strings.Count(results[0], "*")
				if !s.occursIn([]byte(body)) || results[0] != results[1] || masked < len(inner(value))*4/3 || masked > len(body)/2 {
					t.Errorf("%s in %s: %s became %q", innerName, outerName, body, results)
				}
			}
		}
	}
}

func TestSecretIsMaskedAsOriginsMisreadIt(t *testing.T) {
	for value, echo := range map[string]string{"Zk9+aB3/xQ7": "Zk9 aB3/xQ7", "Paßwort-2027": "PaÃ\u009fwort-2027"} {
		if got, err := maskBody(value, strings.NewReader(echo)); err != nil || got != strings.Repeat("*", len(echo)) {
			t.Errorf("%s became %s, %v", echo, got, err)
		}
	}
}

func TestSecretIsMaskedInAHeaderWithJSON(t *testing.T) {
	s := newSecret("Zk9+aB3/xQ7")
	load := (&Fetcher{secrets: map[string]secret{"s": s}}).Begin()
	_ = load.echoes.note(secretMask{s})
	resp := FetchResponse{Header: http.Header{"X-Next": {`{"key":"Zk9\u002BaB3/xQ7"}`}}}
	if err := load.hideSecrets(t.Context(), &resp, origin{}); err != nil || resp.Header.Get("X-Next") != `{"key":"****************"}` {
		t.Errorf("got %v, %v", resp.Header, err)
	}
}

func FuzzBase64Search(f *testing.F) {
	f.Add("s3/cret+x", "{", "}", "cursor-", uint8(1))
	f.Fuzz(func(t *testing.T, value, before, after, prefix string, piece uint8) {
		if len(value) < minMaskLength || strings.ContainsAny(prefix, `%&\`) {
			return
		}
		text, found := []byte(prefix+base64.URLEncoding.EncodeToString([]byte(before+value+after))), false
		s := search{forms: encodedForms(value)}
		report := func(start, end int64) { found = found || end > start && end <= int64(len(text)) }
		for part := range slices.Chunk(text, int(piece)+1) {
			s.write(part, false, report)
		}
		if s.write(nil, true, report); !found {
			t.Fatalf("%q is not found in %s", value, text)
		}
	})
}

func TestSecretWithAFinalBackslashIsMaskedInAnAttribute(t *testing.T) {
	if got, err := maskBody(`a<secret\`, strings.NewReader(`href="?k=a&lt;secret\"`)); err != nil || got != `href="?k=***********\"` {
		t.Errorf("got %s, %v", got, err)
	}
}
