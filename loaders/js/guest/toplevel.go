package guest

import (
	"slices"
	"strconv"
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"github.com/cocache/cocache/internal/lazy"
)

// exportList matches the statement in which esbuild collects a module's exports.
// It is the last one, with one export per line.
var exportList = lazy.Regexp(`\nexport \{\n((?:  .+\n)+)\};\n$`)

// plainMember has the plain functions of a module with top-level await, among its exports.
const plainMember = "cocache:plain"

func usesTopLevelAwait(errors []api.Message) bool {
	return slices.ContainsFunc(errors, func(m api.Message) bool { return strings.HasPrefix(m.Text, "Top-level await") })
}

// transformAsync compiles a module with top-level await to the body of an async
// function. esbuild only emits such code as an ES module, so the export list is
// converted here.
func transformAsync(source string, options api.TransformOptions) api.TransformResult {
	options.Format, options.Footer = api.FormatESModule, ""
	options.Supported["top-level-await"] = true
	// The inner function lets the module declare its own "exports" or "module".
	options.Banner = `(async function (exports, module) {"use strict"; module.exports = await (async () => {`
	result := api.Transform(source, options)
	code, members := string(result.Code), []string{strconv.Quote(plainMember) + ": {" + plainFunctions + "}"}
	if m := exportList().FindStringSubmatch(code); m != nil {
		code = strings.TrimSuffix(code, m[0])
		for line := range strings.Lines(m[1]) {
			local, exported, renamed := strings.Cut(strings.Trim(line, " ,\n"), " as ")
			if !renamed {
				exported = local
			}
			members = append(members, exported+": "+local)
		}
	}
	// An export named "then" would make the result look like a promise.
	result.Code = []byte(code + "\n;return {" + strings.Join(members, ", ") + ", then: void 0}})()})")
	return result
}
