package web

// This file provides Node's modules and globals. Only what a script of ours implements or selects is
// exported as working code. scripts/node-modules.cjs turns every other export of Node into an error.

import (
	_ "embed"
	"encoding/json"
	"strings"
	"sync"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/loaders/js/internal/syntax"
)

// NodeRequire is the global function through which a bundle gets one of Node's modules.
const NodeRequire = "__cocacheNodeModule"

// nodeHost is a Host that supports the parts of Node that depend on the script and its calls.
type nodeHost interface {
	// Environment returns a new object with the script's settings.
	Environment() goja.Value
	// Stores returns the value that SetStores has set for the current asynchronous context, or nil.
	Stores() goja.Value
	SetStores(goja.Value)
	// QueueTick runs a callback of process.nextTick.
	QueueTick(callback func())
}

func nodeParts() []part {
	return []part{
		{name: "node-modules", globals: []string{NodeRequire}, natives: nodeModuleNatives},
		{name: "node-unsupported", globals: []string{"WebSocket"}, natives: gapNatives},
		{name: "features", globals: []string{syntax.FeatureTestGlobal}},
		{name: "node-async", globals: []string{"AsyncLocalStorage", "AsyncResource"}, natives: nodeHostNatives},
		{name: "node-process", globals: []string{"process"}, natives: nodeHostNatives},
		{name: "node-timers", globals: []string{"setImmediate", "clearImmediate"}},
		{name: "node-buffer", globals: []string{"Buffer"}, natives: bufferNatives},
		{name: "node-crypto", natives: nodeCryptoNatives},
		{name: "node-keys", natives: nodeKeyNatives},
		{name: "node-util", natives: nodeUtilNatives},
		{name: "node-arguments"},
		{name: "node-assert"},
		{name: "node-decoder"},
		{name: "node-events"},
		{name: "node-floats"},
		{name: "node-stream"},
		{name: "node-buffer.gen.js"},
		{name: "node-events.gen.js"},
		{name: "node-inspect.gen.js"},
		{name: "node-path.gen.js"},
		{name: "node-punycode.gen.js"},
		{name: "node-querystring.gen.js"},
		{name: "node-stream.gen.js"},
		{name: "node-url.gen.js"},
	}
}

//go:embed scripts/node-exports.gen.json
var nodeExportsJSON []byte

// nodeExports describes the exports of each of Node's modules. node-modules.cjs has the format.
var nodeExports = sync.OnceValue(func() (modules map[string]json.RawMessage) {
	if err := json.Unmarshal(nodeExportsJSON, &modules); err != nil {
		panic(err)
	}
	return modules
})

// IsNodeModule reports whether an import specifier names a module that NodeRequire returns.
func IsNodeModule(specifier string) bool {
	return nodeExports()[strings.TrimPrefix(specifier, "node:")] != nil
}

// refusedProcessMethods exist and throw.
const refusedProcessMethods = "abort chdir dlopen eventNames exit getActiveResourcesInfo getMaxListeners " +
	"hasUncaughtExceptionCaptureCallback kill listenerCount listeners loadEnvFile openStdin rawListeners reallyExit " +
	"setSourceMapsEnabled setUncaughtExceptionCaptureCallback"

var processWord = lazy.Regexp(`\bprocess\b`)

// HiddenStandIns returns the names under which a script's feature tests must not find a function of Node's that only throws.
func (p *Platform) HiddenStandIns(script string) (names []string) {
	if p.ShowsStandIns {
		return nil
	}
	if strings.Contains(script, "process") && processWord().MatchString(script) {
		names = strings.Fields(refusedProcessMethods)
	}
	if strings.Contains(script, "Console") {
		names = append(names, "Console")
	}
	if !strings.Contains(script, NodeRequire) {
		return names
	}
	for module, description := range nodeExports() {
		if root, _, _ := strings.Cut(module, "/"); strings.Contains(script, root+`"`) || strings.Contains(script, module+`"`) {
			var exports struct{ Functions []string }
			if err := json.Unmarshal(description, &exports); err != nil {
				panic(err)
			}
			names = append(names, exports.Functions...)
		}
	}
	return append(names, "fromWeb", "toWeb")
}

func nodeModuleNatives(r *Realm) members {
	return members{
		"showsStandIns": r.platform.ShowsStandIns,
		"isBuiltin":     IsNodeModule,
		"exportsOf": func(module string) goja.Value {
			return r.parseJSON(goja.FunctionCall{Arguments: []goja.Value{r.rt.ToValue(string(nodeExports()[module]))}})
		},
	}
}

func nodeUtilNatives(r *Realm) members {
	return members{
		"isWebClass": func(name string) bool { return r.platform.byGlobal[name] != "" },
		"classOf":    func(o *goja.Object) string { return o.ClassName() },
		"proxyDetails": func(c goja.FunctionCall) goja.Value {
			proxy, ok := scriptProxyOf(c.Argument(0))
			if !ok {
				return goja.Undefined()
			}
			return r.rt.NewArray(proxy.Target(), proxy.Handler())
		},
		"promiseDetails": func(c goja.FunctionCall) goja.Value {
			promise, ok := exported[*goja.Promise](c.Argument(0))
			if !ok {
				return goja.Undefined()
			}
			return r.rt.NewArray(int(promise.State()), promise.Result())
		},
	}
}

func nodeHostNatives(r *Realm) members {
	host, ok := r.host.(nodeHost)
	if !ok {
		panic(r.rt.NewTypeError("process and AsyncLocalStorage are available only in a loader"))
	}
	return members{
		"environment": host.Environment,
		"refused":     refusedProcessMethods,
		"stores":      host.Stores,
		"setStores":   host.SetStores,
		"queueTick": func(c goja.FunctionCall) goja.Value {
			callback := r.nativeOf(c.Argument(0))
			host.QueueTick(func() { callback(goja.FunctionCall{This: goja.Undefined()}) })
			return goja.Undefined()
		},
	}
}
