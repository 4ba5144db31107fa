package guest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/dop251/goja"
	"github.com/dop251/goja/ast"
	"github.com/dop251/goja/parser"
	"github.com/evanw/esbuild/pkg/api"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/loaders/js/internal/featuretest"
	"github.com/cocache/cocache/loaders/js/internal/nesting"
	"github.com/cocache/cocache/loaders/js/internal/surrogates"
	"github.com/cocache/cocache/loaders/js/web"
	"github.com/cocache/cocache/runtime/loader"
)

// maxSource bounds a script: neither compiler can be interrupted.
const maxSource = 4 << 20

// The script becomes the body of a function, so that its top level is not the
// global one and a plain `function load` can be found.
const (
	head = "(function (exports, module) {"
	tail = ";return {" + plainFunctions + "};\n})"

	plainFunctions = `load: typeof load === "function" ? load : undefined, ` +
		`loadAll: typeof loadAll === "function" ? loadAll : undefined`
)

// Program is a compiled script. It holds no script state and may be used by many
// calls at once.
type Program struct {
	main     *goja.Program
	platform *web.Platform

	hasFetchListener bool
	gapWarnings      *gapWarnings
}

// SyntaxError is a script that cannot be compiled.
type SyntaxError struct {
	File         string
	Line, Column int // from 1
	Message      string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("%s:%d:%d: %s", e.File, e.Line, e.Column, e.Message)
}

// Compile compiles TypeScript or JavaScript, with or without ES module syntax,
// by the extension of name. The first error ends it, as a *SyntaxError.
func Compile(name string, source []byte) (*Program, error) {
	if len(source) > maxSource {
		return nil, fmt.Errorf("compile %s: the script is larger than the limit of 4MiB", name)
	}
	language, err := languageOf(name)
	if err != nil {
		return nil, err
	}
	if err := checkNesting(nesting.Engine, name, source); err != nil {
		return nil, err
	}
	code, mapping, err := translate(name, source, language)
	if err != nil {
		return nil, err
	}
	platform := web.NewPlatformFor(code) // first, because it configures the regular expression engine
	platform.ShowsStandIns = expectsStandIns(source)
	main, err := compileCode(name, code, mapping, platform)
	if err != nil {
		return nil, err
	}
	return &Program{main: main, platform: platform, hasFetchListener: fetchListener().MatchString(code), gapWarnings: new(gapWarnings)}, nil
}

// CheckNesting returns a *SyntaxError if a script nests more deeply than new code may. Compile has
// higher limits, so that scripts that are already in use keep running.
func CheckNesting(name string, source []byte) error {
	return checkNesting(nesting.NewCode, name, source)
}

// checkNesting must precede every use of a compiler.
func checkNesting(limits nesting.Limits, name string, source []byte) error {
	if v := limits.CheckCode(string(source)); v != nil {
		return &SyntaxError{File: name, Line: v.Line, Column: v.Column, Message: v.Message}
	}
	return nil
}

// translate checks a script's imports and transforms it. For the common case, a module that
// cannot have imports, it skips the bundler, which takes as long as the transformation.
func translate(name string, source []byte, language api.Loader) (code string, mapping []byte, err error) {
	const moduleMarker = "__toCommonJS" // esbuild emits this helper only for ES modules
	mentions := func(word string) bool { return bytes.Contains(source, []byte(word)) }
	if mentions("export ") && !mentions("import") && !mentions("from") && !mentions(moduleMarker) {
		if code, mapping, err := transform(name, source, language, true); err == nil && strings.Contains(code, moduleMarker) {
			return code, mapping, nil
		}
	}
	module, err := refuseImports(name, source, language)
	if err != nil {
		return "", nil, err
	}
	return transform(name, source, language, module)
}

