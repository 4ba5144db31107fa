// Command kits writes the numbers of package abi and the declarations of the
// host's functions into the kits for authors, so that there is one description
// of them.
//
// The numbers are the constants of abi.go, the functions those of
// abi.Functions; each kit has a template. What is written stands between two
// marks in a source whose rest is written by hand. The test of this package
// fails when a kit is behind.
package main

import (
	"embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/cocache/cocache/sdk/abi"
)

// A kit is a source, below the folder sdk, that has a template of ours.
type kit struct{ source, template string }

func kits() []kit {
	return []kit{
		{"assemblyscript/abi.ts", "assemblyscript.txt"},
		{"c/cocache.h", "c.txt"},
		{"rust/cocache.rs", "rust.txt"},
		{"wasm/imports.go", "go.txt"},
	}
}

func main() {
	for _, k := range kits() {
		if err := k.write(".."); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
}

func (k kit) write(sdk string) error {
	name := filepath.Join(sdk, k.source)
	_, renewed, err := k.renew(sdk)
	if err != nil {
		return fmt.Errorf("regenerate %s: %w", name, err)
	}
	if err := os.WriteFile(name, []byte(renewed), 0o644); err != nil {
		return fmt.Errorf("write SDK file: %w", err)
	}
	return nil
}

// renew answers the kit's source as it is and as it should be.
func (k kit) renew(sdk string) (source, renewed string, err error) {
	b, err := os.ReadFile(filepath.Join(sdk, k.source))
	if err != nil {
		return "", "", err
	}
	groups, err := constants(filepath.Join(sdk, "abi", "abi.go"))
	if err != nil {
		return "", "", err
	}
	text, err := k.declarations(groups)
	if err != nil {
		return "", "", err
	}
	renewed, err = between(string(b), text)
	return string(b), renewed, err
}

// The marks are parts of lines, since every language has comments of its own.
const (
	beginMark = "Written by `go generate ./sdk/abi`"
	endMark   = "End of what is written"
)

// between puts text between the marks of a source.
func between(source, text string) (string, error) {
	begin, end := strings.Index(source, beginMark), strings.Index(source, endMark)
	if begin < 0 || end < begin {
		return "", fmt.Errorf("it has no lines with %q and %q: put them where the declarations belong", beginMark, endMark)
	}
	begin += strings.IndexByte(source[begin:], '\n') + 1
	end = strings.LastIndexByte(source[:end], '\n') + 1
	return source[:begin] + text + source[end:], nil
}

//go:embed templates
var templates embed.FS

func (k kit) declarations(groups []group) (string, error) {
	t, err := template.New(k.template).Funcs(template.FuncMap{
		"camel": camel, "params": params, "result": result,
	}).ParseFS(templates, "templates/"+k.template)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	err = t.Execute(&b, struct {
		Groups    []group
		Functions []abi.Function
	}{groups, abi.Functions()})
	return "\n" + strings.TrimSpace(b.String()) + "\n\n", err
}

// camel makes hostNowMs of host and now_ms.
func camel(first, rest string) string {
	for word := range strings.SplitSeq(rest, "_") {
		first += strings.ToUpper(word[:1]) + word[1:]
	}
	return first
}

// params writes the parameters of a function, each in the format of its kind, in
// which a % stands for its name.
func params(f abi.Function, number, handle, bytes, room string) string {
	formats := [...]string{abi.Number: number, abi.Handle: handle, abi.Bytes: bytes, abi.Room: room}
	all := make([]string, len(f.Params))
	for i, p := range f.Params {
		all[i] = strings.ReplaceAll(formats[p.Kind], "%", p.Name)
	}
	return strings.Join(all, ", ")
}

func result(f abi.Function, nothing, length, long string) string {
	return [...]string{abi.Nothing: nothing, abi.Length: length, abi.Long: long}[f.Result]
}
