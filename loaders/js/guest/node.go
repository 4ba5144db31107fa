package guest

// This file resolves imports of Node's built-in modules while a script is bundled. The project's own
// copy of the package unenv implements them.

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// nodeNamespace is the esbuild namespace of the modules that stand in for Node's.
const nodeNamespace = "node-builtin"

// unenvLayouts are the specifiers of a module in unenv 2 and unenv 1.
var unenvLayouts = []string{"unenv/node/%s", "unenv/runtime/node/%s/index"}

// nodeResolver is an esbuild plugin. root is the directory of the entry point.
type nodeResolver struct{ root string }

func (n nodeResolver) setup(b api.PluginBuild) {
	b.OnResolve(api.OnResolveOptions{Filter: `^[a-z]`}, func(a api.OnResolveArgs) (api.OnResolveResult, error) {
		return n.resolve(b, a)
	})
	b.OnLoad(api.OnLoadOptions{Filter: ".*", Namespace: nodeNamespace}, n.load)
}

// resolve rejects a static import that unenv does not provide. Packages often call require or import()
// only after detecting Node, so those throw when they run instead.
func (n nodeResolver) resolve(b api.PluginBuild, a api.OnResolveArgs) (api.OnResolveResult, error) {
	if a.PluginData != nil || a.Kind == api.ResolveEntryPoint || !isNodeBuiltin(a.Path) {
		return api.OnResolveResult{}, nil
	}
	// An installed package of that name, or the importer's "browser" field, takes precedence.
	// PluginData stops the recursion.
	own := b.Resolve(a.Path, api.ResolveOptions{Importer: a.Importer, ResolveDir: a.ResolveDir, Kind: a.Kind, PluginData: true})
	if len(own.Errors) == 0 {
		return api.OnResolveResult{}, nil
	}
	module := strings.TrimPrefix(a.Path, "node:")
	for _, layout := range unenvLayouts {
		specifier := fmt.Sprintf(layout, module)
		found := b.Resolve(specifier, api.ResolveOptions{ResolveDir: n.root, Kind: api.ResolveJSImportStatement})
		switch {
		case len(found.Errors) > 0:
		case a.Kind == api.ResolveJSRequireCall: // it gets the default export, such as the class EventEmitter
			return api.OnResolveResult{Path: "require " + module, Namespace: nodeNamespace, PluginData: specifier}, nil
		default:
			return api.OnResolveResult{Path: found.Path}, nil
		}
	}
	if a.Kind == api.ResolveJSImportStatement {
		return api.OnResolveResult{}, importError(a.Path)
	}
	warning := fmt.Sprintf("%.100q is a built-in module of Node; this import throws if it is executed, unless you install unenv", a.Path)
	return api.OnResolveResult{Path: a.Path, Namespace: nodeNamespace, Warnings: []api.Message{{Text: warning}}}, nil
}

func (n nodeResolver) load(a api.OnLoadArgs) (api.OnLoadResult, error) {
	if specifier, ok := a.PluginData.(string); ok {
		return api.OnLoadResult{Contents: new(fmt.Sprintf("import m from %q; module.exports = m", specifier)), ResolveDir: n.root}, nil
	}
	message, err := json.Marshal(importError(a.Path).Error())
	return api.OnLoadResult{Contents: new("throw new Error(" + string(message) + ")")}, err
}

// importError explains why a script cannot import a module at run time.
func importError(module string) error {
	if isNodeBuiltin(module) {
		return fmt.Errorf(`import %.100q: Node's built-in modules are unavailable unless the package unenv provides them; `+
			`run "npm install unenv@2.0.0-rc.25" and bundle the script, or use web APIs such as fetch and crypto.subtle`, module)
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
