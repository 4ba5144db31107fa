package effective

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
)

// FuzzYAML: what any configuration is shown as can be read again, and is the same one.
func FuzzYAML(f *testing.F) {
	found, err := filepath.Glob("../testdata/good/*.yaml")
	if err != nil {
		f.Fatal(err)
	}
	for _, file := range found {
		f.Add(read(f, file))
	}
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "/dev") || strings.Contains(text, "/proc") || strings.Contains(text, "include") {
			return // reading some of these files never ends, and paths start at the file that names them
		}
		const name = "../testdata/good/fuzz.yaml"
		before, err := config.Load(name, strings.NewReader(text), env)
		if err != nil {
			return
		}
		shown := Of(before).YAML()
		after, err := config.Load(name, strings.NewReader(withURLs(shown)), env)
		if err != nil {
			t.Fatalf("%v\n%s", err, shown)
		}
		for _, c := range Changes(before, after) {
			if !strings.Contains(shown, secret) {
				t.Errorf("%s differs\n%s", c.Path, shown)
			}
		}
	})
}
