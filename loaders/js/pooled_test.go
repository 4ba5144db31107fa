package js_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
)

func withPooled(t *testing.T, source string, test func(*testing.T, js.Loader, *barrier)) {
	inBoth(t, func(t *testing.T, s js.Spec) {
		s.State = js.Pooled
		l, b := openWithBarrier(t, s, source)
		test(t, l, b)
	})
}

func expectError(t *testing.T, l js.Loader, key, want string) {
	t.Helper()
	if _, err := l.Load(t.Context(), loader.Request{Key: key}); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("load %q: error = %v, want %q", key, err, want)
	}
}

func TestPooledStateLifetime(t *testing.T) {
	withPooled(t, `let calls = 0, saved
		export function load(key, ctx) {
			calls++
			if (key === "throw") throw new Error("expected")
			if (key === "overflow") load(key)
			if (key === "never") return new Promise(() => {})
			return key === "saved" ? saved ??= ctx.value("v") : String(calls)
		}`, func(t *testing.T, l js.Loader, _ *barrier) {
		expectLoad(t, l, "saved", "v")
		expectLoad(t, l, "saved", "v")
		expectError(t, l, "throw", "expected")
		expectLoad(t, l, "k", "4")
		expectError(t, l, "overflow", "stack overflow")
		expectLoad(t, l, "k", "1")
		expectError(t, l, "never", "promise")
	})
}

func TestPooledCallsKeepTheirContextAcrossASharedPromise(t *testing.T) {
	withPooled(t, `let shared, firstCtx
		export async function load(key, ctx) {
			firstCtx ??= ctx
			const own = ctx.get("barrier", key)
			await (shared ??= own)
			return ctx.previousVersion + " " + firstCtx.previousVersion + " " + await ctx.get("barrier", key)
		}`, func(t *testing.T, l js.Loader, b *barrier) {
		var loads sync.WaitGroup
		for i := 1; i <= 20; i++ {
			loads.Go(func() {
				key := strconv.Itoa(i)
				r, err := l.Load(t.Context(), loader.Request{Key: key, PreviousVersion: uint64(i)})
				if want := key + " " + key + " " + key; err != nil || string(r.Value) != want {
					t.Errorf("got %q, %v; want %q", r.Value, err, want)
				}
			})
		}
		b.awaitReads(t, 20)
		close(b.opened)
		loads.Wait()
	})
}

func TestPooledOperationsEndWithTheirCall(t *testing.T) {
	withPooled(t, `let leaked = "none"
		export async function load(key, ctx) {
			if (key === "leave") {
				ctx.sleep(1).finally(() => { leaked = "sleep" })
				setTimeout(() => { leaked = "timeout" }, 1)
				setInterval(() => { leaked = "interval" }, 1)
				ctx.get("barrier", key).finally(() => { leaked = "get" })
			} else await ctx.sleep(30)
			return leaked
		}`, func(t *testing.T, l js.Loader, b *barrier) {
		expectLoad(t, l, "leave", "none")
		close(b.opened)
		expectLoad(t, l, "k", "none")
	})
}

func TestPooledStateRecoversFromAnAbandonedPromise(t *testing.T) {
	const source = `let shared
		export function load(key, ctx) {
			shared ??= ctx.get("barrier", key)
			return key === "leave" ? key : shared
		}`
	t.Run("its call returned", func(t *testing.T) {
		withPooled(t, source, func(t *testing.T, l js.Loader, b *barrier) {
			expectLoad(t, l, "leave", "leave")
			close(b.opened)
			expectLoad(t, l, "k", "k")
		})
	})
	t.Run("its call was canceled", func(t *testing.T) {
		withPooled(t, source, func(t *testing.T, l js.Loader, b *barrier) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			ended := make(chan error, 1)
			go func() {
				_, err := l.Load(ctx, loader.Request{Key: "first"})
				ended <- err
			}()
			b.awaitReads(t, 1)
			wait := startEchoes(t, l, 1)
			expectLoad(t, l, "leave", "leave")
			cancel()
			if err := <-ended; !errors.Is(err, context.Canceled) {
				t.Errorf("error = %v", err)
			}
			close(b.opened)
			wait()
		})
	})
}
