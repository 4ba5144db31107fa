package newcomer

// This file runs the code blocks of a page. docs/contributing.md describes the conventions.

import (
	"bufio"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	eventuallyMarker = "<!-- eventually -->"
	eventuallyLimit  = time.Minute
)

var (
	codeBlock     = regexp.MustCompile("(?ms)^```([a-z]*)\n(.*?)^```$")
	fileComment   = regexp.MustCompile(`^(?://|#|--) ([\w./-]+)\n`)
	serverCommand = regexp.MustCompile(`(?m)^(.+?) +# (?:restart it )?in its own terminal$`)
)

// shellFunctions start the commands that a reader would run in another terminal, and wait until they
// serve. A command that is running already is stopped first.
const shellFunctions = `
set -euo pipefail
trap 'kill -9 $(jobs -p) 2>/dev/null' EXIT # in case the test is killed
stop_server() {
  [ -e "$1.pid" ] || return 0
  kill "$(cat "$1.pid")" 2>/dev/null || true
  wait "$(cat "$1.pid")" || true
  rm "$1.pid"
}
start_server() {
  stop_server "$1"
  : >"$1.log"
  bash -c "exec env $2" >>"$1.log" 2>&1 </dev/null &
  echo $! >"$1.pid"
  until grep -qE 'serving|Ready to accept|msg="listening on|start worker process' "$1.log"; do kill -0 $!; sleep 0.05; done
}
`

// step is a block of commands, or a file to save.
type step struct {
	script     string
	want       string // the output that the page shows
	wantLine   int    // the line of the page on which want starts
	eventually bool   // repeat the commands until they print that
}

// stepsOf reads a page. A text block is the expected output of the preceding sh block. Any other
// block is a file if its first line names one. Otherwise it is an excerpt, and is not run.
func stepsOf(t *testing.T, page string) (steps []step) {
	for _, at := range codeBlock.FindAllStringSubmatchIndex(page, -1) {
		language, body := page[at[2]:at[3]], page[at[4]:at[5]]
		switch name := fileComment.FindStringSubmatch(body); {
		case language == "sh":
			steps = append(steps, step{script: body, eventually: strings.HasSuffix(page[:at[0]], eventuallyMarker+"\n")})
		case language == "text" && len(steps) > 0:
			steps[len(steps)-1].want = body
			steps[len(steps)-1].wantLine = 1 + strings.Count(page[:at[4]], "\n")
			_, _ = fmt.Sscanf(page[at[1]:], "\n<!-- line %d -->", &steps[len(steps)-1].wantLine) // only outputAt adds that
		case name != nil:
			script := fmt.Sprintf("mkdir -p %s\ncat > %s <<'END-OF-FILE'\n%sEND-OF-FILE\n", filepath.Dir(name[1]), name[1], body)
			steps = append(steps, step{script: script})
		case !slices.Contains([]string{"go", "rust", "console", "mermaid"}, language):
			t.Fatalf("this block does not start with a file name:\n%s", body)
		}
	}
	return steps
}

// judge decides about the lines of a page that the real output lacks. [released.File] is one.
type judge interface {
	Excuses(line int, output string) bool
	Differs(t testing.TB, line int, failure, output string)
}

// strict is the judge of today's pages.
type strict struct{}

func (strict) Excuses(int, string) bool                       { return false }
func (strict) Differs(t testing.TB, _ int, failure, _ string) { t.Fatal(failure) }

// follow runs the steps of a page in one shell, and checks the output that the page shows.
func follow(t *testing.T, steps []step, j judge, dir, bin string, env ...string) {
	shell := openTerminal(t, dir, bin, env)
	checked := false
	for _, s := range steps {
		output := shell.run(s)
		isAwaited := func(i int) bool { return !j.Excuses(s.wantLine+i, output) }
		deadline := time.Now().Add(eventuallyLimit)
		for s.eventually && slices.ContainsFunc(missingFrom(output, s.want), isAwaited) && time.Now().Before(deadline) {
			time.Sleep(100 * time.Millisecond)
			output = shell.run(s)
		}
		for _, i := range missingFrom(output, s.want) {
			j.Differs(t, s.wantLine+i, describeMissing(output, s.want, i), output)
		}
		checked = checked || s.want != ""
	}
	if !checked {
		t.Fatal("the page shows no output to check")
	}
}

