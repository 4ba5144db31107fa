// Command failures reads the output of go test. It lists each failure with its messages, and with the
// command that repeats it. tests/run calls it after a failed run:
//
//	failures RUNNER COMMAND... <output
//
// RUNNER is tests/run or .ci/run, and COMMAND is what printed the output. If that names no failure, the
// exit status is 1.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/cocache/cocache"

func main() {
	output, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	failures := parse(string(output))
	if len(failures) == 0 || len(os.Args) < 3 {
		os.Exit(1)
	}
	for _, f := range failures {
		fmt.Printf("\n%s\n", strings.TrimSpace(f.pkg+" "+f.test))
		for _, line := range excerpt(f.lines) {
			fmt.Println("    " + line)
		}
		fmt.Printf("  Repeat: %s only %s\n", os.Args[1], shellWords(repeatArguments(f, os.Args[2:])))
	}
}

// omittedFlags are those that the suite only adds by itself, that select other tests or that overwrite a
// report. Each has a value.
var omittedFlags = []string{"-C", "-count", "-exec", "-p", "-run", "-shuffle", "-vet", "-write"}

// repeatArguments returns the package and the flags that repeat a failure of a command.
func repeatArguments(f failure, command []string) []string {
	args := []string{f.pkg}
	var pattern string
	for i := max(slices.IndexFunc(command, isFlag), 0); i < len(command); i++ {
		name, value, hasValue := strings.Cut(command[i], "=")
		if !hasValue && i+1 < len(command) && (slices.Contains(omittedFlags, name) || name == "-timeout") {
			i++
			value = command[i]
		}
		isPackage := name == "." || strings.HasPrefix(name, "./") || strings.HasPrefix(name, module)
		switch {
		case name == "-run":
			pattern = value
		case name == "-timeout":
			if value != "20m" { // the default of the suites
				args = append(args, name+"="+value)
			}
		case name == "-count" && value != "1":
			args = append(args, name+"="+value)
		case !isPackage && !slices.Contains(omittedFlags, name):
			args = append(args, command[i])
		}
	}
	if f.shuffle != "" { // an earlier test may be the cause
		args = append(args, "-shuffle="+f.shuffle)
	} else if f.test != "" {
		pattern = "^" + strings.ReplaceAll(regexp.QuoteMeta(f.test), "/", "$/^") + "$"
	}
	if pattern != "" {
		args = append(args, "-run", pattern)
	}
	return args
}

func isFlag(word string) bool { return strings.HasPrefix(word, "-") }

var plainWord = regexp.MustCompile(`^[\w./=-]+$`)

func shellWords(words []string) string {
	for i, word := range words {
		if !plainWord.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

var messageStart = regexp.MustCompile(`^\S+\.go:\d+: `)

// excerpt shortens each message by itself, so that a long log does not hide the assertion beside it.
func excerpt(lines []string) (short []string) {
	var messages [][]string
	for _, line := range lines {
		if len(messages) == 0 || messageStart.MatchString(line) {
			messages = append(messages, nil)
		}
		if len(line) > 400 {
			line = strings.ToValidUTF8(line[:400], "") + "…"
		}
		messages[len(messages)-1] = append(messages[len(messages)-1], line)
	}
	for _, message := range withoutMiddle(messages, 4, 8, []string{"…"}) {
		short = append(short, withoutMiddle(message, 14, 10, "    …")...)
	}
	return short
}

func withoutMiddle[T any](all []T, first, last int, gap T) []T {
	if len(all) <= first+last+1 {
		return all
	}
	return slices.Concat(all[:first], []T{gap}, all[len(all)-last:])
}
