package js_test

import (
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
)

// memoizingLibrary remembers that Intl has failed, and then formats every number without it.
const memoizingLibrary = `"use no fallbacks"; let broken
	function format(locale) {
		try { if (!broken) return (1.5).toLocaleString(locale) } catch { broken = true }
		return "fallback"
	}
	`

const czechGap = `Intl.NumberFormat: unsupported locale "cs"`

func TestPooledStateKeepsNoFallback(t *testing.T) {
	const source = memoizingLibrary + `export async function load(key, ctx) {
		if (key === "de") await ctx.get("barrier", key)
		return format(key)
	}`
	withPooled(t, source, func(t *testing.T, l js.Loader, b *barrier) {
		var concurrent sync.WaitGroup
		concurrent.Go(func() { expectLoad(t, l, "de", "1,5") })
		b.awaitReads(t, 1)
		expectError(t, l, "cs", czechGap)
		expectError(t, l, "cs", czechGap)
		expectLoad(t, l, "en", "1.5")
		close(b.opened)
		concurrent.Wait()
	})
}

func TestCallDisplacedByGapRerunsWithFreshState(t *testing.T) {
	const source = memoizingLibrary + `let calls = 0
	export async function load(key, ctx) {
		calls++
		format(key)
		if (key !== "en") await ctx.get("barrier", key)
		return String(calls)
	}`
	withPooled(t, source, func(t *testing.T, l js.Loader, b *barrier) {
		var concurrent sync.WaitGroup
		concurrent.Go(func() { expectLoad(t, l, "de", "1") })
		b.awaitReads(t, 1)
		concurrent.Go(func() { expectError(t, l, "cs", czechGap) })
		b.awaitReads(t, 1)
		expectLoad(t, l, "en", "1") // it starts the next pooled state, although "cs" has not ended
		close(b.opened)
		concurrent.Wait()
		expectLoad(t, l, "en", "2")
	})
}

func TestGapsFailEveryKindOfCall(t *testing.T) {
	for kind, source := range map[string]string{
		"top level": `const text = format("cs"); export const load = () => text`,
		"absent":    `export const load = () => (format("cs"), null)`,
		"rethrown":  `export function load() { throw new Error(format("cs")) }`,
		"toJSON":    `export const load = () => ({ toJSON: () => format("cs") })`,
		"batch":     `export const load = () => 1, loadAll = () => [format("cs")]`,
		"handler":   `export default { fetch: () => new Response(format("cs")) }`,
		"join":      `export default () => format("cs")`,
	} {
		for _, isolation := range []js.Isolation{js.Process, js.Shared, js.Trusted} {
			t.Run(kind+"/"+string(isolation), func(t *testing.T) {
				err := openAndLoad(t, js.Spec{
					Name: "a.js", Source: []byte(memoizingLibrary + source), KeyFunction: kind == "join",
					Isolation: isolation, Worker: workerCommand, Timeout: generous,
				})
				if err == nil || !strings.Contains(err.Error(), czechGap) {
					t.Errorf("error = %v, want %q", err, czechGap)
				}
			})
		}
	}
}

func openAndLoad(t *testing.T, s js.Spec) error {
	l, err := js.Open(t.Context(), s)
	if err != nil {
		return err
	}
	t.Cleanup(func() { _ = l.Close() })
	if batch, ok := l.(loader.BatchLoader); ok {
		_, err = batch.LoadAll(t.Context(), []loader.Request{{Key: "1"}})
		return err
	}
	_, err = l.Load(t.Context(), loader.Request{Key: "1"})
	return err
}
