package manual_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/docs/manual"
)

// surveyNode returns the exports of a module that work. It calls each of the others, and fails unless
// that throws an error with its name.
const surveyNode = `export function load(module) {
	const exports = __cocacheNodeModule(module), isStub = (f) => ` + "`${f}`" + `.includes("ERR_METHOD_NOT_IMPLEMENTED")
	return Object.entries(Object.getOwnPropertyDescriptors(exports)).filter(([name, { value, get }]) => {
		const f = get ?? value
		if (typeof f !== "function") return false
		if (!isStub(f)) return !name.startsWith("_") && typeof exports[name] === "function"
		try {
			f()
		} catch (error) {
			if (error.message.includes("." + name + " is not supported")) return false
		}
		throw new Error(name + " does not throw an error with its name")
	}).map(([name]) => name).sort()
}`

func TestPageNodeModules(t *testing.T) {
	table, err := os.ReadFile(filepath.Join(manual.Root(t), "loaders/js/internal/web/scripts/node-exports.gen.json"))
	var modules map[string]any
	if err != nil || json.Unmarshal(table, &modules) != nil {
		t.Fatalf("read the list of modules: %v", err)
	}
	l, err := js.Open(t.Context(), js.Spec{Name: "survey.js", Source: []byte(surveyNode), Isolation: js.Trusted, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })

	var rows [][]string
	var empty []string
	for _, module := range slices.Sorted(maps.Keys(modules)) {
		result, err := l.Load(t.Context(), loader.Request{Key: module})
		var names []string
		if err != nil || json.Unmarshal(result.Value, &names) != nil {
			t.Fatalf("%s: %s, %v", module, result.Value, err)
		}
		works := strings.Join(codeSpans(names), ", ")
		if module == "console" { // the survey does not see its inherited methods
			works = "All but `Console`, `context` and `createTask`"
		}
		switch same := slices.IndexFunc(rows, func(row []string) bool { return row[1] == works }); {
		case len(names) == 0:
			empty = append(empty, module)
		case same >= 0:
			rows[same][0] += ", " + manual.Code(module)
		default:
			rows = append(rows, []string{manual.Code(module), works})
		}
	}
	manual.Check(t, "node-modules.md", "Node's modules",
		"These functions and classes work in [scripts](js-apis.md#nodes-modules). "+
			"Every other function or class is absent, or is a stand-in that throws an error with its name. "+
			"A [feature test](../guides/loaders.md#use-packages-jsx-and-data), such as `typeof os.hostname`, does not find a stand-in. "+
			"The exception is a test that uses another name for the stand-in, or computes the name.\n"+
			manual.Table([]string{"Module", "Works"}, rows)+
			"\nThese modules have at most their constants: "+strings.Join(codeSpans(empty), ", ")+".")
}
