package mutation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// tree is the source tree, which stays as it is: what a patch changes is changed in
// a copy that the go command takes in its place.
type tree struct{ root, scratch string }

// prepare applies the fence's patch and looks for the tests that it names.
func (t tree) prepare(f *fence) error {
	for _, c := range f.catchers {
		if !t.has(c) {
			return fmt.Errorf("there is no %s in %s: name another test in Caught-by", c.name(), c.pkg)
		}
	}
	dir, err := filepath.Abs(filepath.Join(t.scratch, f.file))
	if err != nil {
		return err
	}
	replace := map[string]string{}
	for _, name := range f.changes {
		original, err := filepath.Abs(filepath.Join(t.root, name))
		if err != nil {
			return err
		}
		replace[original] = filepath.Join(dir, name)
		if err := copyFile(original, replace[original]); err != nil {
			return err
		}
	}
	if err := apply(dir, f.patch); err != nil {
		return err
	}
	if f.chosen() {
		if err := t.omitOtherTests(f, dir, replace); err != nil {
			return err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return err
	}
	f.overlay = filepath.Join(dir, "overlay.json")
	return os.WriteFile(f.overlay, overlay, 0o644)
}

// has reports whether a test is there.
func (t tree) has(c catcher) bool {
	files, _ := filepath.Glob(filepath.Join(t.root, c.pkg, "*_test.go")) // the pattern is good
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err == nil && strings.Contains(string(source), "\nfunc "+c.name()+"(") {
			return true
		}
	}
	return false
}

func copyFile(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o644)
}

// apply patches the copies in dir, which is no repository and asks for none above it.
func apply(dir, patch string) error {
	git := exec.Command("git", "apply", "-C1", "-")
	git.Dir, git.Stdin = dir, strings.NewReader(patch)
	git.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(dir))
	if out, err := git.CombinedOutput(); err != nil {
		return fmt.Errorf("the patch no longer applies: leave the fence out of the code as it is now, and keep that diff\n%s", out)
	}
	return nil
}

// control runs the tests that are to catch something with every fence in place: red
// then, they would prove nothing.
func (t tree) control(ctx context.Context, fences []*fence) error {
	tests := map[string][]string{} // by package
	for _, f := range fences {
		for _, c := range f.catchers {
			tests[c.pkg] = append(tests[c.pkg], c.pattern())
		}
	}
	for pkg, patterns := range tests {
		// This run has the tests of many fences, so the budget of one does not apply.
		if out, err := t.test(ctx, pkg, strings.Join(patterns, "|"), "-timeout", "10m"); err != nil {
			return fmt.Errorf("tests of %s fail with every fence in place, mend them first: %w\n%s", pkg, err, tail(out))
		}
	}
	return nil
}

// leaveOut demands that every test which is to catch the fence's absence does.
func (t tree) leaveOut(ctx context.Context, f *fence) error {
	for _, c := range f.catchers {
		out, err := t.test(ctx, c.pkg, c.pattern(), "-count=1", "-overlay", f.overlay)
		if err := c.judge(out, err); err != nil {
			return fmt.Errorf("%w\n%s", err, tail(out))
		}
	}
	return nil
}

// budget is the time of one run; a test that hangs without the fence has caught it.
const budget = "60s"

func (t tree) test(ctx context.Context, pkg, pattern string, flags ...string) (out string, err error) {
	arguments := slices.Concat([]string{"test", "-v", "-vet=off", "-timeout", budget, "-run", pattern}, raceFlags, flags, []string{pkg})
	command := exec.CommandContext(ctx, "go", arguments...)
	command.Dir = t.root
	text, err := command.CombinedOutput()
	return string(text), err
}

// pattern is what -run takes for this test alone.
func (c catcher) pattern() string {
	parts := strings.Split(c.test, "/")
	for i := range parts {
		parts[i] = "^" + parts[i] + "$"
	}
	return strings.Join(parts, "/")
}

// judge says why a run without the fence does not show that the test catches it: it
// must have begun and not have ended well, by a failure, a panic or for its time.
func (c catcher) judge(out string, err error) error {
	ended := regexp.MustCompile(`(?m)^--- (PASS|SKIP): ` + c.name() + ` `).FindStringSubmatch(out)
	switch {
	case strings.Contains(out, "[build failed]") || strings.Contains(out, "[setup failed]"):
		return errors.New("the patched code does not build: mend the patch")
	case !strings.Contains(out, "=== RUN   "+c.name()+"\n"):
		return fmt.Errorf("%s did not run: %w", c.test, err)
	case ended != nil && ended[1] == "SKIP":
		return fmt.Errorf("%s was skipped: it needs what is not installed here", c.test)
	case ended != nil || err == nil:
		return fmt.Errorf("%s passes without the fence: nobody holds it; write the test that does", c.test)
	default:
		return nil
	}
}

// tail is the end of an output, where the reason is.
func tail(out string) string {
	const most = 3000
	return out[max(0, len(out)-most):]
}
