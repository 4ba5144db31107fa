package web

import (
	"path"

	"github.com/cocache/cocache/loaders/js/internal/workaround"
)

// part is a group of APIs that is installed in a runtime on first use.
type part struct {
	// name identifies the part. If scripts/<name>.cjs exists, it runs as a
	// CommonJS module, and other scripts load it with require("./<name>.cjs").
	name string
	// globals are the exports that become global variables. Reading one
	// installs the part.
	globals []string
	// natives builds what the script gets from require("native"). For a part
	// without a script, these are the exports.
	natives func(*Realm) members
	// installed runs once the exports are available. It may be nil.
	installed func(*Realm)
	// triggers are for parts that patch built-in objects. The part is installed
	// before any loader whose source contains one of these strings.
	triggers []string
	// detect is a trigger that needs more than a substring. It may be nil.
	detect func(script string) bool
}

// script returns the path of the part's script. The names of generated scripts
// include their extension.
func (p part) script() string {
	if path.Ext(p.name) != "" {
		return "scripts/" + p.name
	}
	return "scripts/" + p.name + ".cjs"
}

// members are the properties of an object, converted by goja.Runtime.ToValue.
type members map[string]any

func parts() []part { return append(standardParts(), nodeParts()...) }

func standardParts() []part {
	return []part{
		{name: "webidl"},
		{name: "instance"},
		{name: "nameindex"},
		{name: "exception", globals: []string{"DOMException"}},
		{name: "base64", globals: []string{"atob", "btoa"}, natives: base64Natives},
		{name: "scope", globals: []string{"self", "Navigator", "navigator", "queueMicrotask", "reportError"}, natives: scopeNatives},
		{name: "performance", globals: []string{"Performance", "performance"}, natives: scopeNatives},
		{name: "console", natives: consoleNatives},
		{name: "clone", globals: []string{"structuredClone"}, natives: cloneNatives},

		// Events.
		{name: "events", globals: []string{"Event", "EventTarget"}, natives: scopeNatives},
		{name: "abort", globals: []string{"AbortController", "AbortSignal"}},
		{name: "messages", globals: []string{"CustomEvent", "ErrorEvent", "MessageEvent", "PromiseRejectionEvent", "MessageChannel", "MessagePort"}},

		// Bytes, text and streams.
		{name: "bytes", natives: bytesNatives},
		{name: "encoding", globals: []string{"TextEncoder", "TextDecoder"}, natives: classNatives(textEncoderClass, textDecoderClass)},
		{name: "blob", globals: []string{"Blob", "File"}},
		{name: "transforms", globals: []string{"TextEncoderStream", "TextDecoderStream", "CompressionStream", "DecompressionStream"}, natives: compressionNatives},
		{name: "streams.gen.js"},
		{name: "streams", installed: (*Realm).openStreams, globals: []string{
			"ReadableStream", "ReadableStreamDefaultController", "ReadableStreamDefaultReader",
			"ReadableByteStreamController", "ReadableStreamBYOBReader", "ReadableStreamBYOBRequest",
			"WritableStream", "WritableStreamDefaultController", "WritableStreamDefaultWriter",
			"TransformStream", "TransformStreamDefaultController", "ByteLengthQueuingStrategy", "CountQueuingStrategy",
		}},

		// Fetch.
		{name: "fetch", globals: []string{"fetch"}, natives: fetchNatives},
		{name: "headers", globals: []string{"Headers"}, natives: classNatives(headersClass)},
		{name: "body"},
		{name: "request", globals: []string{"Request"}, natives: classNatives(requestClass)},
		{name: "response", globals: []string{"Response"}, natives: classNatives(responseClass), installed: (*Realm).linkFetchedResponses},
		{name: "caches", globals: []string{"caches"}},
		{name: "formdata", globals: []string{"FormData"}, natives: formDataNatives},

		// URLs and cryptography.
		{name: "urlpattern.gen.js", globals: []string{"URLPattern"}},
		{name: "urlpattern"},
		{name: "url", globals: []string{"URL"}, natives: classNatives(urlClass)},
		{name: "searchparams", globals: []string{"URLSearchParams"}, natives: classNatives(searchParamsClass)},
		{name: "crypto", globals: []string{"crypto", "Crypto"}, natives: cryptoNatives},
		{name: "subtle", globals: []string{"CryptoKey", "SubtleCrypto"}, natives: subtleNatives},

		// Internationalization.
		{name: "intl", globals: []string{"Intl"}, natives: intlNatives},
		{name: "intl-locale", natives: localeNatives},
		{name: "locale", natives: dateNatives, triggers: []string{"toLocale", "localeCompare"}},
		{name: "utc", globals: utcGlobals(), natives: utcNatives},

		// Language features that the engine lacks or gets wrong.
		{name: "define"},
		{name: "constructor"},
		{name: "patterns", globals: []string{"RegExp"}, natives: patternNatives, triggers: []string{"RegExp", ".source", ".compile"}, detect: mayRewriteLiterals},
		{name: "stringpatterns", natives: stringPatternNatives, triggers: []string{"match", "search"}},
		// These wrap the engine's own methods, so they precede regexp and lastmatch. With those or a subclass, all methods call exec.
		{name: "exec", natives: execNatives, triggers: []string{"matchAll"}, detect: repeats(".exec", "RegExp")},
		{name: "test", natives: testNatives, detect: repeats(".test")},
		{name: "match", natives: matchNatives, detect: repeats(".match(", ".search(")},
		{name: "eval", globals: []string{"Function"}, natives: evalNatives, detect: mayCompileCode},
		{name: "regexp", natives: regexpNatives, triggers: []string{"hasIndices", "unicodeSets"}, detect: mayUseNewFlags},
		{name: "unicodesets"},
		{name: "lastmatch", natives: lastMatchNatives, detect: mayReadLastMatch},
		{name: "fromasync", triggers: []string{"fromAsync"}},
		{name: "descriptors", triggers: []string{"getOwnPropertyDescriptors"}},
		{name: "math", globals: []string{"Math"}, natives: mathNatives},
		{name: "sort", natives: sortNatives, triggers: []string{"sort", "Sort"}},
		{name: "operators", globals: []string{workaround.Operators}, natives: operatorNatives},
		{name: "asyncgenerator", globals: []string{workaround.AsyncGenerators}},
		{name: "stacktrace", triggers: []string{"captureStackTrace"}},
		{name: "weak", globals: []string{"WeakRef", "FinalizationRegistry"}},
		{name: "dispose", globals: []string{"DisposableStack", "AsyncDisposableStack", "SuppressedError"}, triggers: []string{"Symbol.dispose", "Symbol.asyncDispose"}},
	}
}
