package guest

import (
	"strings"
	"testing"
)

func TestUndefinedGlobals(t *testing.T) {
	for source, want := range map[string]string{
		"export const load = () =>\n  nope(nope)":                    "a.ts:2:3",
		"(nope => nope)(nope)":                                       "a.ts:1:16",
		"let a = { nope }":                                           "a.ts:1:11",
		"let [a = nope] = []":                                        "a.ts:1:10",
		"nope.x = 1":                                                 "a.ts:1:1",
		"let k; if (typeof k === 'string') nope()":                   "a.ts:1:35",
		"declare const nope: any\nconsole.log(nope)":                 "a.ts:2:13",
		"if (typeof window !== 'undefined') document.x":              "",
		"const has = typeof Deno; if (has) Deno.env":                 "",
		"if ('Bun' in globalThis) Bun.x; globalThis.Deno && Deno.x":  "",
		"globalThis.mine = 1; globalThis['ours'] ??= 2; mine + ours": "",
		"let a: Missing = { b: 'c' }; a.d // e":                      "",
		"module.exports = exports; new URL(atob(undefined))":         "",
		"export default async function* f({ a, b: [c = 1, ...d], ...e }, ...g) { for await (const h of g) yield [a, c, d, e, h, f] }": "",
		"class A { #p = 1; static q; m() { return [A, this.#p, new.target, arguments] } }":                                            "",
		"l: for (var i in {}) try { continue l } catch ({ e }) { e(i) }":                                                              "",
	} {
		if want != "" {
			want += ": global nope is not defined"
		}
		if got, err := UndefinedGlobals("a.ts", []byte(source)); err != nil || strings.Join(got, "\n") != want {
			t.Errorf("%s: got %q, %v; want %q", source, got, err, want)
		}
	}
}

func TestMissingMembers(t *testing.T) {
	for source, want := range map[string]string{
		"new Intl.Segmenter()": "a.js:1:5: Intl.Segmenter is not supported",
		`Object.assign(Intl, { Segmenter: 1 }); Intl.Segmenter()`: "",
		"new Intl.Collator()":                                     "",
		"Intl.Segmenter && new Intl.Segmenter()":                  "",
		"Intl.Segmenter = class {}; new Intl.Segmenter()":         "",
		"const has = typeof Intl.Segmenter; new Intl.Segmenter()": "",
	} {
		if got, err := UndefinedGlobals("a.js", []byte(source)); err != nil || strings.Join(got, "\n") != want {
			t.Errorf("%s: got %q, %v; want %q", source, got, err, want)
		}
	}
}
