package files

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cocache/cocache/host/config/field"
)

// match finds the files of a pattern. Unlike the library's glob it fails where a folder
// cannot be read: its tenants would be gone without a word.
func match(r *field.Reader, dir, pattern string) ([]string, error) {
	if pattern == "" {
		return nil, errors.New("the path is empty")
	}
	if filepath.IsAbs(pattern) {
		dir = string(filepath.Separator)
	}
	if strings.Contains(pattern, "**") {
		return nil, errors.New("** is not supported; use one * for each directory level")
	}
	found, chosen := []string{dir}, false
	parts := strings.Split(strings.Trim(filepath.ToSlash(pattern), "/"), "/")
	for i, part := range parts {
		wild := strings.ContainsAny(part, "*?[")
		chosen = chosen || wild
		var next []string
		for _, dir := range found {
			if !wild {
				next = append(next, filepath.Join(dir, part))
				continue
			}
			names, err := names(r, dir, part, i < len(parts)-1)
			if err != nil {
				return nil, err
			}
			next = append(next, names...)
		}
		found = next
	}
	if chosen {
		found = existing(found)
	}
	return found, nil
}

// names are those in a folder that a pattern has. Those with a point before them are an
// editor's.
func names(r *field.Reader, dir, pattern string, folders bool) ([]string, error) {
	r.Note(dir)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("directory %s: %w", dir, field.Bare(err))
	}
	var found []string
	for _, e := range entries {
		ok, err := filepath.Match(pattern, e.Name())
		if err != nil {
			return nil, fmt.Errorf("%q is not a valid pattern; the wildcards are *, ? and [ab]", pattern)
		}
		if !ok || strings.HasPrefix(e.Name(), ".") {
			continue
		}
		path := filepath.Join(dir, e.Name())
		info, err := os.Stat(path)
		if isFolder := err == nil && info.IsDir(); isFolder == folders { // a link to nowhere is a fault when it is read
			found = append(found, path)
		}
	}
	return found, nil
}

// existing leaves out paths of which a part was chosen by a pattern, and the rest is not
// there.
func existing(paths []string) []string {
	var found []string
	for _, path := range paths {
		if _, err := os.Lstat(path); err == nil {
			found = append(found, path)
		}
	}
	return found
}
