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
