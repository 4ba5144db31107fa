package arch_test

import (
	"io"
	"io/fs"
	"os"
	"testing"

	"golang.org/x/mod/zip"
)

// treeFile implements zip.File for a path below the module's root.
type treeFile string

func (f treeFile) Path() string                 { return string(f) }
func (f treeFile) Lstat() (os.FileInfo, error)  { return os.Lstat("../../" + string(f)) }
func (f treeFile) Open() (io.ReadCloser, error) { return os.Open("../../" + string(f)) }

// One file name that is invalid on any platform makes go install and go get fail on all of them.
func TestTreeIsAValidModule(t *testing.T) {
	var files []zip.File
	err := fs.WalkDir(os.DirFS("../.."), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !entry.IsDir():
			files = append(files, treeFile(path))
		case entry.Name() == ".git", entry.Name() == "node_modules": // never committed
			return fs.SkipDir
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if checked, err := zip.CheckFiles(files); err != nil || len(checked.Valid) == 0 {
		t.Fatalf("check module: %v", err)
	}
}
