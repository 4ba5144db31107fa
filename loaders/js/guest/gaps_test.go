package guest_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
)

const strict = `"use no fallbacks";`

// resultOf returns the value that a script loads, or its error.
func resultOf(t *testing.T, source string) string {
	t.Helper()
	program, err := guest.Compile("a.js", []byte(source))
	if err != nil {
		t.Fatal(err)
	}
	script := &guest.Script{Program: program, Codec: "string"}
	out, err := script.Run(t.Context(), &cannedHost{}, guest.Call{Requests: []loader.Request{{Key: "k"}}})
	if err != nil {
		return err.Error()
	}
	return string(out[0].Result.Value)
}

// catching returns a script that loads the value of an expression, or "caught".
func catching(expression string) string {
	return `const node = __cocacheNodeModule
		export async function load() { try { return String((` + expression + `)) } catch { return "caught" } }`
}

func expectRefusal(t *testing.T, source, name string) {
	t.Helper()
	if got := resultOf(t, source); !strings.Contains(got, name) || !strings.Contains(got, `"use fallbacks"`) {
		t.Errorf("%s\ngot %q, want an error that names %s and the directive", source, got, name)
	}
}

func expectResult(t *testing.T, source, want string) {
	t.Helper()
	if got := resultOf(t, source); got != want {
		t.Errorf("%s\ngot %q, want %q", source, got, want)
	}
}

func TestCaughtGapsFailTheCall(t *testing.T) {
	for expression, name := range map[string]string{
		`new Intl.NumberFormat("cs")`:                                     `"cs"`,
		`new Intl.DateTimeFormat("de-u-ca-iso8601")`:                      "iso8601",
		`Intl.DateTimeFormat("en", {calendar: "iso8601", month: "long"})`: "iso8601",
		`new Intl.ListFormat("xx")`:                                       `"xx"`,
		`new Intl.RelativeTimeFormat("en-u-nu-thai")`:                     "numberingSystem",
		`(1).toLocaleString("en", {notation: "compact"})`:                 "compact",
		`(1).toLocaleString("en", {style: "unit", unit: "day"})`:          "unit",
		`(1).toLocaleString("en", {roundingIncrement: 25})`:               "roundingIncrement",
		`(10n ** 1000n).toLocaleString()`:                                 "1000 digits",
		`new Date().toLocaleString("en", {timeZone: "+05:30"})`:           "+05:30",
		`Intl.DateTimeFormat("en", {dayPeriod: "long"})`:                  "dayPeriod",
		`Intl.DateTimeFormat("en", {fractionalSecondDigits: 1})`:          "fractionalSecondDigits",
		`"a".localeCompare("b", "en", {ignorePunctuation: 1})`:            "ignorePunctuation",
		`new Intl.Locale("en").getCalendars()`:                            "Intl.Locale",
		`new Intl.PluralRules().selectRange(1, 2)`:                        "selectRange",
		`new Intl.PluralRules().select(2 ** 53)`:                          "MAX_SAFE_INTEGER",
		`Intl.Collator(Array(101).fill("en"))`:                            "100 entries",
		`new Intl.Segmenter().segment("a")`:                               "Intl.Segmenter",
		`Intl.supportedValuesOf("unit")`:                                  "Intl.supportedValuesOf",
		`Intl.DateTimeFormat().formatRange(0, 1)`:                         "formatRange",
		`node("util").inspect([new Map().keys()])`:                        "util.inspect of Map Iterator",
		`node("util").format("%o", new Headers())`:                        "util.inspect of Headers",
		`node("zlib").gzipSync("a")`:                                      "zlib.gzipSync",
		`node("crypto").createHash("ripemd160")`:                          "ripemd160",
		`await crypto.subtle.digest("MD5", new Uint8Array(1))`:            "MD5",
		`new RegExp("\\p{RGI_Emoji}", "v")`:                               "RGI_Emoji",

		`node("crypto").createHash("md5").write("a")`:                                         "Hash as a stream",
		`node("crypto").createPublicKey({format: "jwk", key: {kty: "EC", crv: "secp256k1"}})`: "secp256k1",
		`await crypto.subtle.generateKey("NODE-ED25519", true, ["sign"])`:                     "NODE-ED25519",

		`await crypto.subtle.generateKey({name: "RSA-PSS", hash: "SHA-256", modulusLength: 2048,
			publicExponent: Uint8Array.of(3)}, true, ["sign"])`: "publicExponent",
		`await crypto.subtle.importKey("jwk", {kty: "RSA", e: "AQAB", n: "w".repeat(86)},
			{name: "RSA-PSS", hash: "SHA-256"}, true, ["verify"])`: "512 bits",
		`await crypto.subtle.deriveBits({name: "PBKDF2", hash: "SHA-256", salt: new Uint8Array(1), iterations: 1},
			await crypto.subtle.importKey("raw", new Uint8Array(4), "PBKDF2", false, ["deriveBits"]), 8e5)`: "length",
	} {
		expectRefusal(t, strict+catching(expression), name)
		expectResult(t, catching(expression), "caught")
		expectResult(t, `"use fallbacks";`+catching(expression), "caught")
	}
}

