package npm_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/evanw/esbuild/pkg/api"

	"github.com/cocache/cocache/tests/support/prereq"
)

// TestEmbeddedNodeLibraries checks that the binary embeds the pinned versions of the libraries behind Node's modules.
func TestEmbeddedNodeLibraries(t *testing.T) {
	const unenv = "unenv/dist/runtime/node/"
	for script, l := range map[string]nodeLibrary{
		"node-buffer.gen.js":      {"unenv buffer base64-js", unenv + "internal/buffer/buffer.mjs", ""},
		"node-events.gen.js":      {"unenv events", unenv + "events.mjs", ".default"},
		"node-punycode.gen.js":    {"punycode", "punycode/punycode.js", ""},
		"node-querystring.gen.js": {"unenv events", unenv + "querystring.mjs", ".default"},
		"node-url.gen.js":         {"unenv events punycode", unenv + "url.mjs", ""},
		"node-path.gen.js":        {"path-browserify", "path-browserify/index.js", ""},
		"node-inspect.gen.js":     {"node-inspect-extracted", "node-inspect-extracted/dist/inspect.js", ""},
		"node-stream.gen.js":      {"readable-stream", "readable-stream/lib/stream.js", ""},
	} {
		checkGenerated(t, script, l.bundle(t))
	}

	names := exec.CommandContext(t.Context(), prereq.Node(t), "testdata/node-exports.mjs")
	names.Stderr = t.Output()
	table, err := names.Output()
	if err != nil {
		t.Fatal(err)
	}
	checkGenerated(t, "node-exports.gen.json", table)
}

type nodeLibrary struct {
	licenses string // the package, and those that have the licenses of code that it includes
	entry    string
	member   string // selects what the script exports
}

// platformImports are the libraries' imports that the platform provides.
var platformImports = map[string]string{
	"abort-controller": `require("./abort.cjs")`,
	"buffer":           `require("./node-buffer.cjs")`,
	"events":           `require("./node-events.cjs")`,
	"node:async_hooks": `require("./node-async.cjs")`,
	"node:path":        `require("./node-path.gen.js")`,
	"node:querystring": `require("./node-querystring.gen.js")`,
	"process/":         `require("./node-process.cjs").process`,
	"string_decoder/":  `require("./node-decoder.cjs")`,
}

const (
	internals      = `require("./node-util.cjs").internals`
	builtInClasses = "Object Function Array Number Boolean String Symbol Date Promise RegExp Error AggregateError " +
		"EvalError RangeError ReferenceError SyntaxError TypeError URIError ArrayBuffer Uint8Array Int8Array " +
		"Uint16Array Int16Array Uint32Array Int32Array BigUint64Array BigInt64Array Uint8ClampedArray Float32Array " +
		"Float64Array DataView Map BigInt Set Iterator WeakMap WeakSet FinalizationRegistry WeakRef"
)

// corrections are replacements in the libraries' sources, by file name. $& stands for the replaced text.
// The engine has neither Atomics nor the prototypes of async generators.
var corrections = map[string][][2]string{
	"internal/events/events.mjs": {
		{"Object.getPrototypeOf(Object.getPrototypeOf(async function* () {}).prototype)", "{}"},
		{"Array.prototype.push(listeners, ", "listeners.push("},
		{"Array.prototype.unshift(args, ", "args.unshift("},
		{"function checkListener(listener) {", `$& if (typeof listener !== "function") throw new TypeError("a listener must be a function");`},
		{"setMaxListeners(n) {", `$& require("./node-arguments.cjs").checkValue(typeof n === "number" && n >= 0, "n");`},
		{"const AbortError = Error;", `class AbortError extends Error { name = "AbortError"; code = "ABORT_ERR" }`},
	},
	"internal/buffer/buffer.mjs": {
		{`import * as ieee754 from "./ieee754.mjs";`, `const ieee754 = require("./node-floats.cjs");`}, // it rounds ties wrongly
		{"function assertSize(size) {", `const { checkInteger } = require("./node-arguments.cjs"); $&`},
		{"(size < 0)", "(!(size >= 0))"},
		{"if (!noAssert) {", "{"},
		{"offset = offset >>> 0;", `if (offset !== offset >>> 0) offset = offset === undefined ? 0 : checkInteger(offset, "offset");`},
		{"offset, byteLength, noAssert) {", `$& checkInteger(offset, "offset"); checkInteger(byteLength, "byteLength", 1, 6);`},
		{"function concat(list, length) {", `$& if (length !== undefined && list.length > 0) checkInteger(length, "length");`},
		{"function compare(target, start, end, thisStart, thisEnd) {",
			`$& for (const n of [start, end, thisStart, thisEnd]) if (n !== undefined) checkInteger(n, "position");`},
	},
	// A script may lack these two globals.
	"path-browserify/index.js": {{"process.cwd()", `require("./node-process.cjs").process.cwd()`}},
	"node/querystring.mjs":     {{"globalThis.Buffer", `require("./node-buffer.cjs").Buffer`}},
	"node/url.mjs": {
		{"class Url {", "class Url { protocol; slashes; auth; host; port; hostname; hash; search; query; pathname; path;"}, // Node's order
		{"[DeprecationWarning] [unenv] [node:url] ", "DeprecationWarning "},
	},
	"dist/inspect.js": {
		{"Reflect.getPrototypeOf(Reflect.getPrototypeOf(async function*(){}).prototype)", "{}"},
		{`["Atomics",`, "["},
		{"getPromiseDetails:()=>[g,void 0]",
			"getPromiseDetails(t){const [state,result]=" + internals + ".promiseDetails(t);return [[g,null,h][state],result]}"},
		{"getProxyDetails:y.getProxyDetails",
			"getProxyDetails(t,both=true){const details=" + internals + ".proxyDetails(t);return both?details:details?.[0]}"},
		{"previewEntries:t=>[[],!1]", "previewEntries:" + internals + ".previewEntries"},
		{"isBigIntObject:E}", "isBigIntObject:E,isExternal:()=>false,..." + internals + ".types}"},
		{"if(t.seen.includes(e))", internals + ".refuseOpaque(e);$&"},
		{"isStackOverflowError:function(t){", "$&return false;"}, // it would cause one, which no script can catch
		// The global object has only the properties that the script has used.
		{"new Mt(f(yt(ve),", `new Mt(f("` + builtInClasses + `".split(" "),`},
	},
}

