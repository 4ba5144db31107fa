package js

import (
	"os"
	"testing"

	"github.com/cocache/cocache/runtime/loader"
)

// Of many who run one script the first alone has to find out what it exports, and no worker
// waits for calls that may not come.
func TestLibrary(t *testing.T) {
	const script = `export const load = key => key; export const loadAll = keys => keys`
	library := &Library{}
	open := func(source, worker string) (Loader, error) {
		return Open(t.Context(), Spec{Name: "a.js", Source: []byte(source), Worker: []string{worker, "js-worker"}, Library: library})
	}
	first, err := open(script, os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	if f := first.Figures(); f.Instances != 0 {
		t.Errorf("%d workers wait", f.Instances)
	}
	second, err := open(script, "/bin/false")
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	if _, ok := second.(loader.BatchLoader); !ok {
		t.Error("what it exports was lost")
	}
	if _, err := open(script+" ", "/bin/false"); err == nil {
		t.Error("another script was taken for the same")
	}
	if r, err := first.Load(t.Context(), loader.Request{Key: "k"}); err != nil || string(r.Value) != `"k"` {
		t.Errorf("%s, %v", r.Value, err)
	}
}
