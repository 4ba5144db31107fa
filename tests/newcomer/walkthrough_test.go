// Package newcomer tests the documentation as a new user would follow it: it
// runs the commands of the README and the guides, and checks every link.
package newcomer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/decoy"
	"github.com/cocache/cocache/tests/pgtest"
	"github.com/cocache/cocache/tests/prereq"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/servicetest"
)

const (
	root           = "../.."
	untestedMarker = "<!-- end of tested commands -->"
)

var (
	// testedMarker starts the part of a page that TestWalkthroughs runs, and names the programs that it needs.
	// A page that needs "postgres" gets a running server, with its superuser's URL in DATABASE_URL.
	// A page can also need one of the libraries.
	testedMarker = regexp.MustCompile(`<!-- tested commands; needs:([^>]*)-->`)

	codeBlock   = regexp.MustCompile("(?ms)^```([a-z]*)\n(.*?)^```$")
	fileComment = regexp.MustCompile(`^(?://|#|--) ([\w./-]+)\n`)
	examplePort = regexp.MustCompile(`\b(?:300[0-9]|80[089]\d|63[789]\d)\b`)
	exampleHost = regexp.MustCompile(`\b(?:api|login)\.example\.com\b`)
)

func TestWalkthroughs(t *testing.T) {
	prereq.Program(t, "curl", "install the package curl")
	bin := t.TempDir()
	servicetest.Shell{Dir: root, Env: []string{"GOBIN=" + bin}}.Run(t, "bash", "-c", readmeCommand(t, readme(t), "go install "))

	t.Run("README", func(t *testing.T) {
		t.Parallel()
		followReadme(t, bin)
	})
	for _, name := range pages(t) {
		page := servicetest.ReadFile(t, root+"/docs/"+name)
		marker := testedMarker.FindStringSubmatchIndex(page)
		if marker == nil {
			if strings.Contains(page, untestedMarker) {
				t.Errorf("%s has no valid marker before its tested commands", name)
			}
			continue
		}
		t.Run(strings.TrimSuffix(filepath.Base(name), ".md"), func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			var env []string
			for program := range strings.FieldsSeq(page[marker[2]:marker[3]]) {
				if program == "postgres" {
					env = append(env, "DATABASE_URL="+pgtest.Start(t, "wal_level=logical", "max_slot_wal_keep_size=10GB").URL)
					continue
				}
				if provide := libraries[program]; provide != nil {
					provide(t, dir)
					continue
				}
				prereq.Program(t, program, "install the program "+program)
			}
			tested, _, _ := strings.Cut(page[marker[1]:], untestedMarker)
			follow(t, freePorts(t)(tested), dir, bin, env...)
		})
	}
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
		return exampleHost.ReplaceAllLiteralString(text, unreached)
	}
}

// follow runs a page's sh blocks in one shell. A text block is the expected output
// of the preceding sh block. Any other block is a file, named in its first line.
func follow(t *testing.T, page, dir, bin string, env ...string) {
	const separator = "END-OF-BLOCK"
	var script strings.Builder
	var expected []string
	for _, block := range codeBlock.FindAllStringSubmatch(page, -1) {
		switch language, body := block[1], block[2]; language {
		case "sh":
			fmt.Fprintf(&script, "%secho %s\n", body, separator)
			expected = append(expected, "")
		case "text":
			expected[len(expected)-1] = body
		default:
			name := fileComment.FindStringSubmatch(body)
			if name == nil && (language == "go" || language == "rust") {
				continue // an excerpt of a program that followReadme or tests/install checks
			}
			if name == nil {
				t.Fatalf("this block does not start with a file name:\n%s", body)
			}
			servicetest.WriteFile(t, dir, name[1], body)
		}
	}
	if strings.Join(expected, "") == "" {
		t.Fatal("the page shows no output to check")
	}
	outputs := strings.Split(runScript(t, script.String()+"wait\n", dir, bin, env), separator)
	for i, want := range expected {
		wantOutput(t, outputs[i], want)
	}
}

// runScript returns a script's output and kills what it left running.
func runScript(t *testing.T, script, dir, bin string, env []string) string {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute) // ends a hang; a page may compile Rust beside other tests
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+bin+":"+filepath.Join(dir, pagePrograms)+":"+os.Getenv("PATH"))
	cmd.Env = append(append(cmd.Env, "CARGO_NET_OFFLINE=true"), env...)
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, 5*time.Second
	output, err := cmd.CombinedOutput()
	if err != nil {
		if cmd.Process != nil {
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // the group may already be empty
		}
		t.Fatalf("%v\n%s", err, output)
	}
	return string(output)
}

// wantOutput checks that the lines of want appear in order. An ellipsis matches any text.
func wantOutput(t *testing.T, output, want string) {
	t.Helper()
	rest := output
	for part := range strings.FieldsFuncSeq(want, func(r rune) bool { return r == '\n' || r == '…' }) {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Fatalf("the page shows %q, but the output is:\n%s", part, output)
		}
	}
}
