package config

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestDisk(t *testing.T) {
	load := func(section string) (*Config, error) {
		return loadText(t, "version: 1\nnamespaces: { a: {} }\ndisk: "+section)
	}
	for text, want := range map[string]int64{"0": 0, "16MiB": 16 << 20, "500GiB": 500 << 30} {
		if c, err := load("{ dir: bodies, max-bytes: " + text + " }"); err != nil || c.Disk.MaxBytes != want || !filepath.IsAbs(c.Disk.Dir) {
			t.Errorf("%s: got %+v, %v", text, c, err)
		}
	}
	for _, text := range []string{"500", "15MiB"} {
		if _, err := load("{ max-bytes: " + text + " }"); err == nil || !strings.Contains(err.Error(), "at least 16MiB, or 0") {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
