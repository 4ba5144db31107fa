package prereq

import (
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// Suite ends the test binary unless its package was selected, so that "go test ./..." skips the
// heavy packages. TestMain calls it before any setup, with the suite of tests/run that has the package.
//
// A package is selected by that suite, by a flag that picks tests, such as -run, or by one of its own
// flags. Otherwise Suite prints the suite's command. With COCACHE_TEST_STRICT, the package then fails.
func Suite(name string) {
	flag.Parse()
	running := os.Getenv("COCACHE_TEST_SUITE")
	if running == name || running == "any" || hasSelectingFlag() {
		return
	}
	dir, _ := os.Getwd() // without it, the messages only lack the package's name
	pkg := dir[strings.LastIndex(dir, "/tests/")+1:]
	if os.Getenv("COCACHE_TEST_STRICT") != "" {
		fmt.Printf("%s is not selected, and COCACHE_TEST_STRICT forbids skipping it: run ./tests/run %s\n", pkg, name)
		os.Exit(1)
	}
	_, _ = fmt.Fprintf(visibleOutput(), "skipped %s: run ./tests/run %s, or ./tests/run only ./%[1]s\n", pkg, name)
	fmt.Println("testing: warning: no tests to run") // go test then adds "[no tests to run]" to the package's line
	// The go command caches no result of a binary that exits before m.Run, so the suite cannot reuse this one.
	os.Exit(0)
}

func hasSelectingFlag() (found bool) {
	flag.Visit(func(f *flag.Flag) {
		picksTests := slices.Contains([]string{"test.run", "test.list", "test.bench", "test.fuzz"}, f.Name)
		isOwn := !strings.HasPrefix(f.Name, "test.")
		found = found || picksTests || isOwn
	})
	return found
}

// visibleOutput returns an output that the user sees. Without -v, go test discards the output of a package
// that passes, so this is the go command's own standard error on Linux, and elsewhere the terminal.
func visibleOutput() io.Writer {
	if testing.Verbose() {
		return os.Stdout
	}
	for _, path := range []string{fmt.Sprintf("/proc/%d/fd/2", os.Getppid()), "/dev/tty"} {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			continue // the go command has its own position in the file, and would overwrite the text
		}
		if file, err := os.OpenFile(path, os.O_WRONLY|syscall.O_NONBLOCK, 0); err == nil {
			return file
		}
	}
	return os.Stdout
}
