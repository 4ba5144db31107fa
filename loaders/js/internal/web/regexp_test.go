package web

import (
	"testing"
	"time"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/js/internal/encode"
)

func TestRegExpTriggersNeedWholeNames(t *testing.T) {
	for script, want := range map[string]bool{
		`RegExp.$1`:                 true,
		`globalThis.RegExp?.input;`: true,
		`RegExp["$&"]`:              true,
		`const { $1 } = RegExp;`:    true,
		`wordRegExp.lastIndex = 0`:  false,
		`wordRegExp.input`:          false,
		`RegExp.inputs`:             false,
		`const { a } = RegExpTools`: false,
		`const { a } = RegExp("a")`: false,
	} {
		if got := mayReadLastMatch(script); got != want {
			t.Errorf("mayReadLastMatch(%s) = %v", script, got)
		}
	}
	if mayUseNewFlags(`escapeRegExp("d")`) {
		t.Error("escapeRegExp counts as RegExp")
	}
}

func TestCapturingAStackCompilesNoCode(t *testing.T) {
	for script, want := range map[string]bool{
		`Error.captureStackTrace(this, this.constructor);`:                        false,
		`Error.captureStackTrace?.(this, this.constructor);`:                      false,
		`Error.captureStackTrace(this, this.constructor); run(this.constructor);`: true,
	} {
		if got := mayCompileCode(script); got != want {
			t.Errorf("mayCompileCode(%s) = %v", script, got)
		}
	}
}

// Without the engine's fast paths, these calls take quadratic time: many minutes instead of a fraction of a second.
func TestPatchesKeepTheEnginesFastPaths(t *testing.T) {
	for _, use := range []string{`RegExp.$1`, `new RegExp("a", "d")`, `[RegExp.$1, new RegExp("a", "v")]`} {
		script := use + `
			const text = "1,ü some other text that is no match\n".repeat(50000)
			const results = [text.split(/\r?\n/), text.match(/\d/g), text.replace(/(,)/g, "")]
			results.map((result) => result.length).join()`
		rt := goja.New()
		NewRealm(rt, NewPlatformFor(script), encode.New(rt, 0, nil), nil, nil)
		timeout := time.AfterFunc(30*time.Second, func() { rt.Interrupt("timeout") })
		if v, err := rt.RunString(script); err != nil || v.String() != "50001,50000,1800000" {
			t.Errorf("%s: got %v, %v", use, v, err)
		}
		timeout.Stop()
	}
}

// The flag i should cost at most ten times as much. It costs hundreds of times as much if regexp2 folds each code point of the dot.
func BenchmarkCompilePattern(b *testing.B) {
	for name, flags := range map[string]string{"exact": "", "ignoring case": "i"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := goja.Compile("", "/a.*b/"+flags, true); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
