package guest

// This file has esbuild turn a script into code that goja can parse.

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/runtime/loader"
)

// The script becomes the body of a function, so that its top level is not the
// global one and a plain `function load` can be found.
const (
	head = "(function (exports, module) {"
	tail = ";return {" + plainFunctions + "};\n})"

	plainFunctions = `load: typeof load === "function" ? load : undefined, ` +
		`loadAll: typeof loadAll === "function" ? loadAll : undefined`
)

// input is a script to be transformed.
type input struct {
	name     string
	source   []byte
	language api.Loader
	// lowered has esbuild's names of the syntax to rewrite although goja has it.
	lowered []string
}

// nullishSyntax is ?., ?? and the logical assignments. esbuild writes them as conditions, which are slower.
var nullishSyntax = []string{"optional-chain", "nullish-coalescing", "logical-assignment"}

var freezesThis = lazy.Regexp(`\.(freeze|seal|preventExtensions)\(this\)`)

func (in input) mentions(text string) bool { return bytes.Contains(in.source, []byte(text)) }

// translate checks a script's imports and transforms it. For the common case, a module that
// cannot have imports, it skips the bundler, which takes as long as the transformation.
func (in input) translate() (code string, mapping []byte, err error) {
	const moduleMarker = "__toCommonJS" // esbuild emits this helper only for ES modules
	if in.mentions("export ") && !in.mentions("import") && !in.mentions("from") && !in.mentions(moduleMarker) {
		if code, mapping, err := in.transform(true); err == nil && strings.Contains(code, moduleMarker) {
			return code, mapping, nil
		}
	}
	module, err := refuseImports(in.name, in.source, in.language)
	if err != nil {
		return "", nil, err
	}
	return in.transform(module)
}

// refuseImports lets the bundler look for imports and fails at the first one.
// Only it knows which imports TypeScript erases; what it builds is dropped,
// since bundling would rename and remove. It reports whether the script is an
// ES module, whose code is strict.
func refuseImports(name string, source []byte, language api.Loader) (module bool, err error) {
	refuse := api.Plugin{Name: "one-file", Setup: func(b api.PluginBuild) {
		b.OnResolve(api.OnResolveOptions{Filter: ".*"}, func(a api.OnResolveArgs) (api.OnResolveResult, error) {
			switch a.Kind {
			case api.ResolveJSImportStatement, api.ResolveJSDynamicImport:
				if strings.HasPrefix(a.Path, "cloudflare:") {
					return api.OnResolveResult{}, cloudflareError(a.Path)
				}
				return api.OnResolveResult{}, importError(a.Path)
			}
			return api.OnResolveResult{Path: a.Path, External: true}, nil
		})
	}}
	r := api.Build(api.BuildOptions{
		Stdin:  &api.StdinOptions{Contents: string(source), Sourcefile: name, Loader: language},
		Bundle: true, Write: false, LogLevel: api.LogLevelSilent, Plugins: []api.Plugin{refuse}, Format: api.FormatESModule,
		Target: api.ESNext, TsconfigRaw: "{}", Platform: api.PlatformNeutral, Metafile: true,
	})
	for _, m := range r.Errors {
		// Other errors are found again, with better words, by transform.
		if m.PluginName != "" {
			return false, syntaxError(name, m)
		}
	}
	var meta struct {
		Inputs map[string]struct{ Format string }
	}
	if len(r.Errors) == 0 {
		if err := json.Unmarshal([]byte(r.Metafile), &meta); err != nil {
			return false, fmt.Errorf("compile %s: decode the compiler's metafile: %w", name, err)
		}
	}
	for _, input := range meta.Inputs {
		module = module || input.Format == "esm"
	}
	return module, nil
}

// transform lowers a script to the syntax that goja parses. Positions follow the script's
// inline source map if that is usable.
func (in input) transform(module bool) (code string, mapping []byte, err error) {
	code, mapping, err = in.lower(string(in.source), module)
	if in.mentions("sourceMappingURL=") && (err != nil || emptyMappings().Match(mapping)) {
		return in.lower(string(in.source)+ignoreInputMap, module)
	}
	return code, mapping, err
}

func (in input) lower(source string, module bool) (string, []byte, error) {
	banner := head
	if module {
		banner += `"use strict";`
	}
	options := api.TransformOptions{
		Loader: in.language, Sourcefile: in.name, Format: api.FormatCommonJS, Platform: api.PlatformNeutral, Target: api.ES2022,
		Supported: map[string]bool{
			"dynamic-import": false, "import-meta": false, "top-level-await": false, "arbitrary-module-namespace-names": false,
			// These literals become calls of RegExp. That adds the flag d, and a pattern that goja rejects fails only if it is used.
			"regexp-match-indices": false, "regexp-dot-all-flag": false, "regexp-lookbehind-assertions": false, "regexp-named-capture-groups": false,
		},
		TreeShaking: api.TreeShakingFalse, LegalComments: api.LegalCommentsNone, Charset: api.CharsetUTF8,
		LogLevel: api.LogLevelSilent, Banner: banner, Footer: tail, TsconfigRaw: "{}",
		Sourcemap: api.SourceMapExternal, SourcesContent: api.SourcesContentExclude,
	}
	for _, syntax := range in.lowered {
		options.Supported[syntax] = false
	}
	if in.mentions("(this)") && freezesThis().Match(in.source) { // goja cannot add a subclass's private members to such an object
		for _, syntax := range []string{"class-private-field", "class-private-method", "class-private-accessor"} {
			options.Supported[syntax] = false
		}
	}
	if !isBundle(in.source, false) { // the commands bundle every script, and it must compute the same without that
		options.KeepNames = !in.mentions(nameHelperText) && !in.mentions(`,"name",{value`) // another bundler may have kept them
		options.Define = map[string]string{"global": "globalThis"}
	}
	r := api.Transform(source, options)
	if usesTopLevelAwait(r.Errors) {
		r = transformAsync(source, options)
	}
	if len(r.Errors) > 0 {
		return "", nil, syntaxError(in.name, r.Errors[0])
	}
	return rejectDynamicImports(withoutHelpers(string(r.Code))), r.Map, nil
}

func syntaxError(name string, m api.Message) error {
	e := &SyntaxError{File: name, Line: 1, Column: 1, Message: loader.Clean(m.Text)}
	if m.Location != nil {
		e.Line, e.Column = m.Location.Line, m.Location.Column+1
	}
	return e
}
