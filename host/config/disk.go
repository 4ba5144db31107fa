package config

import (
	"fmt"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/internal/units"
)

// Disk configures where an instance keeps the large responses of routes.
type Disk struct {
	Dir      string // absolute; empty selects the default
	MaxBytes int64  // or bodystore.AutoSize; 0 turns the disk off
}

func (d *Disk) value() field.Value {
	maxBytes := field.Parsed(&d.MaxBytes, field.SizeOrZero, parseDiskSize, nil)
	maxBytes.Text = func() (string, bool) {
		switch d.MaxBytes {
		case bodystore.AutoSize:
			return "", false
		case 0:
			return "0", true
		}
		return units.SizeText(d.MaxBytes), true
	}
	return field.Nested(field.Section{
		{Name: "dir", Doc: "directory for the files (default: _bodies in deploy.dir, or else below $CACHE_DIRECTORY, $STATE_DIRECTORY or ~/.local/state)",
			Example: "/var/cache/cocache", Value: field.Unless(&d.Dir, field.Text(&d.Dir))},
		{Name: "max-bytes", Doc: "maximum size of the files, shared fairly between tenants; 0 turns the disk off; default: a quarter of the free space, at most 10GiB, and 0 on tmpfs",
			Example: "500GiB", Value: maxBytes},
	}).When(*d != defaultDisk).Then(func(_ *field.Reader, n *document.Node) {
		if d.Dir != "" {
			d.Dir = files.Absolute(field.Resolve(n.Get("dir"), d.Dir))
		}
	})
}

var defaultDisk = Disk{MaxBytes: bodystore.AutoSize}

func parseDiskSize(text string) (int64, error) {
	if text == "0" {
		return 0, nil
	}
	size, err := units.ParseSize(text)
	if err == nil && size < bodystore.MinBytes {
		err = fmt.Errorf("must be at least %s, or 0 to turn the disk off; got %s", units.SizeText(bodystore.MinBytes), text)
	}
	return size, err
}
