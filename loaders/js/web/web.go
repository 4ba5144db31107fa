// Package web is what scripts find beside the language, and in its place: URL,
// URLSearchParams, TextEncoder, TextDecoder, atob, btoa and crypto; a JSON.parse
// that cannot end the process, and a RegExp that refuses what the engine answers
// wrongly.
//
// What holds state is JavaScript, what is about bytes is Go. Nothing here does
// I/O. Each part is made when a script first names it, since making them all
// would take longer than most scripts do.
package web

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/dop251/goja"
	"github.com/dop251/goja/parser"
)

//go:embed *.js scripts/*.cjs
var files embed.FS

// Source is the name under which this package's script code is in stacks.
const Source = "platform.js"

// Platform is this package's script code, each part compiled when it is first
// needed. It may be shared.
type Platform struct {
	url, text, crypto, regexp func() *goja.Program

	byName   map[string]compiledPart
	byGlobal map[string]string // the name of the part that exports each global
	preload  []string
}

type compiledPart struct {
	part
	program func() *goja.Program // returns nil for a part without a script
}

// NewPlatform is ready for use.
func NewPlatform() *Platform { return NewPlatformFor("") }

// NewPlatformFor returns a Platform that also patches the built-in objects
// whose members the script's source mentions.
func NewPlatformFor(script string) *Platform {
	p := &Platform{
		url: lazyProgram("url.js"), text: lazyProgram("text.js"), crypto: lazyProgram("crypto.js"), regexp: lazyProgram("regexp.js"),
		byName: map[string]compiledPart{}, byGlobal: map[string]string{},
	}
	for _, part := range parts() {
		p.byName[part.name] = compiledPart{part, lazyProgram("scripts/" + part.name + ".cjs")}
		for _, name := range part.globals {
			p.byGlobal[name] = part.name
		}
		if slices.ContainsFunc(part.triggers, func(s string) bool { return strings.Contains(script, s) }) {
			p.preload = append(p.preload, part.name)
		}
	}
	return p
}

// Globals returns the sorted names of all global variables that a script can
// use, including those of the language.
func Globals() []string {
	names := goja.New().GlobalObject().GetOwnPropertyNames()
	names = append(names, "console", "URL", "URLSearchParams", "TextEncoder", "TextDecoder", "crypto")
	for _, part := range parts() {
		names = append(names, part.globals...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// lazyProgram panics when a file of ours cannot be compiled, which the first
// test that needs it shows.
func lazyProgram(name string) func() *goja.Program {
	return sync.OnceValue(func() *goja.Program {
		program, err := compile(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			panic(fmt.Errorf("compile %s: %w", name, err))
		}
		return program
	})
}

func compile(name string) (*goja.Program, error) {
	source, err := files.ReadFile(name)
	if err != nil {
		return nil, err
	}
	code := string(source)
	if strings.HasSuffix(name, ".cjs") {
		code = "(function (require, module) {" + code + "})"
	}
	tree, err := goja.Parse(Source, code, parser.WithDisableSourceMaps)
	if err != nil {
		return nil, err
	}
	return goja.CompileAST(tree, true)
}

// BuildsPatterns is true for a script that may make a regular expression of a
// text. What refuses patterns then has to be there before the script runs.
func BuildsPatterns(script string) bool {
	for _, name := range []string{"RegExp", "constructor", "match", "search"} {
		if strings.Contains(script, name) {
			return true
		}
	}
	return false
}