// resumeAfterAwait is the fault in esbuild's async generators that package guest corrects in users' scripts.
var resumeAfterAwait = regexp.MustCompile(`==="return"(\?k\d*:"next",(v\d*\[1\])\?)`)

func (l nodeLibrary) bundle(t *testing.T) []byte {
	modules, err := filepath.Abs(prereq.NodeModules(t, "."))
	if err != nil {
		t.Fatal(err)
	}
	// The platform installs these patches of built-in objects only for a user's script that names them.
	const patches = `require("./stacktrace.cjs"); require("./dispose.cjs");`
	source := fmt.Sprintf("%s module.exports = require(%q)%s", patches, "./"+l.entry, l.member)
	result := api.Build(api.BuildOptions{
		Stdin:         &api.StdinOptions{Contents: source, ResolveDir: modules},
		AbsWorkingDir: modules, Bundle: true, Format: api.FormatCommonJS, Platform: api.PlatformBrowser,
		Target: api.ES2022, Supported: map[string]bool{"async-generator": false, "for-await": false},
		MinifyWhitespace: true, LegalComments: api.LegalCommentsEndOfFile, LineLimit: 200,
		Banner:  map[string]string{"js": generatedBanner(t, strings.Fields(l.licenses)...)},
		Plugins: []api.Plugin{{Name: "platform", Setup: importFromPlatform}, {Name: "corrections", Setup: correctSources}},
	})
	if len(result.Errors) > 0 {
		t.Fatal(api.FormatMessages(result.Errors, api.FormatMessagesOptions{}))
	}
	return resumeAfterAwait.ReplaceAll(result.OutputFiles[0].Contents, []byte(`==="return"&&$2$1`))
}

func importFromPlatform(b api.PluginBuild) {
	b.OnResolve(api.OnResolveOptions{Filter: ".*"}, func(a api.OnResolveArgs) (api.OnResolveResult, error) {
		switch {
		case platformImports[a.Path] != "":
			return api.OnResolveResult{Path: a.Path, Namespace: "platform"}, nil
		case a.Namespace == "platform" || filepath.Ext(a.Path) == ".cjs":
			return api.OnResolveResult{Path: a.Path, External: true}, nil
		}
		return api.OnResolveResult{}, nil
	})
	b.OnLoad(api.OnLoadOptions{Filter: ".*", Namespace: "platform"}, func(a api.OnLoadArgs) (api.OnLoadResult, error) {
		return api.OnLoadResult{Contents: new("module.exports = " + platformImports[a.Path])}, nil
	})
}

func correctSources(b api.PluginBuild) {
	for file, replacements := range corrections {
		b.OnLoad(api.OnLoadOptions{Filter: regexp.QuoteMeta(file) + "$"}, func(a api.OnLoadArgs) (api.OnLoadResult, error) {
			data, err := os.ReadFile(a.Path)
			source := string(data)
			for _, r := range replacements {
				if err == nil && !strings.Contains(source, r[0]) {
					err = fmt.Errorf("%s lacks %q; check whether it still needs that correction", file, r[0])
				}
				source = strings.ReplaceAll(source, r[0], strings.ReplaceAll(r[1], "$&", r[0]))
			}
			return api.OnLoadResult{Contents: &source}, err
		})
	}
}
