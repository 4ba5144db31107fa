package install_test

import (
	"crypto/sha256"
	"debug/elf"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var allPlatforms = flag.Bool("all-platforms", false, "build the release for every platform")

const (
	image         = "registry.test/team/cocache"
	chartPackage  = "build/cocache-" + version + ".tgz"
	clientPackage = "build/cocache-client-" + version + ".tgz"
)

// sdkPackages are the SDKs of a release, each with a file that it must have besides the license.
var sdkPackages = map[string]string{
	clientPackage: "dist/index.js",
	"build/cocache-loader-" + version + ".tgz":         "cocache.d.ts",
	"build/cocache-assemblyscript-" + version + ".tgz": "index.ts",
	"build/cocache-c-" + version + ".tgz":              "cocache.h",
	"build/cocache-" + version + ".crate":              "cocache.rs",
}

// TestRelease builds a tag as the release workflow does, but for one platform and without publishing.
func TestRelease(t *testing.T) {
	t.Parallel()
	clone := cloneTag(t)
	t.Run("refuses another version", func(t *testing.T) { testAnotherVersion(t, clone) })

	platform := "linux_" + runtime.GOARCH
	config := regexp.MustCompile(`targets: \[.*\]`).ReplaceAllString(servicetest.ReadFile(t, clone.Dir+"/.goreleaser.yaml"), "targets: ["+platform+"]")
	clone.Run(t, "goreleaser", "release", "--clean", "--skip=publish", "--config", servicetest.WriteFile(t, t.TempDir(), "goreleaser.yaml", config))
	testPackages(t, clone.Dir, platform)
}

// TestSnapshot runs the command that docs/contributing.md gives for building the packages.
func TestSnapshot(t *testing.T) {
	prereq.OptIn(t, *allPlatforms, "-all-platforms")
	clone := cloneTag(t)
	clone.Run(t, "git", "tag", "--delete", "v"+version)
	clone.Run(t, "git", "remote", "remove", "origin")
	clone.Run(t, "goreleaser", "release", "--snapshot", "--clean")
	testPackages(t, clone.Dir, "linux_amd64", "linux_arm64", "darwin_amd64", "darwin_arm64")
}

func testAnotherVersion(t *testing.T, clone servicetest.Shell) {
	clone.Run(t, "git", "tag", "v99.0.0")
	defer clone.Run(t, "git", "tag", "--delete", "v99.0.0")
	cmd := exec.Command("goreleaser", "release", "--skip=publish")
	cmd.Dir, cmd.Env = clone.Dir, append(os.Environ(), clone.Env...)
	output, err := cmd.CombinedOutput()
	_, statErr := os.Stat(clone.Dir + "/build")
	if err == nil || statErr == nil || !strings.Contains(string(output), "would not report 99.0.0") {
		t.Errorf("want a refusal before anything is built; error = %v, output = %q", err, output)
	}
}

// cloneTag returns a shell in a tagged clone of the working tree. Its docker is testdata/bin/docker.
func cloneTag(t *testing.T) servicetest.Shell {
	prereq.Linux(t)
	prereq.Program(t, "goreleaser", "install GoReleaser (conda-forge: goreleaser)")
	prereq.Program(t, "helm", "install Helm (conda-forge: kubernetes-helm)")
	prereq.Program(t, "cargo", "install the package cargo")
	tools := prereq.NodeModules(t, "../../tools")
	bin, err := filepath.Abs("testdata/bin")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	clone := servicetest.Shell{Dir: dir, Env: []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"), "COCACHE_IMAGE=" + image, "IMAGES=" + dir + "/dist/images", "npm_config_offline=true",
	}}
	clone.Run(t, "git", "clone", "--quiet", taggedRepository(t), ".")
	clone.Run(t, "git", "remote", "set-url", "origin", "https://"+module) // GoReleaser takes the project's name from it
	clone.Run(t, "ln", "-s", tools, "sdk/client/node_modules")            // provides tsc without a download
	clone.Run(t, "git", "config", "core.excludesFile", servicetest.WriteFile(t, t.TempDir(), "ignore", "node_modules\n"))
	return clone
}