// terminal is a shell that keeps its variables and its directory between steps.
type terminal struct {
	*testing.T
	scratch string
	input   io.Writer
	prompts *bufio.Scanner
}

// openTerminal kills the shell and all that it has started when the test ends.
func openTerminal(t *testing.T, dir, bin string, env []string) *terminal {
	// The timeout ends a hang. A page may compile Rust beside other tests.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 10*time.Minute)
	cmd := exec.CommandContext(ctx, "bash")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+filepath.Join(dir, pagePrograms)+":"+os.Getenv("PATH"), "XDG_STATE_HOME="+t.TempDir())
	cmd.Env = slices.Concat(cmd.Env, cargoSettings, env)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	input, noInput := cmd.StdinPipe()
	prompts, noOutput := cmd.StdoutPipe()
	if noInput != nil || noOutput != nil {
		t.Fatal(noInput, noOutput)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	shell := &terminal{T: t, scratch: t.TempDir(), input: input, prompts: bufio.NewScanner(prompts)}
	t.Cleanup(func() {
		// The files of a server that still runs could not be removed.
		_, _ = fmt.Fprintf(input, "for server in %s/*.pid; do stop_server ${server%%.pid}; done; echo\n", shell.scratch)
		shell.prompts.Scan()
		cancel()
		_ = cmd.Wait() // it has been killed
		shell.showLogs()
	})
	_, _ = io.WriteString(input, "scratch="+shell.scratch+shellFunctions) // the first step reports a shell that has ended
	return shell
}

// run returns the output of a step. A command that fails ends the test, unless it may be repeated.
func (s *terminal) run(next step) string {
	script := serverCommand.ReplaceAllStringFunc(next.script, func(line string) string {
		command := serverCommand.FindStringSubmatch(line)[1]
		return fmt.Sprintf("start_server %s/%.8x '%s'", s.scratch, sha256.Sum256([]byte(command)), strings.ReplaceAll(command, "'", `'\''`))
	})
	servicetest.WriteFile(s, s.scratch, "step", script)
	command := "source " + s.scratch + "/step"
	if next.eventually {
		command = "(" + command + ") || true"
	}
	_, err := fmt.Fprintf(s.input, "{ %s; } >%s/output 2>&1 </dev/null; echo\n", command, s.scratch)
	ended := err != nil || !s.prompts.Scan()
	output := servicetest.ReadFile(s, s.scratch+"/output")
	if ended {
		s.Fatalf("a command failed:\n%s\nThe output is:\n%s", next.script, output)
	}
	return output
}

func (s *terminal) showLogs() {
	logs, _ := filepath.Glob(s.scratch + "/*.log") // the pattern is valid
	for _, log := range logs {
		if s.Failed() {
			s.Logf("a server's output:\n%s", servicetest.ReadFile(s, log))
		}
	}
}

// missingFrom returns the indexes of the lines of want that output lacks. The lines of want must appear in
// order, and an ellipsis matches any text. A number at the end of a line must be complete.
func missingFrom(output, want string) (missing []int) {
	for i, line := range strings.Split(want, "\n") {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(line), "…", "(?s:.*?)")
		if strings.TrimRight(line, "0123456789") != line {
			pattern += `\b`
		}
		at := regexp.MustCompile(pattern).FindStringIndex(output)
		if at == nil {
			missing = append(missing, i)
			continue
		}
		output = output[at[1]:]
	}
	return missing
}

func describeMissing(output, want string, index int) string {
	return fmt.Sprintf("the page shows %q, but the output is:\n%s", strings.Split(want, "\n")[index], output)
}

func wantOutput(t *testing.T, output, want string) {
	t.Helper()
	if missing := missingFrom(output, want); len(missing) > 0 {
		t.Fatal(describeMissing(output, want, missing[0]))
	}
}