func TestGapsWithoutAnException(t *testing.T) {
	for _, c := range []struct{ expression, name, fallback string }{
		{`(1.5).toLocaleString(["cs", "en"])`, `"cs"`, "1.5"},
		{`Intl.Collator.supportedLocalesOf(["ja", "en"])`, `"ja"`, "en"},
		{`Intl.Segmenter ? new Intl.Segmenter().segment("a") : "split"`, "Intl.Segmenter", "split"},
		{`globalThis.never && (Intl.Segmenter = 1), "Segmenter" in Intl`, "Intl.Segmenter", "false"},
		{`node("https").globalAgent`, "https.globalAgent", "undefined"},
		{`Intl.Segmenter ??= "late"`, "Intl.Segmenter", "late"},
		{`Intl.Segmenter = Intl.Segmenter`, "Intl.Segmenter", "undefined"},
		{`Intl.NumberFormat = class {}, (1.5).toLocaleString(["cs", "en"])`, `"cs"`, "1.5"},
	} {
		expectRefusal(t, strict+catching(c.expression), c.name)
		expectResult(t, catching(c.expression), c.fallback)
		expectResult(t, `"use fallbacks";`+catching(c.expression), c.fallback)
	}
}

func TestErrorsThatOtherEnginesShareCanBeCaught(t *testing.T) {
	for _, expression := range []string{
		`new Intl.NumberFormat("en_US")`,
		`new Intl.NumberFormat("en", {notation: "tiny"})`,
		`new Intl.NumberFormat("en", {style: "currency"})`,
		`new Intl.DateTimeFormat("en", {timeZone: "Mars/Olympus"})`,
		`new Intl.RelativeTimeFormat().format(1, "decade")`,
		`new Intl.Locale("en_US")`,
		`new Intl.DisplayNames("en")`,
		`new Intl.DateTimeFormat("en", {timeZone: "+99:99"})`,
		`node("crypto").createHash("ecdsa-nonsense")`,
		`node("crypto").createHash("none")`,
		`await crypto.subtle.digest("SHA-0", new Uint8Array(1))`,
		`node("fs").readFileSync("a")`,
		`node("child_process").execSync("a")`,
	} {
		expectResult(t, strict+catching(expression), "caught")
	}
}

func TestProbesAndPolyfillsAreNoGaps(t *testing.T) {
	for expression, want := range map[string]string{
		`typeof Intl.Segmenter === "function" && new Intl.Segmenter()`:               "[object Intl.Segmenter]",
		`(1.5).toLocaleString(new Intl.Locale("DE"))`:                                "1,5",
		`(1.5).toLocaleString(["tlh", "de", "cs"])`:                                  "1,5",
		`Intl.NumberFormat.supportedLocalesOf(["tlh", "cs"])`:                        "cs",
		`Intl.Segmenter ??= "own"`:                                                   "own",
		`Intl.Segmenter || (Intl["Segmenter"] = "own")`:                              "own",
		`"Segmenter" in Intl || Object.assign(Intl, { Segmenter: "own" }).Segmenter`: "own",
		`Intl.NumberFormat.prototype.formatRange = "own"`:                            "own",

		`((intl) => intl.Segmenter ?? Object.defineProperty(intl, "Segmenter", { value: "own" }).Segmenter)(Intl)`: "own",
	} {
		expectResult(t, strict+"const value = "+expression+";"+catching("value"), want)
	}
}

