package author

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Artifact is a loader in the form in which it is deployed.
type Artifact struct {
	ContentType string
	Code        []byte
	Warnings    []string
}

// ReadArtifact reads a Wasm module, or bundles a script with its imports. It writes no file.
func ReadArtifact(file string, minify bool) (Artifact, error) {
	if info, err := os.Stat(file); err != nil {
		return Artifact{}, Misuse("find loader: %w", err)
	} else if !info.Mode().IsRegular() {
		return Artifact{}, Misuse("%s is not a regular file; specify the loader's .js, .ts or .wasm file", file)
	}
	code, err := os.ReadFile(file)
	if err != nil {
		return Artifact{}, fmt.Errorf("read loader: %w", err)
	}
	if strings.EqualFold(filepath.Ext(file), ".wasm") || bytes.HasPrefix(code, []byte("\x00asm")) {
		return Artifact{ContentType: "application/wasm", Code: code}, nil
	}
	script, warnings, err := bundle(file, file+".bundle.js", minify)
	return Artifact{ContentType: "text/javascript", Code: script, Warnings: warnings}, err
}
