package install_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// testPublish runs every command of the job publish, in a directory that has only the packages, and fetches the results.
func testPublish(t *testing.T, github *gitHub, r release) {
	runner := servicetest.Shell{Dir: t.TempDir(), Env: github.env}
	steps := readWorkflow(t).Jobs["publish"].Steps
	runner.Run(t, "ln", "-s", r.dir, steps[findStep(t, steps, "actions/download-artifact@")].With.Path)
	// The job fails before its last step, and someone runs it again.
	for _, s := range slices.Concat(steps[:len(steps)-1], steps) {
		if s.Run != "" {
			github.run(t, runner, s)
		}
	}

	built := r.image(t)
	t.Run("files", func(t *testing.T) {
		want := map[string]string{}
		for _, file := range append(r.files(), "SHA256SUMS") {
			want[file] = checksum(t, r.path(file))
		}
		got := github.savedRelease()
		if got.Tag != "v"+version || got.Draft || !maps.Equal(got.assets, want) || !strings.Contains(got.Body, "/team/cocache@"+built.digest+"`") {
			t.Errorf("the release is %+v, want the image %s and the files %v", got, built.digest, want)
		}
	})
	t.Run("chart", func(t *testing.T) {
		runner.Run(t, "helm", "pull", "oci://"+github.host+"/team/charts/cocache", "--version", version)
		if checksum(t, filepath.Join(runner.Dir, chartPackage)) != checksum(t, r.path(chartPackage)) {
			t.Error("the registry has another chart than the one that was built")
		}
	})

	runner.Run(t, "crane", "pull", "--format", "oci", github.image(), "image") // it verifies each blob
	pulled := release{dir: runner.Dir}.image(t)
	if pulled.digest != built.digest {
		t.Errorf("the registry has the image %s, want %s", pulled.digest, built.digest)
	}
	if got, want := slices.Sorted(maps.Keys(pulled.digests)), slices.Sorted(slices.Values(r.architectures())); !slices.Equal(got, want) {
		t.Fatalf("the image has the architectures %v, want %v", got, want)
	}
	for _, arch := range r.architectures() {
		t.Run("image for "+arch, func(t *testing.T) {
			crane := func(arguments ...string) string {
				return runner.Run(t, "crane", append(arguments, "--platform", "linux/"+arch)...)
			}
			if got := strings.TrimSpace(crane("digest", github.image())); got != built.digests[arch] {
				t.Errorf("the registry has the image %s, want %s", got, built.digests[arch])
			}
			crane("validate", "--remote", github.image())
			testImageConfig(t, crane("config", github.image()), arch)
			files := filepath.Join(t.TempDir(), "files.tar")
			crane("export", github.image(), files)
			testImageFiles(t, files, r.unpack(t, arch), arch)
		})
	}
}
