package deploy

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/host/internal/records"
)

const (
	recordFile     = "record"
	artifactSuffix = ".artifact"
)

var errNoDirectory = errors.New("the service has no state directory; set deploy.dir")

// disk is an instance's copy of one namespace's record and artifacts. Its content is authenticated
// like that of Redis. Instances on one machine may share it.
type disk struct {
	dir    string // empty if there is none
	signer signer
}

func newDisk(namespace string, settings config.Deploy) disk {
	d := disk{signer: newSigner(namespace, settings)}
	if dir := records.Dir(settings); dir != "" {
		d.dir = filepath.Join(dir, namespace)
	}
	return d
}

// record returns the zero record if there is no copy.
func (d disk) record() (record, error) {
	if d.dir == "" {
		return record{}, nil
	}
	stored, err := os.ReadFile(filepath.Join(d.dir, recordFile))
	if errors.Is(err, fs.ErrNotExist) {
		return record{}, nil
	}
	if err != nil {
		return record{}, err
	}
	r, _, err := d.signer.decode(string(stored))
	return r, err
}

// artifact returns nil unless the disk has an intact copy.
func (d disk) artifact(sum string) []byte {
	if d.dir == "" {
		return nil
	}
	code, err := os.ReadFile(filepath.Join(d.dir, sum+artifactSuffix))
	if err != nil || files.Sum(code) != sum {
		return nil
	}
	return code
}

// save stores r with its live artifact, which may be nil, and removes artifacts that left the history.
func (d disk) save(r record, code []byte) error {
	if d.dir == "" {
		return errNoDirectory
	}
	if saved, _ := d.record(); saved.Revision > r.Revision {
		return nil // another instance that shares the directory is ahead
	}
	var errs []error
	if sum := r.live().SHA256; code != nil && d.artifact(sum) == nil {
		errs = append(errs, records.WriteFile(d.dir, sum+artifactSuffix, code))
	}
	errs = append(errs, records.WriteFile(d.dir, recordFile, []byte(d.signer.encode(r))))
	entries, err := os.ReadDir(d.dir)
	for _, e := range entries {
		if sum, ok := strings.CutSuffix(e.Name(), artifactSuffix); ok && !r.uses(sum) {
			errs = append(errs, os.RemoveAll(filepath.Join(d.dir, e.Name())))
		}
	}
	return errors.Join(append(errs, err)...)
}

// Copies returns the matching namespaces that have a disk copy in dir.
func Copies(dir string, match func(namespace string) bool) (namespaces []string) {
	entries, _ := os.ReadDir(dir) // it exists only after the first deployment
	for _, e := range entries {
		if match(e.Name()) && HasCopy(dir, e.Name()) {
			namespaces = append(namespaces, e.Name())
		}
	}
	return namespaces
}

// HasCopy reports whether a namespace has a subdirectory of dir with only a disk copy's files.
// Other programs may keep their own directories there.
func HasCopy(dir, namespace string) bool {
	entries, err := os.ReadDir(filepath.Join(dir, namespace))
	return dir != "" && err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.Name() != recordFile && !strings.HasSuffix(e.Name(), artifactSuffix) && !strings.HasPrefix(e.Name(), records.TempPrefix)
	})
}
