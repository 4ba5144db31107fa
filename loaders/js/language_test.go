package js_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
)

// evaluateBody runs the body of an async function as a script of its own, so that
// it gets only the built-ins that its own text asks for.
func evaluateBody(t *testing.T, body string) string {
	t.Helper()
	source := "async function run() {" + body + "}\nexport const load = () => run().then(JSON.stringify, e => 'throws ' + e.name)"
	l := open(t, js.Spec{Name: "a.js", Isolation: js.Trusted, Codec: "string", Timeout: time.Minute, Source: []byte(source)})
	result, err := l.Load(t.Context(), loader.Request{})
	if err != nil {
		return err.Error()
	}
	return string(result.Value)
}

func TestLanguageMatchesNode(t *testing.T) {
	text, err := os.ReadFile("testdata/language.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		body, want, _ := strings.Cut(block, "\n")
		t.Run("", func(t *testing.T) {
			if got := evaluateBody(t, body); got != want {
				t.Errorf("%s\n got %s\nwant %s", body, got, want)
			}
		})
	}
}

func TestStringPropertiesAreRejectedByName(t *testing.T) {
	got := evaluateBody(t, `try { return /\p{RGI_Emoji}/v.test("x") } catch (e) { return e.message }`)
	if !strings.Contains(got, "RGI_Emoji} are not supported") {
		t.Errorf("got %s", got)
	}
}

func TestUnusedLanguageFeaturesAreNotInstalled(t *testing.T) {
	got := evaluateBody(t, `return [RegExp.prototype, Array, Symbol, Error].flatMap(Object.getOwnPropertyNames).filter(name => /^(hasInd|fromA|disp|capt)/.test(name))`)
	if got != "[]" {
		t.Errorf("installed: %s", got)
	}
}
