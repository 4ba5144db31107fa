package capability

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

// encodedEchoes returns texts that have apiKey in a form that a loader may need unchanged.
func encodedEchoes() []string {
	texts := []string{hex.EncodeToString([]byte(apiKey))}
	for _, before := range []string{"", "k=", "key="} {
		cursor := []byte(before + apiKey + "&page=2")
		texts = append(texts, base64.StdEncoding.EncodeToString(cursor), base64.RawURLEncoding.EncodeToString(cursor),
			url.QueryEscape(base64.StdEncoding.EncodeToString(cursor)),
			base64.StdEncoding.EncodeToString([]byte(before+url.QueryEscape(apiKey))))
	}
	return texts
}

func TestUnmaskedEchoStaysOutOfTheOutput(t *testing.T) {
	type echo struct {
		secret    FetchSecret
		body      string
		sentBy    string // which call: "this", "earlier", that of "another instance", or none
		isRefused bool
	}
	tests := []echo{
		{FetchSecret{Value: "s3cr"}, "/next?key=s3cr&page=2", "this", true},
		{FetchSecret{Value: "s3cr"}, "%3Fkey%3Ds3cr", "this", true},
		{FetchSecret{Value: "s3cr"}, "as3cr s3cret", "this", false},
		{FetchSecret{Value: "s3cr", Exposed: true}, "s3cr", "this", false},
		{FetchSecret{Value: "hunter2"}, "a stored link with hunter2", "earlier", true},
		{FetchSecret{Value: "products"}, "an unused word: products", "", false},
		{FetchSecret{Value: apiKey}, "a stored link with " + apiKey, "another instance", true},
		{FetchSecret{Value: "support@shop.example"}, "by support@shop.example", "", false},
		{FetchSecret{Value: "42"}, `{"quantity":42}`, "this", false},
		{FetchSecret{Value: "42"}, "/next?pin=42", "this", true},
		{FetchSecret{Value: "elastic"}, "elasticsearch", "this", false},
		{FetchSecret{Value: "elastic"}, "\n\aelastic2\x02id", "earlier", true},       // Protocol Buffers
		{FetchSecret{Value: "elastic"}, "\xa1ckeygelastic", "earlier", true},         // CBOR
		{FetchSecret{Value: "elastic"}, "\x81\xa1p\xadelasticsearch", "this", false}, // MessagePack
		{FetchSecret{Value: "s3cr"}, base64.StdEncoding.EncodeToString([]byte("page=2&key=s3cr")), "this", true},
		{FetchSecret{Value: "s3cr"}, base64.RawURLEncoding.EncodeToString([]byte(`{"key":"s3cr"}`)), "this", true},
		{FetchSecret{Value: "s3cr"}, base64.StdEncoding.EncodeToString([]byte("as3cr s3cret")), "this", false},
	}
	for _, body := range encodedEchoes() {
		tests = append(tests, echo{FetchSecret{Value: apiKey}, body, "this", true})
	}
	for _, tt := range tests {
		origin, _ := linker(t, func(http.Header, string) string { return tt.body })
		config := FetchConfig{Secrets: map[string]FetchSecret{"k": tt.secret}}
		if tt.sentBy == "another instance" {
			config.Source = []byte("fetch(url + '{{secret:k}}')")
		}
		f := localFetcher(t, config, origin)
		request := FetchRequest{URL: origin.URL + "/link"}
		switch tt.sentBy {
		case "this":
			request = keyInHeader(request.URL)
		case "earlier":
			mustFetch(t, f, keyInHeader(origin.URL))
		}
		body := mustFetch(t, f, request).Body
		if err := f.CheckOutcome("", loader.Result{Value: body}, nil); string(body) != tt.body || (err != nil) != tt.isRefused {
			t.Errorf("%s: the loader got %s, and returning it gives %v", tt.body, body, err)
		}
		line, isUnrelated := f.RedactLine(tt.body), !tt.isRefused && !strings.Contains(tt.body, tt.secret.Value)
		if isUnrelated && line != tt.body || f.CheckOutcome("", loader.Result{Value: []byte(line)}, nil) != nil {
			t.Errorf("%s is logged as %s", tt.body, line)
		}
		if err := f.CheckOutcome("", loader.Result{}, errors.New(tt.body)); (err != nil) != tt.isRefused {
			t.Errorf("throwing %s gives %v", tt.body, err)
		}
		if err := f.CheckOutcome("", loader.Result{}, &loader.Error{Code: tt.body}); (err != nil) != tt.isRefused {
			t.Errorf("the error code %s gives %v", tt.body, err)
		}
	}
}

func TestLogLineThatIsCutInAnEncodedSecret(t *testing.T) {
	f := localFetcher(t, FetchConfig{Secrets: map[string]FetchSecret{"k": {Value: apiKey, Params: []string{"key"}}}})
	const kept = 12
	encoded := base64.StdEncoding.EncodeToString([]byte(apiKey))
	line := loader.Clean(strings.Repeat(".", loader.MaxMessage-kept) + encoded)
	if got := f.RedactLine(line); !strings.HasSuffix(line, encoded[:kept]) || !strings.HasSuffix(got, ".(secret)") {
		t.Errorf("the line ends with %s", got[len(got)-2*kept:])
	}
}

