package capability

import (
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"
)

func newSecret(value string) secret { return secret{name: "s"}.withValue(value) }

func maskBody(secret string, from io.Reader) (string, error) {
	got, err := io.ReadAll(&maskedBody{own: &forwardedHeaders{forms: bodyForms(secret)}, resp: new(http.Response), from: from})
	return string(got), err
}

func TestSecretIsMaskedWhereverTheBodyIsSplit(t *testing.T) {
	const text, want = "a s3/cret+x b\ns3%2Fcret%2Bx \"s3\\/cret+x\" s3/cret", "a ********* b\n************* \"**********\" s3/cret"
	for i := range len(text) {
		from := io.MultiReader(strings.NewReader(text[:i]), strings.NewReader(text[i:]))
		if got, err := maskBody("s3/cret+x", from); err != nil || got != want {
			t.Errorf("split at %d: %q, %v", i, got, err)
		}
	}
}

func TestSecretIsMaskedAsHTMLEscapesIt(t *testing.T) {
	for _, echo := range []string{`&lt;&#34;&#39;+/=`, `&lt;&#34;&#39;&#43;/=`, `&lt;&quot;&#x27;+/=`, `&lt;&quot;&#039;+/=`, `&lt;&quot;&#39;+/=`,
		`&lt;&quot;&apos;+/=`, `&lt;&quot;'+/=`, `&lt;"'+/=`, `&lt;&quot;&#x27;+/&#x3D;`, `&lt;&quot;&#39;+&#x2F;&#x3D;`} {
		if got, err := maskBody(`<"'+/=`, strings.NewReader(echo)); err != nil || got != strings.Repeat("*", len(echo)) {
			t.Errorf("%s became %s, %v", echo, got, err)
		}
	}
}

// At these sizes, a cost of the text's length times the secret's would take hours.
func TestMaskingIsLinear(t *testing.T) {
	secret := strings.Repeat("a", 1<<20)
	if got, err := maskBody(secret, strings.NewReader(secret+secret+"!")); err != nil || got != strings.Repeat("*", 2<<20)+"!" {
		t.Errorf("the body became %.20q, %v", got, err)
	}
	secret = secret[:1<<17]
	if got := (secretMask{newSecret(secret)}).text("<" + secret + ">"); got != "<{{secret:s}}>" {
		t.Errorf("the header became %.20q", got)
	}
}

func TestLongSecretIsMaskedInHeaders(t *testing.T) {
	var secret string
	for i := range 100 {
		secret += strconv.Itoa(i) + " /é"
	}
	mask, similar := secretMask{newSecret(secret)}, secret[:len(secret)-1]+"!"
	for _, echo := range []string{secret, url.QueryEscape(secret), url.QueryEscape(url.PathEscape(secret))} {
		if got := mask.text("<%25" + echo + ">, <" + echo + ">, " + similar); got != "<%25{{secret:s}}>, <{{secret:s}}>, "+similar {
			t.Errorf("got %s", got)
		}
	}
}

func TestRepeatedPlaceholderIsMaskedOnce(t *testing.T) {
	allowed, err := parseOrigins([]string{"http://origin.invalid"})
	if err != nil {
		t.Fatal(err)
	}
	f := &Fetcher{origins: allowed, secrets: map[string]secret{"s": newSecret("secret")}}
	f.forwardTemplates = http.Header{"A": {"{{secret:s}}{{secret:s}}"}, "B": {"{{secret:s}}"}}
	if own, err := f.headersToForward(t.Context()); err != nil || len(own.mask) != 1 || len(own.forms) != 1+len(encodedForms("secret")) {
		t.Errorf("got %+v, %v", own, err)
	}
}

// FuzzMaskedBody checks that the pieces of a stream do not matter, and that no form of the secret remains.
// Without escapes, it compares the result with a search at every position.
func FuzzMaskedBody(f *testing.F) {
	f.Add("abaaba", "ababaabaabaa\nabaab")
	f.Add("aab aa", "aaab aab aa aab+aab%20aa")
	f.Add("a/b%41\\", `"a\/b%41\\" a%2Fb%2541%5C a&#47b&percnt;41&bsol;`)
	f.Fuzz(func(t *testing.T, secret, text string) {
		if len(secret) < minMaskLength || strings.ContainsAny(secret, "\n*") { // no header has a line break
			return
		}
		plain := []byte(text)
		for _, form := range bodyForms(secret) {
			for i := range len(text) {
				if strings.HasPrefix(text[i:], form.text) {
					overwrite(plain[i : i+len(form.text)])
				}
			}
		}
		whole, err := maskBody(secret, strings.NewReader(text))
		if err != nil || strings.Contains(whole, secret) || !strings.ContainsAny(text, `%&\`) && whole != string(plain) {
			t.Fatalf("got %q, %v; want %q", whole, err, plain)
		}
		if got, err := maskBody(secret, iotest.OneByteReader(strings.NewReader(text))); err != nil || got != whole {
			t.Fatalf("byte by byte %q, %v; at once %q", got, err, whole)
		}
	})
}
