package npm_test

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/evanw/esbuild/pkg/api"

	"github.com/cocache/cocache/tests/prereq"
)

var update = flag.Bool("update", false, "regenerate the embedded libraries")

// TestEmbeddedLibraries checks that the binary embeds the pinned versions.
func TestEmbeddedLibraries(t *testing.T) {
	checkEmbedded(t, "web-streams-polyfill", "dist/ponyfill.mjs", "streams.gen.js")
	checkEmbedded(t, "urlpattern-polyfill", "dist/urlpattern.js", "urlpattern.gen.js")
}

func checkEmbedded(t *testing.T, library, entry, script string) {
	target := filepath.Join("../../loaders/js/web/scripts", script)
	dir := filepath.Join(prereq.NodeModules(t, "."), library)
	result := api.Transform(string(readFile(t, filepath.Join(dir, entry))), api.TransformOptions{
		Format: api.FormatCommonJS, Target: api.ES2022, MinifyWhitespace: true, LineLimit: 200,
		Banner: "// Code generated from " + library + " by \"go test ./tests/npm -run Embedded -update\". DO NOT EDIT.\n/*\n" +
			string(readFile(t, filepath.Join(dir, "LICENSE"))) + "*/",
	})
	if len(result.Errors) > 0 {
		t.Fatal(result.Errors[0].Text)
	}
	if *update {
		if err := os.WriteFile(target, result.Code, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(readFile(t, target), result.Code) {
		t.Errorf("%s is out of date; run this test with -update", target)
	}
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