// testPackages checks what GoReleaser has built in dir, and uses the packages for this machine.
func testPackages(t *testing.T, dir string, platforms ...string) {
	t.Run("checksums", func(t *testing.T) { testChecksums(t, dir, platforms) })
	t.Run("chart", func(t *testing.T) { testChart(t, filepath.Join(dir, chartPackage)) })

	t.Run("SDKs", func(t *testing.T) {
		for archive, file := range sdkPackages {
			shell := servicetest.Shell{Dir: t.TempDir()}
			shell.Run(t, "tar", "-xzf", filepath.Join(dir, archive), "--strip-components=1")
			wantContents(t, shell.Dir, map[string]string{"LICENSE": "Apache License", file: "ocache"})
		}
	})

	name := "cocache_" + version + "_linux_" + runtime.GOARCH
	unpacked := t.TempDir()
	servicetest.Shell{Dir: unpacked}.Run(t, "tar", "-xzf", dir+"/dist/"+name+".tar.gz")
	binary := filepath.Join(unpacked, name, "cocache-run")
	t.Run("archive", func(t *testing.T) { testArchive(t, binary) })
	t.Run("Debian package", func(t *testing.T) { testDebianPackage(t, dir+"/dist/cocache_"+version+"_"+runtime.GOARCH+".deb") })
	t.Run("npm client", func(t *testing.T) { testClient(t, filepath.Join(dir, clientPackage), binary) })
	t.Run("files of the image", func(t *testing.T) {
		root := dir + "/dist/images/" + image + ":" + version + "-" + runtime.GOARCH
		wantContents(t, root, map[string]string{
			"usr/local/bin/cocache-run":                  servicetest.ReadFile(t, binary),
			"usr/share/doc/cocache/LICENSE":              "Apache License",
			"usr/share/doc/cocache/THIRD_PARTY_LICENSES": "wazero authors",
		})
	})
}

func testChecksums(t *testing.T, dir string, platforms []string) {
	files := append(slices.Collect(maps.Keys(sdkPackages)), chartPackage)
	for _, platform := range platforms {
		files = append(files, "dist/cocache_"+version+"_"+platform+".tar.gz")
		if arch, ok := strings.CutPrefix(platform, "linux_"); ok {
			files = append(files, "dist/cocache_"+version+"_"+arch+".deb")
		}
	}
	var want []string
	for _, file := range files {
		want = append(want, fmt.Sprintf("%x  %s\n", sha256.Sum256([]byte(servicetest.ReadFile(t, filepath.Join(dir, file)))), filepath.Base(file)))
	}
	slices.Sort(want)
	if got := slices.Sorted(strings.Lines(servicetest.ReadFile(t, dir+"/dist/SHA256SUMS"))); !slices.Equal(got, want) {
		t.Errorf("SHA256SUMS = %q, want %q", got, want)
	}
}

func testChart(t *testing.T, chart string) {
	shell := servicetest.Shell{Dir: t.TempDir()}
	shell.Run(t, "tar", "-xzf", chart)
	wantContents(t, shell.Dir, map[string]string{"cocache/LICENSE": "Apache License"})
	got := shell.Run(t, "helm", "show", "chart", chart) + shell.Run(t, "helm", "template", "cocache", chart)
	for _, want := range []string{"\nversion: " + version + "\n", "\nappVersion: " + version + "\n", `image: "` + image + ":" + version + `"`} {
		if !strings.Contains(got, want) {
			t.Errorf("the chart lacks %q:\n%s", want, got)
		}
	}
}

func testArchive(t *testing.T, binary string) {
	wantContents(t, filepath.Dir(binary), map[string]string{
		"LICENSE":                      "Apache License",
		"THIRD_PARTY_LICENSES":         "the V8 project authors", // in a subdirectory of goja
		"cocache.service":              "\nExecStart=cocache-run ",
		"config.yaml":                  "\nnamespaces:",
		"completions/cocache-run.bash": servicetest.Shell{}.Run(t, binary, "completion", "bash"),
	})
	file, err := elf.NewFile(strings.NewReader(servicetest.ReadFile(t, binary)))
	if err != nil {
		t.Fatal(err)
	}
	for _, section := range []string{".interp", ".symtab", ".debug_info"} {
		if file.Section(section) != nil {
			t.Errorf("the binary has a %s section, so it is not static and stripped", section)
		}
	}
	testFirstUse(t, binary)
}

