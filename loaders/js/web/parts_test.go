package web_test

import (
	"testing"

	"github.com/cocache/cocache/loaders/js/web"
)

func TestEveryGlobalInstallsOnItsOwn(t *testing.T) {
	for _, name := range web.Globals() {
		if got := eval(t, `"`+name+`" in globalThis`); got != "true" && name != "console" {
			t.Errorf("%s in globalThis = %s", name, got)
		}
	}
}
