package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/pem"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// nonroot is the ID of the image's user and of its group.
const nonroot = 65532

const certificatesNotice = `/etc/ssl/certs/ca-certificates.crt has the root certificates of Mozilla's NSS, from the Go module
golang.org/x/crypto/x509roots/fallback. NSS is under the Mozilla Public License 2.0: https://mozilla.org/MPL/2.0/
`

// An entry is a file of the image, or a directory if its path ends in a slash.
type entry struct {
	path    string
	mode    int64
	owner   int
	content []byte
}

// rootEntries returns the image's whole file system, with each directory before its contents.
func rootEntries(binary, licenses, timeZones string) ([]entry, error) {
	program, err := os.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	license, err := os.ReadFile(filepath.Join(licenses, "LICENSE"))
	if err != nil {
		return nil, err
	}
	thirdParty, err := os.ReadFile(filepath.Join(licenses, "THIRD_PARTY_LICENSES"))
	if err != nil {
		return nil, err
	}
	zones, err := zoneEntries(timeZones)
	if err != nil {
		return nil, fmt.Errorf("read the time zones: %w", err)
	}
	passwd := fmt.Appendf(nil, "root:x:0:0:root:/root:/sbin/nologin\nnonroot:x:%d:%[1]d:nonroot:/home/nonroot:/sbin/nologin\n", nonroot)
	return append([]entry{
		{path: "etc/", mode: 0o755},
		{path: "etc/group", mode: 0o644, content: fmt.Appendf(nil, "root:x:0:\nnonroot:x:%d:\n", nonroot)},
		{path: "etc/passwd", mode: 0o644, content: passwd},
		{path: "etc/ssl/", mode: 0o755},
		{path: "etc/ssl/certs/", mode: 0o755},
		{path: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, content: rootCertificates()},
		{path: "home/", mode: 0o755},
		{path: "home/nonroot/", mode: 0o700, owner: nonroot},
		{path: "tmp/", mode: 0o1777},
		{path: "usr/", mode: 0o755},
		{path: "usr/local/", mode: 0o755},
		{path: "usr/local/bin/", mode: 0o755},
		{path: "usr/local/bin/cocache-run", mode: 0o755, content: program},
		{path: "usr/share/", mode: 0o755},
		{path: "usr/share/doc/", mode: 0o755},
		{path: "usr/share/doc/ca-certificates/", mode: 0o755},
		{path: "usr/share/doc/ca-certificates/copyright", mode: 0o644, content: []byte(certificatesNotice)},
		{path: "usr/share/doc/cocache/", mode: 0o755},
		{path: "usr/share/doc/cocache/LICENSE", mode: 0o644, content: license},
		{path: "usr/share/doc/cocache/THIRD_PARTY_LICENSES", mode: 0o644, content: thirdParty},
	}, zones...), nil
}

// zoneEntries returns the time zones in a ZIP file. The service embeds its own, but a process plug-in may not.
func zoneEntries(file string) (entries []entry, _ error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	zones, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, err
	}
	err = fs.WalkDir(zones, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		target := path.Join("usr/share/zoneinfo", name)
		if d.IsDir() {
			entries = append(entries, entry{path: target + "/", mode: 0o755})
			return nil
		}
		zone, err := fs.ReadFile(zones, name)
		entries = append(entries, entry{path: target, mode: 0o644, content: zone})
		return err
	})
	return entries, err
}

// rootCertificates returns the roots that go.mod pins. Those of the build machine could include a private authority.
// It omits a root that Mozilla trusts only with a constraint, which a PEM file cannot express.
func rootCertificates() []byte {
	var certificates []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			certificates = append(certificates, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return certificates
}

func newLayer(entries []entry, modified time.Time) (v1.Layer, error) {
	var archive bytes.Buffer
	writer := tar.NewWriter(&archive)
	for _, e := range entries {
		header := &tar.Header{
			Typeflag: tar.TypeReg, Name: e.path, Mode: e.mode, Uid: e.owner, Gid: e.owner, Size: int64(len(e.content)), ModTime: modified,
		}
		if strings.HasSuffix(e.path, "/") {
			header.Typeflag = tar.TypeDir
		}
		if err := writer.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := writer.Write(e.content); err != nil {
			return nil, err
		}
	}
	if err := writer.Close(); err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive.Bytes())), nil }
	return tarball.LayerFromOpener(open, tarball.WithCompressionLevel(gzip.DefaultCompression), tarball.WithCompressedCaching)
}
