package web

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/js/internal/encode"
)

// words has one word for each way in which goja stores a text.
var words = []string{`"Koln "`, `"Köln "`, `"K😀n "`, `"K\ud800n "`}

func runOn(t *testing.T, platform *Platform, script string, prepare func(*goja.Runtime)) string {
	t.Helper()
	rt := goja.New()
	prepare(rt)
	NewRealm(rt, platform, encode.New(rt, 0, nil), nil, nil)
	v, err := rt.RunString(script)
	if err != nil {
		t.Fatal(err)
	}
	return v.String()
}

func TestEngineLayoutIsKnown(t *testing.T) {
	if engineLayout() == nil {
		t.Fatal("goja's private fields have changed, so loops over matches take quadratic time; update engineLayout")
	}
}

// A text's length must not change a result, even where goja differs from Node.js.
func TestLongMatchesEqualTheEngines(t *testing.T) {
	for _, word := range words {
		script := `
			const text = (` + word + ` + "ab ba ").repeat(50), log = []
			for (const source of ["(?:(a)|(b))+", "(?:(b)|(a))+", "(n)(?<=(K).*)", "(?<x>a)|(?<y>b)|()", "[^]", "\\S+\\s", "\\B"]) {
				for (const flags of ["g", "gu", "y", "yu"]) {
					const regexp = new RegExp(source, flags)
					const record = (match) => log.push(match && Object.entries(match).map((e) => e[0] === "input" ? e[1] === text : e), regexp.lastIndex)
					for (let i = 0; i < 14; i++) regexp.lastIndex = i, record(regexp.exec(text))
					for (let i = 0; i < 14; i++) regexp.lastIndex = text.length + 1 - i, record(regexp.test(text))
					for (let i = 0; i < 8; i++) record(regexp.exec(text))
				}
			}
			log.map((entry) => JSON.stringify(entry)).join("\n")`
		got := strings.Split(runOn(t, NewPlatformFor(script), script, func(*goja.Runtime) {}), "\n")
		want := strings.Split(runOn(t, NewPlatformFor(""), script, func(*goja.Runtime) {}), "\n")
		for i := range want {
			if got[i] != want[i] {
				t.Fatalf("%s, result %d: got %s, want %s", word, i, got[i], want[i])
			}
		}
	}
}

// work is what a loop costs, in units that do not depend on the machine.
type work struct {
	allocated uint64 // bytes, which include each conversion of the text
	compared  int    // code units of the texts that goja has compared by their characters
}

func workOf(t *testing.T, script string) (w work) {
	t.Helper()
	countComparisons := func(rt *goja.Runtime) {
		r := &Realm{natives: natives{rt: rt}, builtin: rt.GlobalObject()}
		prototype := r.builtinPrototype("RegExp")
		for _, name := range []string{"exec", "test"} {
			engine := r.nativeOf(prototype.Get(name))
			r.keepFastPaths(func() {
				r.put(prototype, name, func(c goja.FunctionCall) goja.Value {
					if regexp, _ := engineRegExpOf(c.This.ToObject(rt)); name == "exec" || regexp.isStandard() { // otherwise test calls exec
						w.compared += len(unitsOf(r.stringOf(c.Argument(0))))
					}
					return engine(c)
				})
			})
		}
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	runOn(t, NewPlatformFor(script), script, countComparisons)
	runtime.ReadMemStats(&after)
	w.allocated = after.TotalAlloc - before.TotalAlloc
	return w
}

func TestLoopsOverMatchesDoLinearWork(t *testing.T) {
	if testing.Short() {
		t.Skip("computes for long in one goroutine")
	}
	for name, loop := range map[string]string{
		"matchAll":     `[...text.matchAll(/\w+/g)]`,
		"exec":         `for (const r = /(?<=\s)(\w)\1?/gu; r.exec(text);) {}`,
		"sticky test":  `for (const r = /\S+\s/y; r.test(text);) {}`,
		"indices":      `[...text.matchAll(new RegExp("\\w+", "gd"))]`,
		"last match":   `for (const r = /(\w)\w*/g; r.test(text);) RegExp.$1`,
		"subclass":     `for (const r = new (class extends RegExp {})("\\w+", "g"); r.test(text) && r.exec(text);) {}`,
		"concatenated": `for (const r = /\w+/g, longer = text + "."; r.exec(longer);) {}`,
		"tokenizer": `for (let at = 0; at < text.length;) {
			at = [/\d+/y, /"[^"]*"/uy, /\s+/y, /\S+/y].find((r) => (r.lastIndex = at, r.test(text))).lastIndex
		}`,
		"two texts": `for (let r = /\w+/g, texts = [text, text.replace("K", "K")], at = [0, 0], i = 0; ; i ^= 1) {
			r.lastIndex = at[i]
			if (!r.exec(texts[i])) break
			at[i] = r.lastIndex
		}`,
		"many texts": `for (const loops = Array.from({ length: 12 }, (_, i) => (text + i).matchAll(/\w+/g)); !loops.map((loop) => loop.next()).pop().done;) {}`,
		"long texts in between": `for (const r = /(?:\S+\s){30}/g; r.test(text);) {
			for (let i = 0; i < 10; i++) /\d/.test("x".repeat(600) + i)
		}`,
		// goja copies a slice of any other text.
		"ASCII slices": `for (let rest = text.replace(/[^ -~]/g, "?"); rest;) {
			rest = rest.slice((/^\d/.exec(rest) ?? rest.match(/^\S+\s/))[0].length + rest.search(/^/))
		}`,
	} {
		t.Run(name, func(t *testing.T) {
			for _, word := range words {
				small := workOf(t, fmt.Sprintf("const text = %s.repeat(300); %s", word, loop))
				large := workOf(t, fmt.Sprintf("const text = %s.repeat(3000); %s", word, loop))
				if large.allocated > 15*small.allocated || large.compared > 15*small.compared {
					t.Errorf("%s: %+v for ten times the text of %+v", word, large, small)
				}
			}
		})
	}
}
