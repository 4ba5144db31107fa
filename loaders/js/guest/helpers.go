package guest

import (
	"strings"

	"github.com/cocache/cocache/internal/lazy"
)

// The compiler puts helpers into each module that take longer than a small
// loader. Each of these texts is replaced by a shorter one, or by none if nothing
// else names it; later ones are used by earlier ones. Other texts stay as they
// are, and so do the numbers of all lines.
var helpers = []struct{ name, text, instead string }{
	{"__export", `var __export = (target, all) => {
  for (var name in all)
    __defProp(target, name, { get: all[name], enumerable: true });
};`, "var __export = module.define;"},
	// The copy marks the exports for module systems, of which there is none.
	{"__toCommonJS", `var __toCommonJS = (mod) => __copyProps(__defProp({}, "__esModule", { value: true }), mod);`, "var __toCommonJS = (mod) => mod;"},
	{"__copyProps", `var __copyProps = (to, from, except, desc) => {
  if (from && typeof from === "object" || typeof from === "function") {
    for (let key of __getOwnPropNames(from))
      if (!__hasOwnProp.call(to, key) && key !== except)
        __defProp(to, key, { get: () => from[key], enumerable: !(desc = __getOwnPropDesc(from, key)) || desc.enumerable });
  }
  return to;
};`, ""},
	{"__getOwnPropDesc", "var __getOwnPropDesc = Object.getOwnPropertyDescriptor;", ""},
	{"__getOwnPropNames", "var __getOwnPropNames = Object.getOwnPropertyNames;", ""},
	{"__hasOwnProp", "var __hasOwnProp = Object.prototype.hasOwnProperty;", ""},
	{"__defProp", "var __defProp = Object.defineProperty;", ""},
}

func withoutHelpers(code string) string {
	for _, h := range helpers {
		if h.instead != "" || strings.Count(code, h.name) == 1 {
			lines := strings.Repeat("\n", strings.Count(h.text, "\n"))
			code = strings.Replace(code, h.text, h.instead+lines, 1)
		}
	}
	return code
}

// dynamicImport matches the start of what esbuild makes of an import() whose argument is computed, and may have comments.
var dynamicImport = lazy.Regexp(`(Promise\.resolve\(\)\.then\(\(\) => (?:\(\s*(?:(?://.*|/\*(?s:.*?)\*/)\s*)+)?__toESM\d*\()(__)?require\d*\(`)

// rejectDynamicImports makes such an import fail when it runs. Libraries use them to probe for a runtime's own modules.
func rejectDynamicImports(code string) string {
	if !strings.Contains(code, "__toESM") {
		return code
	}
	return dynamicImport().ReplaceAllString(code,
		`$1((name) => { throw new TypeError("import " + name + ": a loader is one file, and a computed import() cannot be bundled"); })(`)
}

// resumeAfterAwait matches the place where esbuild's async generator helper continues
// after an await. The helper's variables get a number if the script uses their names.
var resumeAfterAwait = lazy.Regexp(` === "return" (\? k\d* : "next", (v\d*\[1\]) \? \{ done: )`)

// fixAsyncGenerators lets a finally block continue after an await when the consumer
// stops early. esbuild repeats the return() there, which is right only inside yield*.
func fixAsyncGenerators(code string) string {
	if !strings.Contains(code, ` === "return" `) {
		return code
	}
	return resumeAfterAwait().ReplaceAllString(code, ` === "return" && $2 $1`)
}

// asyncGeneratorPrototypes declares the prototypes of async generator functions, of their generators
// and of all async iterators. esbuild turns the functions into plain ones, which have none of them.
const asyncGeneratorPrototypes = `var __asyncGeneratorFunction = Object.create(Function.prototype, { prototype: { value: ` +
	`Object.create({ [Symbol.asyncIterator]() { return this; } }, { [Symbol.toStringTag]: { value: "AsyncGenerator" } }) } }); `

var (
	asyncGeneratorHelper = lazy.Regexp(`(?s)var __asyncGenerator\d* = \(.*?, it\d* = \{`)
	// emptyAsyncGenerator matches `async function* () {}` where it is an argument, which is how libraries
	// reach the prototypes.
	emptyAsyncGenerator = lazy.Regexp(`\(\s*(?:(?://.*|/\*(?s:.*?)\*/)\s*)*function ?\w*\(\) \{\s+return __asyncGenerator\d*\(this, null, function\* \(\) \{\s+\}\);\s+\}\s*\)`)
)

// addAsyncPrototypes keeps the numbers of all lines.
func addAsyncPrototypes(code string) string {
	if !strings.Contains(code, "__asyncGenerator") {
		return code
	}
	at := asyncGeneratorHelper().FindStringIndex(code)
	if at == nil {
		return code
	}
	rest := emptyAsyncGenerator().ReplaceAllString(code[at[1]:], "(Object.setPrototypeOf($0, __asyncGeneratorFunction))")
	return code[:at[0]] + asyncGeneratorPrototypes + code[at[0]:at[1]] + "__proto__: __asyncGeneratorFunction.prototype" + rest
}