func testDebianPackage(t *testing.T, deb string) {
	dpkg := prereq.Program(t, "dpkg-deb", "install the package dpkg")
	shell := servicetest.Shell{Dir: t.TempDir()}
	shell.Run(t, dpkg, "--raw-extract", deb, ".")
	binary := shell.Dir + "/usr/bin/cocache-run"
	wantContents(t, shell.Dir, map[string]string{
		"DEBIAN/control":                                       "\nVersion: " + version + "\n",
		"DEBIAN/conffiles":                                     "/etc/cocache/config.yaml\n",
		"usr/lib/systemd/system/cocache.service":               "\nExecStart=cocache-run /etc/cocache/config.yaml\n",
		"usr/share/doc/cocache/THIRD_PARTY_LICENSES":           "wazero authors",
		"usr/share/doc/cocache/copyright":                      "Apache License",
		"usr/share/bash-completion/completions/cocache-run":    shell.Run(t, binary, "completion", "bash"),
		"usr/share/zsh/vendor-completions/_cocache-run":        shell.Run(t, binary, "completion", "zsh"),
		"usr/share/fish/vendor_completions.d/cocache-run.fish": shell.Run(t, binary, "completion", "fish"),
	})
	testRemoval(t, shell.Dir+"/DEBIAN/prerm")
	shell.Env = []string{
		"REDIS_ADDRESS=" + redistest.Start(t).Addr,
		"APP_TOKEN_SHA256=" + strings.Repeat("a", 64), "MONITORING_TOKEN_SHA256=" + strings.Repeat("b", 64),
	}
	shell.Run(t, binary, "validate", "etc/cocache/config.yaml")
	testProxy(t, binary)
	testReadThrough(t, binary)
}

// testRemoval runs the package's script with a PATH that has only a stand-in for systemctl.
func testRemoval(t *testing.T, prerm string) {
	bin := t.TempDir()
	shell := servicetest.Shell{Env: []string{"PATH=" + bin, "DPKG_ROOT="}}
	shell.Run(t, prerm, "remove") // without systemd
	if err := os.Chmod(servicetest.WriteFile(t, bin, "systemctl", "#!/bin/sh\necho \"$@\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	for action, want := range map[string]string{"remove": "stop cocache.service\n", "upgrade": ""} {
		if got := shell.Run(t, prerm, action); got != want {
			t.Errorf("prerm %s runs systemctl %q, want %q", action, got, want)
		}
	}
}

const greetingsConfig = `version: 1
listen: { http: { address: "${HTTP}" } }
namespaces:
  greetings:
    type: cache
    ttl: 10m
    loader:
      js: { inline: "export function load(key) { return { greeting: 'Hello, ' + key } }" }
      limits: { timeout: 20s }
`

const readGreeting = `import { Cocache } from "@cocache/client"
const value = await new Cocache({ url: process.argv[2], namespace: "greetings" }).get("Ada")
console.log(value.greeting)
`

func testClient(t *testing.T, client, binary string) {
	shell := servicetest.Shell{Dir: t.TempDir()}
	servicetest.WriteFile(t, shell.Dir, "package.json", `{"private": true}`)
	shell.Run(t, "npm", "install", "--offline", "--no-audit", client)
	service := shell.Serve(t, binary, servicetest.WriteFile(t, shell.Dir, "config.yaml", greetingsConfig))
	if got := shell.Run(t, "node", servicetest.WriteFile(t, shell.Dir, "read.mjs", readGreeting), "http://"+service.HTTP); got != "Hello, Ada\n" {
		t.Errorf("the client read %q", got)
	}
}

// wantContents checks that each file in dir contains a text.
func wantContents(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for file, want := range files {
		if !strings.Contains(servicetest.ReadFile(t, filepath.Join(dir, file)), want) {
			t.Errorf("%s does not contain %.80q", file, want)
		}
	}
}
