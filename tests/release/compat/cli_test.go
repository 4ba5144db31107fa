package compat_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	helpCommand  = regexp.MustCompile(`(?m)^  ([a-z][a-z-]*(?: [a-z][a-z-]*)*)`)
	helpFlag     = regexp.MustCompile(`(?m)^  (?:(-\w), | {4})(--[\w-]+=?)`)
	helpVariable = regexp.MustCompile(`COCACHE_\w+`)
)

// commandLine lists the commands in --help, with their flags and environment variables.
func commandLine(t *testing.T, binary string) surface {
	s := surface{}
	_, commands, _ := strings.Cut(servicetest.Shell{}.Run(t, binary, "--help"), "\nCommands")
	for _, match := range helpCommand.FindAllStringSubmatch(commands, -1) {
		command := match[1]
		s[command] = true
		help := servicetest.Shell{}.Run(t, binary, append(strings.Fields(command), "--help")...)
		for _, flag := range helpFlag.FindAllStringSubmatch(help, -1) {
			s[strings.TrimSpace(command+" "+flag[1])], s[command+" "+flag[2]] = true, true
		}
		for _, variable := range helpVariable.FindAllString(help, -1) {
			s[command+" $"+variable] = true
		}
	}
	return s.require(t, "validate --offline", "loader new --template=", "drain $COCACHE_ADMIN", "version --json")
}

func configFields(t *testing.T, binary string) surface {
	s := surface{}
	s.addDocument(t, "config", servicetest.Shell{}.Run(t, binary, "schema"))
	return s.require(t, "config redis mode = cluster", "config namespaces loader limits timeout")
}

func testExitCodes(t *testing.T, binary string) {
	dir := t.TempDir()
	servicetest.WriteFile(t, dir, "invalid.yaml", "version: 1\nunknown: true\n")
	for args, want := range map[string]int{
		"--version":                       0,
		"healthcheck":                     1,
		"validate --no-such-flag":         2,
		"reload":                          69,
		"validate --offline invalid.yaml": 78,
		"invalid.yaml":                    78,
	} {
		cmd := exec.Command(binary, strings.Fields(args)...)
		cmd.Dir = dir
		cmd.Env = append(cmd.Environ(), "COCACHE_ADMIN=unix:"+filepath.Join(dir, "none"))
		if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want {
			t.Errorf("%s: %v, want exit code %d\n%s", cmd, err, want, out)
		}
	}
}
