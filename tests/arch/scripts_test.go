package arch_test

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// removeThenAdd matches a removal whose next line adds data.
var removeThenAdd = regexp.MustCompile(`redis\.call\('(DEL|SREM)'.*\n\s*(if .* then )?redis\.call\('(SET|SETRANGE|SADD|XADD)'.*`)

func TestScriptsRemoveNothingBeforeTheyAdd(t *testing.T) {
	tree, scripts := os.DirFS("../.."), 0
	for _, root := range []string{"lua", "runtime", "internal", "host"} {
		err := fs.WalkDir(tree, root, func(name string, _ fs.DirEntry, err error) error {
			isGo := strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go")
			if err != nil || !isGo && !strings.HasSuffix(name, ".lua") {
				return err
			}
			source, err := fs.ReadFile(tree, name)
			scripts += strings.Count(string(source), "redis.call(")
			for _, lines := range removeThenAdd.FindAllString(string(source), -1) {
				t.Errorf("%s loses data if Redis refuses the second write; see docs/internals/writes.md:\n%s", name, lines)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if scripts == 0 {
		t.Fatal("found no script")
	}
}