func TestGapsInBundles(t *testing.T) {
	const (
		probe  = `try { Intl.NumberFormat("cs") } catch {};`
		assign = `Intl.NumberFormat = "own";`
		load   = `export const load = () => Intl.NumberFormat`
	)
	files := fstest.MapFS{}
	for name, source := range map[string]string{
		"allows.ts":  "/*! license */\n// why\n'use strict'\n'use fallbacks'\nimport 'node:os'\n" + catching(`Intl.NumberFormat("cs")`),
		"imports.ts": strict + `export { load } from "./allows.ts"`,
		"exports.js": `export { load } from "./catches.js"`,
		"catches.js": strict + catching(`Intl.NumberFormat("cs")`),
		"comment.js": "// 'use no fallbacks'\n" + catching(`Intl.NumberFormat("cs")`),
		"common.cjs": "/*! license */\n'use strict'\n" + strict + probe + "exports.load = () => 1",
		"throws.js":  "#!/bin/node\n" + strict + "export function load() {\n  return Intl.NumberFormat('cs')\n}",
		"wraps.js":   strict + probe + assign + load,
		"early.js":   strict + `import "polyfill";` + load,
		"late.js":    strict + `import "library"; import "polyfill";` + load,

		"node_modules/library/index.js":  probe,
		"node_modules/polyfill/probe.js": probe,
		"node_modules/polyfill/index.js": `import "./probe.js";` + assign,
	} {
		files[name] = &fstest.MapFile{Data: []byte(source)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	for _, minify := range []bool{false, true} {
		bundle := func(name string) string {
			script, _, err := guest.Bundle(filepath.Join(dir, name), "bundle.js", minify)
			if err != nil {
				t.Fatal(err)
			}
			return string(script)
		}
		for _, name := range []string{"allows.ts", "exports.js", "comment.js"} {
			expectResult(t, bundle(name), "caught")
		}
		expectResult(t, bundle("early.js"), "own")
		expectRefusal(t, bundle("throws.js"), "throws.js:3:")
		for _, name := range []string{"imports.ts", "catches.js", "common.cjs", "wraps.js", "late.js"} {
			expectRefusal(t, bundle(name), `"cs"`)
		}
	}
}

func TestScriptWithoutDirectiveIsWarnedOnce(t *testing.T) {
	for directive, want := range map[string]int{"": 1, `"use fallbacks";`: 0} {
		program, err := guest.Compile("a.js", []byte(directive+"const probe = Intl.Segmenter;"+catching("probe")))
		if err != nil {
			t.Fatal(err)
		}
		host := &cannedHost{}
		for range 2 {
			if _, err := (&guest.Script{Program: program}).Inspect(t.Context(), host, guest.Call{}); err != nil {
				t.Fatal(err)
			}
		}
		log := strings.Join(host.lines, "\n")
		if strings.Count(log, "Intl.Segmenter") != want || strings.Count(log, `"use no fallbacks"`) != want {
			t.Errorf("directive %q: log = %q, want %d warnings", directive, log, want)
		}
	}
}

// bundleWithLibrary bundles a script that can import the package "library".
func bundleWithLibrary(t *testing.T, source, library string, minify bool) string {
	t.Helper()
	dir := t.TempDir()
	files := fstest.MapFS{"a.js": {Data: []byte(source)}, "node_modules/library/index.js": {Data: []byte(library)}}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	script, _, err := guest.Bundle(filepath.Join(dir, "a.js"), "bundle.js", minify)
	if err != nil {
		t.Fatal(err)
	}
	return string(script)
}

func TestLocaleUnderEveryDirective(t *testing.T) {
	const unrelated = `globalThis.never && Object.defineProperty(exports, "Locale", { value: "getCalendars" });`
	const polyfill = `Intl.Locale ??= class { getCalendars() { return "own" } };`
	for _, directive := range []string{"", strict, `"use fallbacks";`} {
		expectResult(t, directive+catching(`new Intl.Locale("he").getWeekInfo().weekend`), "5,6")
		expectResult(t, directive+catching(`Object.getOwnPropertyDescriptor(Intl, "Locale").value.name`), "Locale")
		expectResult(t, directive+catching(`Intl.Locale = "own", Intl.Locale`), "own")
		expectResult(t, directive+polyfill+catching(`new Intl.Locale("he").getCalendars()`), "own")
		expectResult(t, directive+unrelated+catching(`new Intl.Locale("he").language`), "he")
		if directive != strict {
			expectResult(t, directive+catching(`new Intl.Locale("he").getHourCycles?.()`), "undefined")
		}
	}
}

func TestCallOfAbsentImportNamesIt(t *testing.T) {
	const imports = `import { memoryUsage, cwd } from "node:process"; import { receiver } from "library";`
	const library = `exports.receiver = function () { "use strict"; return typeof this }`
	for _, minify := range []bool{false, true} {
		bundle := func(expression string) string {
			return bundleWithLibrary(t, imports+"\nexport const load = () => "+expression, library, minify)
		}
		expectResult(t, bundle(`[typeof memoryUsage, memoryUsage?.(), cwd(), receiver()].join()`), "undefined,,/,undefined")
		got := resultOf(t, bundle("memoryUsage()"))
		if !strings.Contains(got, "memoryUsage") || !strings.Contains(got, "a.js:2:") {
			t.Errorf("got %q, want an error with the function's name and the call's position", got)
		}
	}
}

func TestCFIsAPlainObject(t *testing.T) {
	program, err := guest.Compile("a.js", []byte(`export default { fetch: ({ cf }, env, ctx) => ctx.value({ cf, country: cf.country }) }`))
	if err != nil {
		t.Fatal(err)
	}
	if got := loadValue(t, &guest.Script{Program: program, Codec: "json"}, &cannedHost{}, "/"); got != `{"cf":{}}` {
		t.Errorf("got %s", got)
	}
}

func TestServiceWorkerSyntaxIsNamed(t *testing.T) {
	const listener = `addEventListener('fetch', (event) => event.respondWith(new Response("hi")));`
	const guarded = `if (typeof addEventListener === "function") ` + listener
	for source, isNamed := range map[string]bool{
		listener:                                true,
		"self." + listener:                      true,
		guarded:                                 true,
		`addEventListener("message", () => {})`: false,
		`throw new Error("unrelated");` + listener:   false,
		guarded + `function load() { return "ran" }`: false,
	} {
		got := resultOf(t, source)
		if isNamed != (strings.Contains(got, "service worker syntax") && strings.Contains(got, "export default { fetch")) {
			t.Errorf("%s: got %q", source, got)
		}
	}
	expectResult(t, guarded+`function load() { return "ran" }`, "ran")
}

func TestComputedImportWithCommentsIsNoUseOfRequire(t *testing.T) {
	const source = "export const load = (key) => import(/* a */ // b\nkey).catch((e) => e.message)"
	expectResult(t, source, "import k: a loader is one file, and a computed import() cannot be bundled")
	if got, err := guest.UndefinedGlobals("a.js", []byte(source)); err != nil || len(got) > 0 {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestWarningsAboutPackagesTakeOneLine(t *testing.T) {
	bundle := bundleWithLibrary(t, `import { f } from "library"; export const load = () => f(window)`,
		"export const f = () => [window, document,\nHTMLRewriter, new Intl.Segmenter(), document, WebAssembly]", false)
	got, err := guest.UndefinedGlobals("bundle.js", []byte(bundle))
	want := []string{
		"node_modules/library/index.js:2:1: global HTMLRewriter is not defined",
		"node_modules/library/index.js:2:19: Intl.Segmenter is not supported",
		"a.js:1:58: global window is not defined",
		"packages use undefined globals, often in code for other platforms: WebAssembly, document, window (in library)",
	}
	if err != nil || !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