func TestPasswordThatIsAWord(t *testing.T) {
	origin, _ := linker(t, func(http.Header, string) string { return "elasticsearch key=elastic" })
	f := localFetcher(t, FetchConfig{Secrets: map[string]FetchSecret{"k": {Value: "elastic"}}}, origin)
	if got := mustFetch(t, f, keyInHeader(origin.URL+"/link")).Body; string(got) != "elasticsearch key=*******" {
		t.Errorf("got %s", got)
	}
	for body, isRefused := range map[string]bool{"elasticsearch": false, "an elastic band": true} {
		value, err := httpvalue.Encode(httpvalue.Meta{Status: http.StatusOK}, http.Header{"Server": {"elasticsearch"}}, []byte(body), 1<<20)
		refusal := f.CheckOutcome("", loader.Result{Value: value, ContentType: httpvalue.ContentType}, nil)
		if err != nil || (refusal != nil) != isRefused {
			t.Errorf("a response with %q: %v, %v", body, err, refusal)
		}
	}
	tagged := loader.Result{Tags: []string{"elastic"}}
	if f.CheckOutcome("other", tagged, nil) == nil || f.CheckOutcome("plastic-elastic", tagged, nil) != nil {
		t.Error("a tag may have the secret, or a reader's guess is confirmed")
	}
}

func TestSecretIsFoundInACompressedResponse(t *testing.T) {
	var body bytes.Buffer
	w := zlib.NewWriter(&body)
	_, _ = io.WriteString(w, strings.Repeat("text ", 100)+apiKey)
	_ = w.Close()
	value, err := httpvalue.Encode(httpvalue.Meta{Status: http.StatusOK}, http.Header{"Content-Encoding": {"deflate"}}, body.Bytes(), 1<<20)
	f := localFetcher(t, FetchConfig{Secrets: map[string]FetchSecret{"k": {Value: apiKey, Params: []string{"key"}}}})
	if err != nil || f.CheckOutcome("", loader.Result{Value: value, ContentType: httpvalue.ContentType}, nil) == nil {
		t.Errorf("the response was accepted: %v", err)
	}
}

func TestLinkThatWasReadAsATemplateCanBeFollowed(t *testing.T) {
	origin, got := linker(t, func(h http.Header, _ string) string { h.Set("Link", "</?key="+url.QueryEscape(apiKey)+">"); return "" })
	load := localFetcher(t, FetchConfig{Secrets: map[string]FetchSecret{"k": {Value: apiKey}}}, origin).Begin()
	mustDo(t, load, keyInHeader(origin.URL+"/link"))
	next := FetchRequest{URL: origin.URL + "/?filter={}&key={}"}
	if mustDo(t, load, next); *got != "/?filter={}&key="+apiKey {
		t.Errorf("the origin got %s", *got)
	}
	if _, err := load.Do(WithKey(t.Context(), "key={}"), next); !errors.Is(err, ErrDenied) {
		t.Errorf("with a reader's braces: %v", err)
	}
}

func TestForwardMasksEncodedEchoes(t *testing.T) {
	for _, echo := range encodedEchoes() {
		origin, _ := linker(t, func(h http.Header, _ string) string { h.Set("X-Cursor", echo); return echo })
		f := localFetcher(t, FetchConfig{Secrets: map[string]FetchSecret{"k": {Value: apiKey}},
			ForwardHeaders: map[string]string{"X-Key": "{{secret:k}}"}}, origin)
		resp, err := f.forwardWithHeaders(t.Context(), &http.Request{Method: http.MethodGet}, "/link")
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if err != nil || strings.Count(string(body), "*") < len(apiKey) || resp.Header.Get("X-Cursor") == echo {
			t.Errorf("%s: got %s, %v, %v", echo, body, resp.Header, err)
		}
	}
}

func TestSecretSetKeepsUnexpiredTokens(t *testing.T) {
	var set secretSet
	add := func(value string, lifetime time.Duration) {
		token := newSecret(value)
		token.expires = time.Now().Add(lifetime)
		set.add(token)
	}
	add("valid", time.Hour)
	for _, value := range []string{"first", "second", "second", "third"} {
		add(value, -time.Second)
	}
	if all := set.all(); len(all) != 3 || all[0].value != "valid" || all[1].value != "second" || all[2].value != "third" {
		t.Errorf("got %v", all)
	}
	for i := range maxWatchedTokens + 1 {
		add(strconv.Itoa(i), time.Hour)
	}
	if all := set.all(); len(all) != maxWatchedTokens || all[0].value != "1" {
		t.Errorf("got %d tokens, from %s", len(all), all[0].value)
	}
}
