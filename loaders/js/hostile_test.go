package js_test

import (
	"slices"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
)

// hostile are bodies of load that end a process, hold it up or fill it. Each is
// to end as the limit that it hits, or as one of several where the machine
// decides which comes first.
var hostile = []struct {
	name, body string
	limits     []string // "" for a plain failure
}{
	{"loop", `for (;;) {}`, []string{timeout}},
	{"comparator", `[3, 1, 2].sort(() => { for (;;) {} })`, []string{timeout}},
	{"backreference", `return /^((a+)\2?)+$/.test("a".repeat(40) + "b")`, []string{timeout, ""}},
	{"recursion", `const f = () => f() + 1; return f()`, []string{""}},
	{"native recursion", `const f = () => [1].map(f); return f()`, []string{""}},
	{"repeat", `return "x".repeat(2 ** 30).length`, []string{memory, timeout}},
	{"doubling", `let s = "x"; for (;;) s += s`, []string{memory, timeout, ""}},
	{"unicode doubling", `let s = "\u1234"; for (;;) s += s`, []string{memory, timeout, ""}},
	{"fill", `return Array(2 ** 32 - 1).fill(0).length`, []string{memory, timeout}},
	{"join", `return Array.prototype.join.call({length: 2 ** 53 - 1})`, []string{memory, timeout}},
	{"array of arrays", `const all = []; for (;;) all.push(new Array(1000).fill(1.5))`, []string{memory, timeout}},
	{"buffer", `return new Uint8Array(2 ** 31).length`, []string{memory, timeout, ""}},
	{"deep JSON", `return JSON.parse("[".repeat(2e6))`, []string{""}},
	{"deep source", `return eval("[".repeat(2e6))`, []string{"", memory, timeout}},
	{"huge source", `return new Function("a", "return a" + ".b".repeat(5e6))()`, []string{"", memory, timeout}},
	{"promises", `const again = () => Promise.resolve().then(again); await again()`, []string{timeout}},
	{"pending promises", `for (;;) ctx.sleep(1e6)`, []string{"", memory, timeout}},
	{"getter", `return {get a() { for (;;) {} }}`, []string{timeout}},
	{"log", `for (;;) ctx.log.info("x".repeat(1000))`, []string{timeout}},
	{"fetch", `for (;;) ctx.fetch("{{origin}}/" + "x".repeat(1000)).catch(() => {})`, []string{"", timeout, memory}},
	{"awaited fetch", `for (;;) await ctx.fetch("{{origin}}/").catch(() => {})`, []string{timeout}},
	{"get", `for (;;) await ctx.get("other", "k").catch(() => {})`, []string{timeout}},
	{"output", `return Array(1e9)`, []string{"", memory, timeout, "loader.limits.max-output-bytes"}},
}

const (
	timeout = "loader.limits.timeout"
	memory  = "loader.limits.max-memory"
)

func TestHostile(t *testing.T) {
	for _, tt := range hostile {
		t.Run(tt.name, func(t *testing.T) {
			limit := 500 * time.Millisecond
			if !slices.Contains(tt.limits, timeout) {
				limit = 5 * time.Second // something else ends it, however busy the machine is
			}
			l := open(t, js.Spec{Name: "a.js", MaxInstances: 1, Source: []byte(
				`export async function load(key, ctx) { if (key === "") return 1; ` + withForbidden(t, tt.body) + ` }`)})
			defer soon(t, 5*time.Second)()
			js.SetTimeout(l, limit)
			r, err := l.Load(t.Context(), loader.Request{Key: "k"})
			js.SetTimeout(l, generous)
			if e := failure(t, r, err); !slices.Contains(tt.limits, e.Limit) {
				t.Errorf("error = %v, want one of %q", e, tt.limits)
			}
			if r, err := l.Load(t.Context(), loader.Request{}); err != nil || string(r.Value) != "1" {
				t.Errorf("the next call: %q, %v", r.Value, err)
			}
		})
	}
}
