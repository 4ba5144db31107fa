package deploy

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/nsname"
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

// hasArtifact reports whether the disk has an intact copy, without holding it in memory.
func (d disk) hasArtifact(sum string) bool {
	f, err := os.Open(filepath.Join(d.dir, sum+artifactSuffix))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // it was only read
	digest := sha256.New()
	_, err = io.Copy(digest, f)
	return err == nil && hex.EncodeToString(digest.Sum(nil)) == sum
}

// fetchArtifact copies a deployment's code from Redis in pieces, unless it has none, there is no directory,
// or the disk has it.
func (d disk) fetchArtifact(ctx context.Context, from store, deployment Deployment) error {
	if d.dir == "" || deployment.SHA256 == "" || d.hasArtifact(deployment.SHA256) {
		return nil
	}
	return records.StreamFile(d.dir, deployment.SHA256+artifactSuffix, func(w io.Writer) error { return from.downloadTo(ctx, w, deployment) })
}

// saveArtifact stores code with the given checksum, unless the disk has it.
func (d disk) saveArtifact(sum string, code []byte) error {
	if d.dir == "" {
		return errNoDirectory
	}
	if d.hasArtifact(sum) {
		return nil
	}
	return records.WriteFile(d.dir, sum+artifactSuffix, code)
}

// save stores r, and removes artifacts that left the history.
func (d disk) save(r record) error {
	if d.dir == "" {
		return errNoDirectory
	}
	if saved, _ := d.record(); saved.Revision > r.Revision {
		return nil // another instance that shares the directory is ahead
	}
	var errs []error
	if text := d.signer.encode(r); text != d.text() { // most saves follow an opening or a reload
		errs = append(errs, records.WriteFile(d.dir, recordFile, []byte(text)))
	}
	entries, err := os.ReadDir(d.dir)
	for _, e := range entries {
		if sum, ok := strings.CutSuffix(e.Name(), artifactSuffix); ok && !r.uses(sum) {
			errs = append(errs, os.RemoveAll(filepath.Join(d.dir, e.Name())))
		}
	}
	return errors.Join(append(errs, err)...)
}

// text returns the stored record, or "" if it cannot be read.
func (d disk) text() string {
	if d.dir == "" {
		return ""
	}
	stored, _ := os.ReadFile(filepath.Join(d.dir, recordFile)) // most namespaces have no copy here
	return string(stored)
}

// resign adds the missing signatures to an authentic record.
func (d disk) resign() error {
	if signed, needed := d.signer.resign(d.text()); needed {
		return records.WriteFile(d.dir, recordFile, []byte(signed))
	}
	return nil
}

// subdirectories returns the names of the possible disk copies. There are none before the first deployment.
func subdirectories(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	for _, e := range entries {
		if !e.Type().IsRegular() {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// Copies returns the matching namespaces that have a disk copy in dir.
func Copies(dir string, match func(namespace string) bool) []string {
	names, _ := subdirectories(dir) // nothing can run from a directory that cannot be read
	return slices.DeleteFunc(names, func(name string) bool { return !match(name) || !HasCopy(dir, name) })
}

// RemoveCopies deletes the matching namespaces' disk copies in dir, and returns their number. After an
// error, the same call deletes the rest.
//
// It first waits for the work on those namespaces that has begun. If they are closed and no longer
// defined, the manager therefore never writes their records again, to the disk or to Redis.
func (m *Manager) RemoveCopies(dir string, match func(namespace string) bool) (removed int, err error) {
	busy := m.queue.turns.Keys() // before the listing, because a job may be about to create its directory
	names, err := subdirectories(dir)
	for _, name := range slices.DeleteFunc(append(names, busy...), func(name string) bool { return !match(name) }) {
		release, _ := m.queue.turns.Lock(context.Background(), name) // it fails only if the context ends
		found, failure := removeCopy(dir, name)
		release()
		if found && failure == nil {
			removed++
		}
		err = errors.Join(err, failure)
	}
	if err != nil {
		return removed, fmt.Errorf("delete deployed code: %w", err)
	}
	return removed, nil
}

func removeCopy(dir, namespace string) (found bool, err error) {
	if found, err = isCopy(dir, namespace); !found {
		return false, err
	}
	return true, os.RemoveAll(filepath.Join(dir, namespace))
}

// HasCopy reports whether a namespace has a subdirectory of dir with only a disk copy's files.
// Other programs may keep their own directories there.
func HasCopy(dir, namespace string) bool {
	found, _ := isCopy(dir, namespace) // an unreadable copy is of no use
	return found
}

func isCopy(dir, namespace string) (bool, error) {
	entries, err := os.ReadDir(filepath.Join(dir, namespace))
	if dir == "" || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return false, nil
	}
	if nsname.Parse(namespace).ID != "" { // no other program uses a name with a tenant's ID
		return true, nil
	}
	return err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.Name() != recordFile && !strings.HasSuffix(e.Name(), artifactSuffix) && !strings.HasPrefix(e.Name(), records.TempPrefix)
	}), err
}
