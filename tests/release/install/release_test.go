package install_test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	allPlatforms = flag.Bool("all-platforms", false, "build the release for every platform")
	platformList = flag.String("platforms", "", "the release's platforms, such as linux_amd64,linux_arm64")
	dist         = flag.String("dist", "", "test the packages in this directory, which has every platform by default, instead of building them")
)

func selectedPlatforms() []string {
	switch {
	case *platformList != "":
		return strings.Split(*platformList, ",")
	case *allPlatforms || *dist != "":
		return []string{"linux_amd64", "linux_arm64", "darwin_amd64", "darwin_arm64"}
	}
	return []string{"linux_" + runtime.GOARCH}
}

// TestRelease runs the release workflow's commands for a tag. They build the packages, and publish them on loopback.
func TestRelease(t *testing.T) {
	t.Parallel()
	needReleaseTools(t)
	github := startGitHub(t)
	r := release{dir: *dist, platforms: selectedPlatforms()}
	if *dist == "" {
		repository := taggedRepository(t)
		r = buildTag(t, github, repository, "022")
		t.Run("names", func(t *testing.T) {
			if got, want := r.image(t).name, github.image(); got != want {
				t.Errorf("the image is named %s, but is published as %s", got, want)
			}
			commit := servicetest.Shell{Dir: repository}.Run(t, "git", "rev-parse", "HEAD")
			if got := (servicetest.Shell{}).Run(t, r.unpack(t, runtime.GOARCH), "version"); !strings.Contains(got, strings.TrimSpace(commit)) {
				t.Errorf("version = %q, want the commit %s", got, commit)
			}
		})
		t.Run("second build", func(t *testing.T) {
			t.Parallel()
			wantSameRelease(t, r, buildTag(t, github, repository, "077", "TZ=Asia/Tokyo"))
		})
	} else if !filepath.IsAbs(r.dir) {
		r.dir = filepath.Join(checkoutDir(t), r.dir)
	}
	t.Run("packages", func(t *testing.T) {
		t.Parallel()
		testPackages(t, r)
	})
	t.Run("publish", func(t *testing.T) {
		t.Parallel()
		testPublish(t, github, r)
	})
}

func TestPackagesRefuses(t *testing.T) {
	t.Parallel()
	needReleaseTools(t)
	clone := cloneTag(t, taggedRepository(t), "022")
	clone.Run(t, "git", "tag", "v99.0.0")
	for command, want := range map[string]string{
		".ci/packages":                  "usage: ",
		".ci/packages docs":             "docs is not an empty directory",
		".ci/packages LICENSE":          "LICENSE is not an empty directory",
		".ci/packages dist linux_riscv": `unknown platform "linux_riscv"`,
		".ci/packages dist":             "the commit has the tag v99.0.0, but the binary would report " + version,

		"COCACHE_IMAGE=registry.example.com/cocache:1 .ci/packages dist": "without a tag",
		"COCACHE_IMAGE=registry.example.com/Cocache .ci/packages dist":   "in lower case",
	} {
		cmd := exec.Command("sh", "-c", command)
		cmd.Dir = clone.Dir
		if output, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(output), want) {
			t.Errorf("%s: error = %v, output = %q, want %q", command, err, output, want)
		}
	}
}

func TestOnlyATagNeedsAReleasedChangelog(t *testing.T) {
	t.Parallel()
	needReleaseTools(t)
	clone := cloneTag(t, taggedRepository(t), "022")
	servicetest.WriteFile(t, clone.Dir, "CHANGELOG.md", "## "+version+" (unreleased)\n")
	wantFailure := func(want string) {
		t.Helper()
		// TMPDIR is no directory, so a build that passes the checks ends at its first step.
		cmd := exec.Command("sh", "-c", "TMPDIR=LICENSE .ci/packages dist")
		cmd.Dir = clone.Dir
		if output, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(output), want) {
			t.Errorf("error = %v, output = %q, want %q", err, output, want)
		}
	}
	wantFailure(`remove "(unreleased)"`)
	clone.Run(t, "git", "tag", "--delete", "v"+version) // as in a run of the workflow by hand
	wantFailure("mktemp: ")
}

func needReleaseTools(t *testing.T) {
	prereq.Linux(t)
	prereq.Program(t, "goreleaser", "install GoReleaser (conda-forge: goreleaser)")
	prereq.Program(t, "helm", "install Helm (conda-forge: kubernetes-helm)")
	prereq.Node(t)
}

func checkoutDir(t *testing.T) string {
	dir, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// currentCargo returns the environment of a new machine that has a current cargo, and no index of crates.io.
func currentCargo(t *testing.T) []string {
	dir := os.Getenv("COCACHE_TEST_CURRENT_RUST")
	if dir == "" {
		prereq.Missing(t, "a current Rust", "set COCACHE_TEST_CURRENT_RUST")
	}
	return []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "CARGO_HOME=" + t.TempDir(), "CARGO_NET_OFFLINE=true"}
}

// cloneTag returns a shell in a new clone of the repository.
func cloneTag(t *testing.T, repository, umask string) servicetest.Shell {
	clone := servicetest.Shell{Dir: t.TempDir(), Env: []string{"npm_config_offline=true"}}
	clone.Run(t, "sh", "-c", `umask "$1" && git clone --quiet "$2" .`, "sh", umask, repository)
	clone.Run(t, "ln", "-s", prereq.NodeModules(t, "../../tools"), "tests/tools/node_modules") // provides tsc without a download
	servicetest.WriteFile(t, clone.Dir, ".git/info/exclude", "node_modules\n")
	return clone
}

// buildTag runs the workflow's step that builds the packages, in a new clone.
func buildTag(t *testing.T, github *gitHub, repository, umask string, env ...string) release {
	clone := cloneTag(t, repository, umask)
	clone.Env = append(append(clone.Env, env...), currentCargo(t)...)
	steps := readWorkflow(t).Jobs["packages"].Steps
	build := steps[findStep(t, steps, ".ci/packages ")]
	build.Run = "umask " + umask + "\n" + build.Run
	if !*allPlatforms {
		build.Run += " " + strings.Join(selectedPlatforms(), " ")
	}
	github.run(t, clone, build)
	uploaded := steps[findStep(t, steps, "actions/upload-artifact@")].With.Path
	return release{dir: filepath.Join(clone.Dir, uploaded), platforms: selectedPlatforms()}
}

func wantSameRelease(t *testing.T, first, second release) {
	for _, file := range first.files() {
		if checksum(t, first.path(file)) != checksum(t, second.path(file)) {
			t.Errorf("two builds of one commit give different files %s", file)
		}
	}
	if a, b := first.image(t).digest, second.image(t).digest; a != b {
		t.Errorf("two builds of one commit give the images %s and %s", a, b)
	}
}
