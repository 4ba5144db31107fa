// Package web provides the standard web APIs to scripts, and patches the
// built-in objects where the engine differs from the language. parts.go lists them.
//
// The classes that most calls use are Go, as is all work on bytes. The others are JavaScript. All I/O goes through a Host.
// Each part is installed when a script first names it, because installing them
// all would take longer than most scripts do.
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

//go:embed scripts/*.cjs scripts/*.gen.js
var files embed.FS

// Source is the name under which this package's script code is in stacks.
const Source = "platform.js"

// Platform is this package's script code, each part compiled when it is first
// needed. It may be shared.
type Platform struct {
	// ShowsStandIns makes missing functions, classes and locales look present. They throw when they are used.
	// Set it before the first NewRealm.
	ShowsStandIns bool

	byName   map[string]compiledPart
	byGlobal map[string]string // the name of the part that exports each global
	classes  [classCount]*class
	preload  []string
	patterns *patternCache

	polyfilled     []string // members of Intl
	required       []string // likewise
	needsWebSocket bool
}

type compiledPart struct {
	part
	program func() *goja.Program // returns nil for a part without a script
}

// NewPlatformFor returns a Platform that also patches the built-in objects
// whose members the script's source mentions.
func NewPlatformFor(script string) *Platform {
	p := new(*basePlatforms[utcGlobals() != nil]())
	p.patterns = &patternCache{}
	p.polyfilled = PolyfilledMembers(script)
	p.required = requiredMembers(script)
	p.needsWebSocket = needsWebSocket(script)
	for _, part := range parts() {
		if slices.ContainsFunc(part.triggers, func(s string) bool { return strings.Contains(script, s) }) ||
			part.detect != nil && part.detect(script) {
			p.preload = append(p.preload, part.name)
		}
	}
	return p
}

// basePlatforms has the tables that scripts share, by whether Date has to be replaced.
var basePlatforms = map[bool]func() *Platform{false: sync.OnceValue(newBasePlatform), true: sync.OnceValue(newBasePlatform)}

func newBasePlatform() *Platform {
	allowDeepBacktracking()
	p := &Platform{byName: map[string]compiledPart{}, byGlobal: map[string]string{}, classes: classes()}
	for _, part := range parts() {
		p.byName[part.name] = compiledPart{part, lazyProgram(part.script())}
		for _, name := range part.globals {
			p.byGlobal[name] = part.name
		}
	}
	return p
}

// Globals returns the sorted names of all global variables that a script can
// use, including those of the language.
func Globals() []string {
	names := goja.New().GlobalObject().GetOwnPropertyNames()
	// These belong to a call, so package guest provides them.
	names = append(names, "console", "setTimeout", "setInterval", "clearTimeout", "clearInterval")
	for _, part := range parts() {
		names = append(names, part.globals...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// programs caches the results of lazyProgram, so a process compiles each file once.
var programs sync.Map

// lazyProgram panics when a file of ours cannot be compiled, which the first
// test that needs it shows.
func lazyProgram(name string) func() *goja.Program {
	once, _ := programs.LoadOrStore(name, sync.OnceValue(func() *goja.Program {
		program, err := compile(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			panic(fmt.Errorf("compile %s: %w", name, err))
		}
		return program
	}))
	return once.(func() *goja.Program)
}

func compile(name string) (*goja.Program, error) {
	source, err := files.ReadFile(name)
	if err != nil {
		return nil, err
	}
	code := string(source)
	if strings.HasPrefix(name, "scripts/") {
		code = "(function (require, module) {" + code + "})"
	}
	tree, err := goja.Parse(Source, code, parser.WithDisableSourceMaps)
	if err != nil {
		return nil, err
	}
	return goja.CompileAST(tree, true)
}
