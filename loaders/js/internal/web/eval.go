package web

import (
	"fmt"
	"strings"
	"unicode/utf16"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/loaders/js/internal/syntax"
	"github.com/cocache/cocache/loaders/js/internal/workaround"
)

// compilers matches the ways to reach eval or a function constructor. The
// property constructor counts only where the script calls it or passes it on.
var compilers = lazy.Regexp(`^(\Weval\b|\WFunction\b|.\.constructor[(),;])`)

// stackCaptures removes the calls with which error classes name their constructor, but do not call it.
var stackCaptures = strings.NewReplacer("captureStackTrace(this, this.constructor)", "", "captureStackTrace?.(this, this.constructor)", "")

func mayCompileCode(script string) bool {
	script = " " + script
	if strings.Contains(script, "captureStackTrace") {
		script = stackCaptures.Replace(script)
	}
	// Searching for the words first is much faster than searching with the pattern.
	for _, word := range []string{"eval", "Function", ".constructor"} {
		for at := 0; ; {
			next := strings.Index(script[at+1:], word)
			if next < 0 {
				break
			}
			if compilers().MatchString(script[at+next:]) {
				return true
			}
			at += next + 1
		}
	}
	return false
}

func evalNatives(r *Realm) members {
	// The code may use any corrected function, and any way of making a pattern.
	r.require("descriptors")
	r.require("sort")
	r.require("patterns")
	r.require("stringpatterns")
	return members{
		"rewrite": func(c goja.FunctionCall) goja.Value { return r.rewriteCode("", c.Argument(0), "") },
		"wrapFunctionConstructor": func(c goja.FunctionCall) goja.Value {
			keyword := "(" + c.Argument(1).String()
			return r.wrapConstructor(c.Argument(0).ToObject(r.rt), func(c goja.ConstructorCall) ([]goja.Value, *goja.Object) {
				args := make([]goja.Value, len(c.Arguments))
				for i, arg := range c.Arguments {
					before, after := keyword+"(", "\n) {})"
					if i == len(args)-1 {
						before, after = keyword+"() {\n", "\n})"
					}
					args[i] = r.rewriteCode(before, stringOfObject(arg), after)
				}
				return args, nil
			})
		},
	}
}

// rewriteCode returns the code to give to the engine. It leaves other values than strings alone.
func (r *Realm) rewriteCode(before string, code goja.Value, after string) goja.Value {
	text, ok := code.(goja.String)
	if !ok {
		return code
	}
	source := text.String()
	if v := syntax.EngineNesting.CheckCode(source); v != nil {
		r.exceed("SyntaxError", "%s", v.Message)
	}
	// The parser reads UTF-8, so the engine also turns lone surrogates into escapes.
	if strings.ContainsRune(source, '\ufffd') {
		source = escapeLoneSurrogates(newSubject(text, true).chars)
	}
	source, err := workaround.Code(before, source, after)
	if err != nil {
		panic(r.newError("SyntaxError", "%s", err))
	}
	return r.rt.ToValue(syntax.RewriteCode(before, source, after))
}

// escapeLoneSurrogates converts characters to UTF-8, which cannot carry surrogates.
func escapeLoneSurrogates(chars []rune) string {
	var text strings.Builder
	escaped := false
	for _, char := range chars {
		switch {
		case !utf16.IsSurrogate(char):
			text.WriteRune(char)
		case escaped:
			fmt.Fprintf(&text, `u%04x`, char)
		default:
			fmt.Fprintf(&text, `\u%04x`, char)
		}
		escaped = !escaped && char == '\\'
	}
	return text.String()
}
