//go:build unix

package records

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestWriteFileSyncsEveryNewName(t *testing.T) {
	root := t.TempDir()
	dir := filepath.Join(root, "copies", "users")
	var synced []string
	original := syncDir
	defer func() { syncDir = original }()
	syncDir = func(dir string) {
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			synced = append(synced, e.Name())
		}
	}
	if err := WriteFile(dir, "record", []byte("content")); err != nil {
		t.Fatal(err)
	}
	if want := []string{"copies", "users", "record"}; !slices.Equal(synced, want) {
		t.Errorf("synced the names %v, want %v", synced, want)
	}
}

func TestOnlyAbandonedTempFilesAreRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		write := func() {
			if err := WriteFile(dir, "record", []byte("content")); err != nil {
				t.Fatal(err)
			}
		}
		for name, cleanUp := range map[string]func(){"WriteFile": write, "RemoveTempFiles": func() { RemoveTempFiles(dir) }} {
			crash := claimDir(t.Context(), dir) // as another instance does while it writes
			if err := os.WriteFile(filepath.Join(dir, TempPrefix+"other"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			cleanUp()
			if waited := time.Since(began); name == "RemoveTempFiles" && waited > 0 {
				t.Errorf("%s waited for %v", name, waited)
			}
			if len(tempFiles(dir)) != 1 {
				t.Errorf("%s removed the file of a running write", name)
			}
			crash()
			cleanUp()
			if left := tempFiles(dir); len(left) > 0 {
				t.Errorf("%s left %v", name, left)
			}
		}
		if content, err := os.ReadFile(filepath.Join(dir, "record")); string(content) != "content" {
			t.Errorf("the file has %q: %v", content, err)
		}
	})
}
