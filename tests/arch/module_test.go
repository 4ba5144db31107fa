package arch_test

import (
	"strings"
	"testing"

	"golang.org/x/mod/zip"
)

// One file name that is invalid on any platform makes go install and go get fail on all of them.
func TestTreeIsAValidModule(t *testing.T) {
	files, err := zip.CheckDir("../..")
	if len(files.Valid) == 0 || files.SizeError != nil {
		t.Fatalf("check module: %v", err)
	}
	for _, invalid := range files.Invalid {
		if !strings.Contains(invalid.Path, "/node_modules/") { // never committed
			t.Error(invalid)
		}
	}
}
