package guest

import (
	"strings"
	"testing"

	"github.com/evanw/esbuild/pkg/api"
)

// TestHelpersAreKnown: with another version of the compiler they may have other
// texts, and would be left in.
func TestHelpersAreKnown(t *testing.T) {
	code, _, err := input{name: "a.js", source: []byte("export default 1\nexport const x = 1"), language: api.LoaderJS}.transform(true)
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range helpers {
		if strings.Contains(code, h.name) != (h.instead != "") || strings.Contains(code, h.text) {
			t.Errorf("%s is still there:\n%s", h.name, code)
		}
	}
	code, _, err = input{name: "a.js", source: []byte("export const a = () => import(b)"), language: api.LoaderJS}.transform(true)
	if err != nil || !strings.Contains(code, "Object.prototype.hasOwnProperty") {
		t.Errorf("a helper in use is gone: %v\n%s", err, code)
	}
}
