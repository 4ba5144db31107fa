package guest

import (
	"errors"
	"strings"
	"testing"
	"unicode"
)

// FuzzCompile checks that an uploaded script, with any source map, gives a program or a
// one-line error. It covers our rewriting between esbuild and goja.
func FuzzCompile(f *testing.F) {
	for _, seed := range []string{
		`export default { async load(key: string) { for await (const x of f()) return x?.a ?? /(?<a>.)/v } }`,
		`async function* g() { try { yield* await g() } finally { yield 1n } }; function load() { return () => new.target }`,
		`const a = await Promise.resolve(1); export class B { static #c = a; static { this.d = 2 } }`,
		`import a from "b"; export const load = a`,
		"function load() {}\n//# sourceMappingURL=data:application/json,{\"version\":3,\"sources\":[\"../a%20.ts\"],\"mappings\":\"AAAA;AACA\"}",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, source string) {
		program, err := Compile("loader.ts", []byte(source))
		if (program == nil) == (err == nil) {
			t.Fatalf("Compile = %v, %v", program, err)
		}
		if syntax, ok := errors.AsType[*SyntaxError](err); ok && (syntax.Line < 1 || syntax.Column < 1 || strings.ContainsFunc(syntax.Error(), unicode.IsControl)) {
			t.Fatalf("the error is %q", syntax)
		}
	})
}
