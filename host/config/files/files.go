// Package files finds and reads what a configuration names in files: more configuration,
// the code of loaders, certificates.
//
// It knows no field by name. A file that is not as it should be is a fault where the
// configuration names it; every file is noted with the reader, so that a change of it can
// be seen.
package files

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/cocache/cocache/host/config/field"
)

// Absolute is a path that holds in any working directory.
func Absolute(path string) string {
	if a, err := filepath.Abs(path); err == nil {
		return a
	}
	return path // there is no working directory, from which it would differ
}

// Sum is the digest of a file's content as configurations write it.
func Sum(data []byte) string {
	s := sha256.Sum256(data)
	return hex.EncodeToString(s[:])
}

// Checksum accepts a digest with or without its kind before it.
func Checksum(s string) (string, error) {
	sum := strings.ToLower(strings.TrimPrefix(s, "sha256:"))
	if raw, err := hex.DecodeString(sum); err != nil || len(raw) != sha256.Size {
		return "", fmt.Errorf("invalid sha256: expected 64 hex digits, got %d characters", len(sum))
	}
	return sum, nil
}

// Code is the content of a file with a loader in it.
type Code struct {
	Source []byte
	Sum    string
}

// Library reads each file once, however many namespaces it serves.
type Library map[string]Code

// Read reads a file of at most limit bytes.
func (l Library) Read(r *field.Reader, path string, limit int64) (Code, error) {
	if c, ok := l[path]; ok {
		return c, nil
	}
	data, err := r.File(path, limit)
	if err != nil {
		return Code{}, err
	}
	c := Code{data, Sum(data)}
	l[path] = c
	return c, nil
}

// SumProgram is the digest of a program, which is not kept: it may be large, and its file
// is what runs.
func SumProgram(r *field.Reader, path string) (string, error) {
	r.Note(path)
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return "", field.Bare(err)
	case !info.Mode().IsRegular():
		return "", errors.New("is not a regular file")
	case info.Mode()&0o111 == 0:
		return "", errors.New("is not executable; run chmod +x on it")
	}
	f, err := os.Open(path)
	if err != nil {
		return "", field.Bare(err)
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", field.Bare(err)
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
