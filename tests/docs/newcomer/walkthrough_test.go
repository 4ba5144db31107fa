// Package newcomer tests the documentation as a new user would follow it: it
// runs the commands of the README, the guides and the reference, and checks every link.
package newcomer

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/decoy"
	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	root           = "../../.."
	untestedMarker = "<!-- end of tested commands -->"
)

var (
	// testedMarker starts the part of a page that TestWalkthroughs runs, and names the programs that it needs.
	// It can also name one of the libraries, or one of the servers of prepare.
	testedMarker = regexp.MustCompile(`<!-- tested commands; needs:([^>]*)-->`)

	examplePort = regexp.MustCompile(`\b(?:300[0-9]|80[089]\d|63[789]\d)\b`)
	exampleHost = regexp.MustCompile(`(^|[^\w.])(?:api|login)\.example\.com\b`)

	// Optimizing would triple the time of each Rust build. tests/script builds the template with its own profile.
	cargoSettings = []string{"CARGO_NET_OFFLINE=true", "CARGO_PROFILE_RELEASE_LTO=false", "CARGO_PROFILE_RELEASE_OPT_LEVEL=0"}
)

func TestWalkthroughs(t *testing.T) {
	prereq.Program(t, "curl", "install the package curl")
	bin := t.TempDir()
	servicetest.Shell{Dir: root, Env: []string{"GOBIN=" + bin}}.Run(t, "bash", "-c", readmeCommand(t, readme(t), "go install "))

	example := &exampleProject{source: root, binary: bin + "/cocache-run", dir: t.TempDir(), bin: bin}

	t.Run("README", func(t *testing.T) {
		t.Parallel()
		followReadme(t, bin, example)
	})
	for _, name := range pages(t) {
		page := servicetest.ReadFile(t, root+"/docs/"+name)
		g, isTested := guideOf(page)
		if !isTested {
			if strings.Contains(page, untestedMarker) {
				t.Errorf("%s has no valid marker before its tested commands", name)
			}
			continue
		}
		t.Run(strings.TrimSuffix(filepath.Base(name), ".md"), func(t *testing.T) {
			t.Parallel()
			g.follow(t, strict{}, bin, example)
		})
	}
}

// guide is the tested part of a page.
type guide struct {
	needs  []string
	tested string // after as many empty lines as precede it in the page
}

func guideOf(page string) (g guide, isTested bool) {
	marker := testedMarker.FindStringSubmatchIndex(page)
	if marker == nil {
		return guide{}, false
	}
	tested, _, _ := strings.Cut(page[marker[1]:], untestedMarker)
	padding := strings.Repeat("\n", strings.Count(page[:marker[1]], "\n"))
	return guide{strings.Fields(page[marker[2]:marker[3]]), padding + tested}, true
}

func (g guide) follow(t *testing.T, j judge, bin string, example *exampleProject) {
	dir, free := t.TempDir(), freePorts(t)
	setup, env := prepare(t, dir, example, g.needs)
	follow(t, append(stepsOf(t, free(setup)), stepsOf(t, free(g.tested))...), j, dir, bin, env...)
}

// prepare provides what a page needs. It returns the blocks that precede those of the page, and the
// variables of its shell.
func prepare(t *testing.T, dir string, example *exampleProject, needs []string) (setup string, env []string) {
	for _, need := range needs {
		switch need {
		case "api":
			example.buildAPI(t)
			setup += "example-api -listen 127.0.0.1:3000 # in its own terminal\n"
		case "project":
			example.copyProject(t, dir)
		case "redis":
			prereq.Program(t, "redis-server", "install the package redis-server")
			setup += "redis-server --bind 127.0.0.1 --port 6379 --save '' # in its own terminal\n"
		case "postgres":
			env = append(env, "DATABASE_URL="+pgtest.Start(t, "wal_level=logical", "max_slot_wal_keep_size=10GB").URL)
		case "go.sum":
			// With these checksums, a build downloads only what the module cache lacks. A release's guide needs
			// today's too, because today's binary writes its project.
			prereq.Linux(t)
			servicetest.WriteFile(t, dir, "go.sum", servicetest.ReadFile(t, root+"/go.sum"))
		case "cosign":
			prereq.Program(t, "cosign", "install tests/docs/newcomer/environment.yaml with micromamba")
			// Requests to loopback bypass the proxy. Any other, such as one to Sigstore, fails the test.
			proxy := "http://" + decoy.Address(t)
			env = append(env, "HTTP_PROXY="+proxy, "HTTPS_PROXY="+proxy, "NO_PROXY=", "no_proxy=", "DOCKER_CONFIG="+t.TempDir(), "TUF_ROOT="+t.TempDir())
		default:
			if provide := libraries[need]; provide != nil {
				provide(t, dir)
			} else {
				prereq.Program(t, need, "install the program "+need)
			}
		}
	}
	return "```sh\n" + setup + "```\n", env
}

// exampleProject builds what the quick start leaves its reader with, once for all pages.
type exampleProject struct {
	source, binary string // of the working tree, or of a release
	dir, bin       string // for the project and the API
	api, project   sync.Once
}

func (e *exampleProject) buildAPI(t *testing.T) {
	e.api.Do(func() {
		servicetest.Shell{Dir: e.source}.Run(t, "go", "build", "-buildvcs=false", "-o", e.bin+"/example-api", "./examples/api")
	})
}

func (e *exampleProject) copyProject(t *testing.T, to string) {
	prereq.Rust(t)
	shell := servicetest.Shell{Dir: e.dir, Env: cargoSettings}
	e.project.Do(func() {
		shell.Run(t, e.binary, "loader", "new", "users", "--template", "rust")
		shell.Run(t, "sh", "users/build.sh")
	})
	shell.Run(t, "cp", "-Rp", "users/.", to) // with the files' times, so that cargo reuses the dependencies
}

// freePorts returns a function that consistently replaces example ports with free ones. It also
// replaces the example servers, which the commands name but must not contact, with a decoy.
func freePorts(t *testing.T) func(text string) string {
	ports, unreached := map[string]string{}, decoy.Address(t)
	return func(text string) string {
		for _, port := range examplePort.FindAllString(text, -1) {
			if ports[port] == "" {
				ports[port] = strconv.Itoa(redistest.FreePort(t))
			}
		}
		text = examplePort.ReplaceAllStringFunc(text, func(port string) string { return ports[port] })
		return exampleHost.ReplaceAllString(text, "${1}"+unreached)
	}
}
