//go:build linux

package density

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/cocache/cocache/tests/bench/internal/harness"
)

// engine is a way to run tenants' code.
type engine struct {
	name      string
	isolation string // of JS; empty for Wasm
}

var (
	shared  = engine{"JS, `shared`", "shared"}
	process = engine{"JS, `process`", "process"}
	wasm    = engine{name: "Wasm"}
)

// fetchers returns n loaders that differ in the path which they request from the origin.
func (e engine) fetchers(t *testing.T, o *harness.Origin, n int) []string {
	url := func(i int) string { return fmt.Sprintf("%s/tenant-%05d", o.URL(), i) }
	loaders := make([]string, n)
	if e != wasm {
		for i := range loaders {
			loaders[i] = e.script(fmt.Sprintf(`export async function load(key) { return (await fetch("%s/" + key)).json() }`, url(i)))
		}
		return loaders
	}
	first := harness.CompileC(t, "fetch.c", url(0))
	if !bytes.Contains(first, []byte(url(0))) {
		t.Fatal("the module does not contain its URL, so the tenants' modules would be equal")
	}
	for i := range loaders {
		loaders[i] = harness.WasmLoader(t, bytes.ReplaceAll(first, []byte(url(0)), []byte(url(i))))
	}
	return loaders
}

// spinners returns n loaders that compute until their timeout.
func (e engine) spinners(t *testing.T, n int) []string {
	if e == wasm {
		return slices.Repeat([]string{harness.WasmLoader(t, harness.CompileC(t, "spin.c", ""))}, n)
	}
	return slices.Repeat([]string{e.script(`export function load() { for (let i = 0; ; i++) {} }`)}, n)
}

func (e engine) script(source string) string {
	return fmt.Sprintf("js: { isolation: %s, inline: '%s' }", e.isolation, source)
}
