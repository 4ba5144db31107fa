package install_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	codeBlock     = regexp.MustCompile("(?s)```.*?```")
	linkTarget    = regexp.MustCompile(`\]\(([^)#\s]+)`)
	repositoryURL = regexp.MustCompile(`^https://` + regexp.QuoteMeta(module) + `/blob/[0-9a-f]{40}/(.+)`)
)

// wantWorkingLinks checks that the links of an unpacked package lead to its own files, or to files of the repository.
func wantWorkingLinks(t *testing.T, dir string) {
	t.Helper()
	files := os.DirFS(dir)
	err := fs.WalkDir(files, ".", func(page string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		prose := codeBlock.ReplaceAllString(servicetest.ReadFile(t, filepath.Join(dir, page)), "")
		for _, link := range linkTarget.FindAllStringSubmatch(prose, -1) {
			var missing error
			if url := repositoryURL.FindStringSubmatch(link[1]); url != nil {
				_, missing = fs.Stat(os.DirFS(checkoutDir(t)), url[1])
			} else if !strings.Contains(link[1], "://") {
				_, missing = fs.Stat(files, filepath.Join(filepath.Dir(page), link[1]))
			}
			if missing != nil {
				t.Errorf("%s links to %s: %v", page, link[1], missing)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestLinksToMissingFilesLeadToTheRepository(t *testing.T) {
	prereq.Linux(t)
	checkout := servicetest.Shell{Dir: checkoutDir(t)}
	repository := "https://" + module + "/blob/" + strings.TrimSpace(checkout.Run(t, "git", "rev-parse", "HEAD"))
	const unchanged = "  [a](#top), [b](https://example.com/LICENSE), `New[User](client)`, \\n %s * &\n"
	for _, c := range []struct{ source, page, text, want string }{
		{".", "README.md", "[a](README.md#limits) [b](go.mod)", "[a](README.md#limits) [b](" + repository + "/go.mod)"},
		{".", "docs/README.md", "[a](../tests/README.md#the-guest)", "[a](" + repository + "/tests/README.md#the-guest)"},
		{"sdk/c", "README.md", "[a](README.md) [b](../../README.md)", "[a](README.md) [b](" + repository + "/README.md)"},
	} {
		dir := t.TempDir()
		page := servicetest.WriteFile(t, dir, c.page, unchanged+c.text)
		checkout.Run(t, ".ci/links", dir, c.source)
		if got, want := servicetest.ReadFile(t, page), unchanged+c.want+"\n"; got != want {
			t.Errorf("%s of %s = %q, want %q", c.page, c.source, got, want)
		}
	}
}
