package httpfield

import (
	"net/http"
	"testing"
)

func TestNamesHideNoHeader(t *testing.T) {
	h := Header{Map: http.Header{}, Names: NoNames()}
	for name := "A"; len(name) < 200; name += "a" { // more names than bits
		if h.Lines(name) != nil {
			t.Fatalf("found %q before it was added", name)
		}
		h.Map[name], h.Names = []string{name}, h.Names.Union(NamesOf(name))
		for added := range h.Map {
			if h.Lines(added) == nil || (Header{Map: h.Map}).Lines(added) == nil {
				t.Fatalf("%q is hidden among %d names", added, len(h.Map))
			}
		}
	}
}

func TestOneNameKeepsASetFromBeingOrdinary(t *testing.T) {
	for name, want := range map[string]bool{"Referer": true, "Sec-Ch-Ua": true, "Sec-Ch-A_b": false, "Cookie": false, "X-Api-Key": false} {
		if got := NoNames().Union(NamesOf(name)).Union(NamesOf("Accept")).AreOrdinary(); got != want {
			t.Errorf("with %s: got %v, want %v", name, got, want)
		}
	}
	if (Names{}).AreOrdinary() {
		t.Error("unknown names count as ordinary")
	}
}
