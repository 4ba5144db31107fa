// Command image builds the container image of a release, without a container engine or a base image.
// The same arguments and file contents give the same digest on every machine.
//
//	image -name REGISTRY/REPOSITORY:TAG -time UNIX_SECONDS -licenses DIR -zones ZIP -out DIR ARCH=BINARY...
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// settings are those of examples/deploy/Dockerfile. tests/release/install compares the two.
var settings = v1.Config{
	User:         fmt.Sprintf("%d:%d", nonroot, nonroot),
	WorkingDir:   "/home/nonroot",
	Env:          []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "COCACHE_ADMIN=127.0.0.1:9090"},
	ExposedPorts: map[string]struct{}{"6380/tcp": {}, "8000/tcp": {}, "8080/tcp": {}, "9090/tcp": {}},
	Healthcheck: &v1.HealthConfig{
		Test:        []string{"CMD", "cocache-run", "healthcheck"},
		Interval:    10 * time.Second,
		Timeout:     6 * time.Second,
		StartPeriod: time.Minute,
	},
	Entrypoint: []string{"cocache-run"},
	Cmd:        []string{"serve", "--json", "/etc/cocache/config.yaml"},
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

func run() error {
	reference := flag.String("name", "", "the name that an engine gives the image when it imports the layout")
	seconds := flag.Int64("time", 0, "the Unix time of the image and its files")
	licenses := flag.String("licenses", "", "the directory with LICENSE and THIRD_PARTY_LICENSES")
	zones := flag.String("zones", "", "the ZIP file with the time zones")
	out := flag.String("out", "", "the directory for the OCI image layout")
	flag.Parse()
	if *out == "" || flag.NArg() == 0 {
		return errors.New("-out and at least one ARCH=BINARY are required")
	}
	if _, err := name.NewTag(*reference); err != nil {
		return fmt.Errorf("-name %q: %w", *reference, err)
	}

	// The media types are Docker's, because OCI's configuration has no health check, and Podman would ignore it there.
	index := mutate.IndexMediaType(empty.Index, types.DockerManifestList)
	for _, argument := range flag.Args() {
		arch, binary, found := strings.Cut(argument, "=")
		if !found {
			return fmt.Errorf("%q is not ARCH=BINARY", argument)
		}
		image, err := newImage(arch, binary, *licenses, *zones, time.Unix(*seconds, 0).UTC())
		if err != nil {
			return fmt.Errorf("linux/%s: %w", arch, err)
		}
		platform := &v1.Platform{OS: "linux", Architecture: arch}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: platform}})
	}

	directory, err := layout.Write(*out, empty.Index)
	if err != nil {
		return err
	}
	return directory.AppendIndex(index, layout.WithAnnotations(map[string]string{
		"org.opencontainers.image.ref.name": *reference,
		"io.containerd.image.name":          *reference,
	}))
}

func newImage(arch, binary, licenses, zones string, created time.Time) (v1.Image, error) {
	entries, err := rootEntries(binary, licenses, zones)
	if err != nil {
		return nil, err
	}
	layer, err := newLayer(entries, created)
	if err != nil {
		return nil, err
	}
	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		OS: "linux", Architecture: arch, Created: v1.Time{Time: created}, Config: settings, RootFS: v1.RootFS{Type: "layers"},
	})
	if err != nil {
		return nil, err
	}
	return mutate.Append(image, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: created}, CreatedBy: ".ci/packages"}})
}
