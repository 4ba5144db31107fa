package workaround_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dop251/goja"
	"github.com/evanw/esbuild/pkg/api"

	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
)

// fault is the body of a function that a library gets wrong, with its result in Node.js.
type fault struct {
	name, body, want string
	// remains marks a fault without a workaround.
	remains bool
	// onlyScripts marks one whose workaround does not reach eval and Function.
	onlyScripts bool
}

var gojaFaults = []fault{
	{name: "constant condition", want: "6", body: `let sum = 0; const rows = [1, 2, 3]
		if (!rows) return 0
		for (let i = 0; i < rows.length; i++) {
			const row = rows[i]
			if (false) { if (typeof row !== "number") { console.warn("not a number:", row); continue } }
			sum += row
		}
		return sum`},
	{name: "jump in finally", want: "0,1", body: `const seen = []
		outer: for (const row of [1, 2]) for (const cell of [0, 1]) try { seen.push(cell) } finally { if (cell === 0) continue; break outer }
		return seen`},
	{name: "increment", want: "true", body: `let page = "1"; page++; return new Set([2]).has(page)`},
	{name: "decrement", want: "true", body: `const o = { left: -0 }; return Number.isSafeInteger(--o.left)`},
	{name: "negation", want: "true", body: `const zero = Math.round(-0.2); return Object.is(0, -zero)`},
	{name: "chain with spread", want: "1,,2", body: `const logger = null; return Array.of(1, logger?.info(...["a"]), 2)`},
	{name: "chain of calls", want: "1,,2", body: `const f = null; return Array.of(1, f?.()(), 2)`},
	{name: "chain of three calls", want: "15", body: `const base = 10; return base + (new Map().get("k")?.(1)?.(2) ?? 5)`},
	{name: "rest", want: "total,price", onlyScripts: true, body: `const { ...copy } = { get total() { return this.price }, price: 2 }; return Object.keys(copy)`},
	{name: "super in a field", want: "a,b", onlyScripts: true, body: `return (class extends class { static columns = ["a"] } { static columns = super.columns.concat("b") }).columns`},
	{name: "frozen base", want: "1", onlyScripts: true, body: `class Base { constructor() { Object.freeze(this) } }
		return new (class extends Base { #x = 1; x() { return this.#x } })().x()`},
	{name: "new.target", onlyScripts: true, want: "undefined", body: `function f() { return typeof new.target } return new (function () { this.type = f() })().type`},
	{name: "async generator", onlyScripts: true, want: "[object AsyncGenerator]", body: `return (async function* () {})()`},
	{name: "sort", want: "2,4,1,3", body: `return [1, 2, 3, 4].sort((x, y) => -1 * (y % 2 - x % 2))`},
	{name: "typed sort", want: "1,2,3", body: `return Int8Array.of(1, 2, 3).toSorted(() => -0)`},
	{name: "power", want: "512,512,512", body: `let x = 64; return [x ** 1.5, Math.pow(x, 1.5), x **= 1.5]`},
	{name: "log10", want: "15", body: `return Math.log10(1e15)`},
	{name: "log2", want: "1.44269496959656e-7", body: `return Math.log2(1.0000001).toPrecision(15)`},
	{name: "acos", want: "0.000447213599109041", body: `return Math.acos(0.9999999).toPrecision(15)`},
	{name: "descriptors", want: "2", body: `return Object.getOwnPropertyDescriptors([1, 2]).length.value`},
	{name: "2 ** 53", want: "true", remains: true, body: `let n = 2 ** 53; return new Set([n]).has(n + 1)`},
}

// esbuildFaults appear if esbuild transforms the code for the given target.
var esbuildFaults = map[api.Target][]fault{
	api.ES2017: {
		{name: "rest parameter", want: "20", body: `return (({ page, ...filters }, size = page * 10) => size)({ page: 2 })`},
		{name: "super in an async generator", want: "function", body: `return typeof { async *pages() { yield super.pages } }.pages`},
	},
	api.ESNext: {
		{name: "shadowed name", want: "Item", body: `class Item {} return (() => { class Item {} return Item.name })()`},
		{name: "function in a case", want: "1", remains: true, body: `switch (2) { case 1: function f() { return 1 } case 2: return f() }`},
	},
}

func TestMinifierStillComputesPowersInexactly(t *testing.T) {
	if code := api.Transform("const size = 64 ** 1.5", api.TransformOptions{MinifySyntax: true}).Code; !strings.Contains(string(code), "511.9") {
		t.Errorf("esbuild now writes %s", code)
	}
}

// TestLibrariesStillHaveTheirFaults fails when a library is repaired. Then delete the workaround, and its row in the list.
func TestLibrariesStillHaveTheirFaults(t *testing.T) {
	expectWrong := func(f fault, code string) {
		if got := runInGoja(code); got == f.want {
			t.Errorf("%s: the library now gives the right result, %s", f.name, got)
		} else {
			t.Logf("%s: %s instead of %s", f.name, got, f.want)
		}
	}
	for _, f := range gojaFaults {
		expectWrong(f, "(function () {"+f.body+"})()")
	}
	for target, faults := range esbuildFaults {
		for _, f := range faults {
			result := api.Transform("(function () {"+f.body+"})()", api.TransformOptions{Target: target})
			if len(result.Errors) > 0 {
				t.Fatal(result.Errors[0].Text)
			}
			expectWrong(f, string(result.Code))
		}
	}
}

func runInGoja(code string) (result string) {
	defer func() {
		if crash := recover(); crash != nil {
			result = fmt.Sprint(crash)
		}
	}()
	value, err := goja.New().RunString(code)
	if err != nil {
		return err.Error()
	}
	return value.String()
}

func TestScriptsDoNotMeetTheFaults(t *testing.T) {
	for _, faults := range [][]fault{gojaFaults, esbuildFaults[api.ES2017], esbuildFaults[api.ESNext]} {
		for _, f := range faults {
			if !f.remains {
				expectResult(t, "(function () {"+f.body+"})()", f.want)
			}
		}
	}
}

func TestDynamicCodeDoesNotMeetTheFaults(t *testing.T) {
	for _, f := range gojaFaults {
		if !f.remains && !f.onlyScripts {
			// The script's own text must not name what the code uses.
			code := fmt.Sprintf("atob(%q)", base64.StdEncoding.EncodeToString([]byte(f.body)))
			expectResult(t, "new Function("+code+")()", f.want)
			expectResult(t, "eval(`(function () {${"+code+"}})()`)", f.want)
		}
	}
}

// expectResult evaluates an expression in a loader.
func expectResult(t *testing.T, expression, want string) {
	t.Helper()
	source := "export const load = async () => String(await " + expression + ")"
	l, err := js.Open(t.Context(), js.Spec{Name: "a.js", Isolation: js.Trusted, Codec: "string", Timeout: time.Minute, Source: []byte(source)})
	if err != nil {
		t.Errorf("%s\n%v", source, err)
		return
	}
	defer func() { _ = l.Close() }()
	if result, err := l.Load(t.Context(), loader.Request{}); err != nil || string(result.Value) != want {
		t.Errorf("%s\ngot %q (%v), want %q", source, result.Value, err, want)
	}
}
