package js_test

import (
	"encoding/base64"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
)

const throwingScript = "export function load() {\n  throw new Error('boom')\n}"

func loadError(t *testing.T, name, source string) string {
	t.Helper()
	result, err := open(t, js.Spec{Name: name, Isolation: js.Trusted, Source: []byte(source)}).Load(t.Context(), loader.Request{})
	return failure(t, result, err).Message
}

func TestLocationsShowFileNamesVerbatim(t *testing.T) {
	for _, name := range []string{"echo (inline)", "my loader.js", "größe.ts", "100%.js", "a%20b.js", "a#b?.js", "dir/a.js", "/srv/my dir/a.js"} {
		if got, want := loadError(t, name, throwingScript), "boom (at load "+name+":2:8)"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := loadError(t, name, "export const load = () => [1].map(() => null.x)"); !strings.Contains(got, "(at "+name+":1:") {
			t.Errorf("in an anonymous function of %q: %q", name, got)
		}
		if got := loadError(t, name, "export function load() { throw new Error().stack }"); !strings.Contains(got, "("+name+":1:") {
			t.Errorf("the stack of %q: %q", name, got)
		}
	}
}

func TestInlineSourceMaps(t *testing.T) {
	inline := func(text string) string {
		return "data:application/json;base64," + base64.StdEncoding.EncodeToString([]byte(text))
	}
	withMappings := func(mappings string) string {
		return inline(`{"version":3,"sources":["../src/my%20file.ts"],"mappings":"` + mappings + `"}`)
	}
	const own = "a.js:2:8"
	for url, want := range map[string]string{
		withMappings("AACA;AAQE"):               "src/my file.ts:10:2",
		withMappings(""):                        own,
		withMappings("!!"):                      own,
		withMappings("AEAA"):                    own,
		withMappings(";;;;;;;;AAAA"):            own,
		inline(`{"version":3,`):                 own,
		inline(`[]`):                            own,
		inline(`{"version":3,"sections":[{}]}`): own,
		"data:application/json;base64,@@@":      own,
		"missing.js.map":                        own,
	} {
		if got := loadError(t, "a.js", throwingScript+"\n//# sourceMappingURL="+url); got != "boom (at load "+want+")" {
			t.Errorf("%s: got %q, want the location %s", url, got, want)
		}
	}
}

func TestTopLevelAwait(t *testing.T) {
	const prologue = "const n = await new Promise(resolve => setTimeout(resolve, 1, 7));\n"
	inBoth(t, func(t *testing.T, spec js.Spec) {
		for _, source := range []string{
			"export const load = () => n",
			"export default { m: n as number, load() { return this.m } }",
			"export default await (async () => () => n)()",
			"function load() { return n }",
			"const module = () => n, exports = 1; export { module as load, exports as other }; export function then() {}",
			"let sum = 0; for await (const x of [n - 1, Promise.resolve(1)]) sum += x; export const load = () => sum",
			"export const keys = 'bytes', load = key => key instanceof Uint8Array && n",
		} {
			spec.Name, spec.Source = "a.ts", []byte(prologue+source)
			if result, err := open(t, spec).Load(t.Context(), loader.Request{}); err != nil || string(result.Value) != "7" {
				t.Errorf("%s: %q, %v", source, result.Value, err)
			}
		}
	})
}

func TestConcurrentCallsShareOneTopLevelAwait(t *testing.T) {
	l := open(t, js.Spec{Name: "a.js", Isolation: js.Trusted, State: js.Pooled, Source: []byte(`
		const id = await new Promise(resolve => setTimeout(resolve, 100, Math.random()))
		export const load = key => key ? 1 + load(key) : id`)})
	if _, err := l.Load(t.Context(), loader.Request{Key: "overflow"}); err == nil { // discards the initialized runtime
		t.Fatal("unbounded recursion succeeded")
	}
	var ids [8]string
	var calls sync.WaitGroup
	for i := range ids {
		calls.Go(func() {
			result, err := l.Load(t.Context(), loader.Request{})
			if err != nil {
				t.Error(err)
			}
			ids[i] = string(result.Value)
		})
	}
	calls.Wait()
	for _, id := range ids {
		if id != ids[0] {
			t.Fatalf("the top level ran more than once: %q", ids)
		}
	}
}

func TestDeepNestingIsRefusedAtOnce(t *testing.T) {
	const patternLimit, codeLimit = "limit of 1000 levels of nesting", "limit of 10000 levels of nesting"
	pattern := strings.Repeat("(", 1500) + "a" + strings.Repeat(")*", 1500)
	for source, want := range map[string]string{
		"export default () => /" + pattern + "/":                 "a.js:1:22: the regular expression exceeds the " + patternLimit,
		"export default " + strings.Repeat("a => ", 10001) + "1": codeLimit,
	} {
		_, err := js.Open(t.Context(), js.Spec{Name: "a.js", Isolation: js.Trusted, Source: []byte(source)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: got %.200v, want %q", source, err, want)
		}
	}
	for _, use := range []string{`new RegExp(p)`, `RegExp(p, "dv")`, `/a/.compile(p)`, `"a".match(p)`, `eval("/" + p + "/")`, `new Function("/" + p + "/")`} {
		if got := loadError(t, "a.js", `const p = "`+pattern+`"; export default () => `+use); !strings.Contains(got, patternLimit) {
			t.Errorf("%s: got %.200q", use, got)
		}
	}
}
