package libraries

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"

	"github.com/cocache/cocache/tests/support/servicetest"
)

func (s suite) buildGo(t *testing.T, c libraryCase) program {
	return s.buildGoProject(t, []libraryCase{c})
}

// buildGoProject puts cases into the Go template, with the files of testdata/frames, and builds both sides.
func (s suite) buildGoProject(t *testing.T, cases []libraryCase) program {
	dir := s.newProject(t, "go")
	copyFile(t, "testdata/frames/loader.go", dir, "main.go")
	frames := []string{"native.go"}
	for _, c := range cases {
		// The suffix keeps Go from taking the end of a name, as in template_js, for a build constraint.
		servicetest.WriteFile(t, dir, c.name+"_case.go", c.source)
		if strings.Contains(c.source, `"net/http"`) {
			frames = append(frames, "nethttp.go")
		}
	}
	for _, name := range frames {
		copyFile(t, "testdata/frames/"+name, dir, name)
	}
	pinModules(t, dir)

	shell := servicetest.Shell{Dir: dir}
	shell.Run(t, "./build.sh")
	shell.Run(t, "go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", "native", ".")
	return program{loader: filepath.Join(dir, "loader.wasm"), reference: s.native(filepath.Join(dir, "native"))}
}

// pinModules gives a project the requirements and checksums of testdata/go.
func pinModules(t *testing.T, dir string) {
	pins, err := modfile.Parse("go.mod", []byte(servicetest.ReadFile(t, "testdata/go/go.mod")), nil)
	if err != nil {
		t.Fatal(err)
	}
	text := servicetest.ReadFile(t, filepath.Join(dir, "go.mod"))
	for _, required := range pins.Require {
		text += fmt.Sprintf("require %s %s\n", required.Mod.Path, required.Mod.Version)
	}
	servicetest.WriteFile(t, dir, "go.mod", text)
	copyFile(t, "testdata/go/go.sum", dir, "go.sum")
}
