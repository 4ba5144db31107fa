package guest

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"github.com/cocache/cocache/runtime/loader"
)

// maxDiagnostics limits the errors, and the warnings, reported for one script.
const maxDiagnostics = 20

// Bundle combines the script in the file entry and its imports into one script for
// Compile. It writes nothing: output is only the path to which the file names in
// the inline source map are relative.
//
// Bundle reads any file that the script imports, so a service must not call it on a
// tenant's code.
func Bundle(entry, output string, minify bool) (script []byte, warnings []string, err error) {
	if _, err := languageOf(entry); err != nil {
		return nil, nil, err
	}
	options := api.BuildOptions{
		EntryPoints: []string{entry}, Outfile: output, Bundle: true, Metafile: true, LogLevel: api.LogLevelSilent,
		Format: api.FormatESModule, Target: api.ESNext, Charset: api.CharsetUTF8,
		// Packages select their builds for edge runtimes by these conditions and "browser".
		Platform: api.PlatformBrowser, Conditions: []string{"workerd", "worker", "edge-light", "module"},
		Define:    map[string]string{"process.env.NODE_ENV": `"production"`, "global": "globalThis"},
		Sourcemap: api.SourceMapInline, SourcesContent: api.SourcesContentExclude,
		MinifyWhitespace: minify, MinifySyntax: minify, MinifyIdentifiers: minify,
		Plugins: []api.Plugin{{Name: nodeNamespace, Setup: resolveNodeBuiltins}, {Name: "aws-xml", Setup: usePortableXMLParser}},
	}
	result := api.Build(options)
	if len(result.Errors) == 0 {
		commonJS, err := inspectEntry(result.Metafile, output)
		if err != nil {
			return nil, nil, fmt.Errorf("bundle %s: %w", entry, err)
		}
		if commonJS { // as an ES module it would have only a default export
			options.Format = api.FormatCommonJS
			result = api.Build(options)
		}
	}
	if len(result.Errors) > 0 {
		return nil, nil, fmt.Errorf("bundle %s:\n%s", entry, strings.Join(diagnostics(result.Errors), "\n"))
	}
	return result.OutputFiles[0].Contents, diagnostics(result.Warnings), nil
}

// inspectEntry reports whether the entry point is a CommonJS module. It rejects one
// without exports, whose load function the bundler has removed as unused, and an output
// file that is one of the sources.
func inspectEntry(metafile, output string) (commonJS bool, err error) {
	var meta struct {
		Inputs  map[string]struct{ Format string }
		Outputs map[string]struct {
			EntryPoint string
			Exports    []string
		}
	}
	if err := json.Unmarshal([]byte(metafile), &meta); err != nil {
		return false, fmt.Errorf("decode the bundler's metafile: %w", err)
	}
	if target, err := os.Stat(output); err == nil {
		for input := range meta.Inputs {
			if source, err := os.Stat(input); err == nil && os.SameFile(source, target) {
				return false, fmt.Errorf("the output %s would overwrite a source file; choose another name", output)
			}
		}
	}
	for _, out := range meta.Outputs {
		if len(out.Exports) > 0 {
			return meta.Inputs[out.EntryPoint].Format == "cjs", nil
		}
	}
	return false, errors.New("the script has no exports; write: export default { load(key, ctx) { … } }")
}

func diagnostics(messages []api.Message) []string {
	var lines []string
	for _, m := range messages {
		text := m.Text
		if strings.HasPrefix(text, "Could not resolve") {
			text += "; check the path, or install the package with npm"
		}
		if at := m.Location; at != nil {
			text = fmt.Sprintf("%s:%d:%d: %s", at.File, at.Line, at.Column+1, text)
		}
		lines = append(lines, loader.Clean(text))
	}
	return truncateDiagnostics(lines)
}

func truncateDiagnostics(lines []string) []string {
	if more := len(lines) - maxDiagnostics; more > 0 {
		return append(lines[:maxDiagnostics], fmt.Sprintf("and %d more", more))
	}
	return lines
}

// usePortableXMLParser undoes one "browser" substitution of the AWS SDK. Its browser parser
// needs DOMParser, whereas its default parser runs anywhere.
func usePortableXMLParser(b api.PluginBuild) {
	b.OnLoad(api.OnLoadOptions{Filter: `/@aws-sdk/xml-builder/.*/xml-parser\.browser\.js$`}, func(a api.OnLoadArgs) (api.OnLoadResult, error) {
		source, err := os.ReadFile(strings.TrimSuffix(a.Path, ".browser.js") + ".js")
		return api.OnLoadResult{Contents: new(string(source))}, err
	})
}

// nodeNamespace is the esbuild namespace of the modules that stand in for Node's.
const nodeNamespace = "node-builtin"

// resolveNodeBuiltins rejects a static import of a built-in module of Node. Packages often
// call require or import() only after detecting Node, so those throw when they run instead.
func resolveNodeBuiltins(b api.PluginBuild) {
	b.OnResolve(api.OnResolveOptions{Filter: `^[a-z]`}, func(a api.OnResolveArgs) (api.OnResolveResult, error) {
		if a.PluginData != nil || a.Kind == api.ResolveEntryPoint || !isNodeBuiltin(a.Path) {
			return api.OnResolveResult{}, nil
		}
		// An installed package of that name, or the importer's "browser" field, takes precedence.
		// PluginData stops the recursion.
		found := b.Resolve(a.Path, api.ResolveOptions{Importer: a.Importer, ResolveDir: a.ResolveDir, Kind: a.Kind, PluginData: true})
		switch {
		case len(found.Errors) == 0:
			return api.OnResolveResult{}, nil
		case a.Kind == api.ResolveJSImportStatement:
			return api.OnResolveResult{}, importError(a.Path)
		}
		warning := fmt.Sprintf("%.100q is a built-in module of Node; this import throws if it is executed", a.Path)
		return api.OnResolveResult{Path: a.Path, Namespace: nodeNamespace, Warnings: []api.Message{{Text: warning}}}, nil
	})
	b.OnLoad(api.OnLoadOptions{Filter: ".*", Namespace: nodeNamespace}, func(a api.OnLoadArgs) (api.OnLoadResult, error) {
		message, err := json.Marshal(importError(a.Path).Error())
		return api.OnLoadResult{Contents: new("throw new Error(" + string(message) + ")")}, err
	})
}

// importError explains why a script cannot import a module at run time.
func importError(module string) error {
	if isNodeBuiltin(module) {
		return fmt.Errorf("import %.100q: Node's built-in modules are unavailable; use web APIs such as fetch and crypto.subtle", module)
	}
	return fmt.Errorf("import %.100q: a loader is one file; bundle it with \"cocache-run loader build\"", module)
}

// nodeBuiltins are the modules of Node that can be imported without the "node:" prefix.
var nodeBuiltins = strings.Fields(`assert async_hooks buffer child_process cluster console constants crypto dgram
	diagnostics_channel dns domain events fs http http2 https inspector module net os path perf_hooks process punycode
	querystring readline repl stream string_decoder sys timers tls trace_events tty url util v8 vm wasi worker_threads zlib`)

func isNodeBuiltin(module string) bool {
	root, _, _ := strings.Cut(module, "/")
	return strings.HasPrefix(module, "node:") || slices.Contains(nodeBuiltins, root)
}