// languageOf goes by the extension. What an inline script is called has none, though the
// namespace in it may have a point: "eu.users (inline)".
func languageOf(name string) (api.Loader, error) {
	ext := strings.ToLower(path.Ext(name))
	if strings.Contains(ext, " ") {
		ext = ""
	}
	switch ext {
	case ".ts", ".mts", ".cts":
		return api.LoaderTS, nil
	case ".js", ".mjs", ".cjs", "":
		return api.LoaderJS, nil
	case ".jsx", ".tsx":
		return api.LoaderNone, fmt.Errorf(`compile %s: JSX needs its runtime; bundle the script with "cocache-run loader build"`, name)
	default:
		return api.LoaderNone, fmt.Errorf("compile %s: the file extension must be .ts, .mts, .tsx, .js, .mjs or .jsx, not %s", name, ext)
	}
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

// transform lowers a script to the syntax that goja supports. Positions follow the script's
// inline source map if that is usable.
func transform(name string, source []byte, language api.Loader, module bool) (code string, mapping []byte, err error) {
	code, mapping, err = lower(name, string(source), language, module)
	if bytes.Contains(source, []byte("sourceMappingURL=")) && (err != nil || emptyMappings().Match(mapping)) {
		return lower(name, string(source)+ignoreInputMap, language, module)
	}
	return code, mapping, err
}

func lower(name, source string, language api.Loader, module bool) (string, []byte, error) {
	banner := head
	if module {
		banner += `"use strict";`
	}
	options := api.TransformOptions{
		Loader: language, Sourcefile: name, Format: api.FormatCommonJS, Platform: api.PlatformNeutral, Target: api.ES2017,
		// A lowered pattern would be compiled each time it is evaluated.
		Supported:   map[string]bool{"bigint": true, "regexp-unicode-property-escapes": true, "dynamic-import": false},
		TreeShaking: api.TreeShakingFalse, LegalComments: api.LegalCommentsNone, Charset: api.CharsetUTF8,
		LogLevel: api.LogLevelSilent, Banner: banner, Footer: tail, TsconfigRaw: "{}",
		Sourcemap: api.SourceMapExternal, SourcesContent: api.SourcesContentExclude,
	}
	r := api.Transform(source, options)
	if usesTopLevelAwait(r.Errors) {
		r = transformAsync(source, options)
	}
	if len(r.Errors) > 0 {
		return "", nil, syntaxError(name, r.Errors[0])
	}
	return addAsyncPrototypes(fixAsyncGenerators(rejectDynamicImports(withoutHelpers(string(r.Code))))), r.Map, nil
}

func syntaxError(name string, m api.Message) error {
	e := &SyntaxError{File: name, Line: 1, Column: 1, Message: loader.Clean(m.Text)}
	if m.Location != nil {
		e.Line, e.Column = m.Location.Line, m.Location.Column+1
	}
	return e
}

// parseCode parses transformed code. It never opens a source map that the script names.
func parseCode(name, code string, mapping []byte) (*ast.Program, error) {
	positions, err := parseSourceMap(name, mapping)
	if err != nil {
		return nil, fmt.Errorf("compile %s: %w", name, err)
	}
	tree, err := goja.Parse(generatedName, code, parser.WithDisableSourceMaps)
	if err != nil {
		if syntax, ok := errors.AsType[*goja.CompilerSyntaxError](err); ok && syntax.File != nil {
			syntax.File.SetSourceMap(positions)
		}
		return nil, engineError(name, err)
	}
	tree.File.SetSourceMap(positions)
	return tree, nil
}

func compileCode(name, code string, mapping []byte, platform *web.Platform) (*goja.Program, error) {
	if strings.Contains(code, "eval(") {
		code = surrogates.RewriteCode("", code, "")
	}
	tree, err := parseCode(name, code, mapping)
	if err != nil {
		return nil, err
	}
	hideNameHelper(tree, code)
	surrogates.RewriteLiterals(tree)
	featuretest.Rewrite(tree, platform.HiddenStandIns(code))
	nameMissingImports(tree)
	if err := fixNewTarget(tree); err != nil {
		return nil, engineError(name, err)
	}
	program, err := goja.CompileAST(tree, false)
	if err != nil {
		return nil, engineError(name, err)
	}
	return program, nil
}

// patternError finds the cause in goja's message, which repeats the pattern three times.
var patternError = lazy.Regexp("^Invalid regular expression .*error parsing regexp: (.*?) in `.*")

// engineError is what only the engine finds wrong, such as a regular
// expression that it does not know.
func engineError(name string, err error) error {
	var compiler *goja.CompilerSyntaxError
	if errors.As(err, &compiler) && compiler.File != nil {
		p := compiler.File.Position(compiler.Offset)
		if p.Filename != "" && p.Filename != generatedName && path.Base(p.Filename) != path.Base(name) {
			name = p.Filename // a source of a bundle
		}
		return &SyntaxError{File: name, Line: p.Line, Column: p.Column + 1, Message: loader.Clean(patternError().ReplaceAllString(compiler.Message, "invalid regular expression: $1"))}
	}
	return fmt.Errorf("compile %s: %s", name, loader.Clean(err.Error()))
}
