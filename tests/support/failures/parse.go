package main

import (
	"regexp"
	"slices"
	"strings"
)

// failure is a failed test. Without a test, it is the rest of a package's output, such as a panic.
type failure struct {
	pkg     string // as in ./runtime/cache
	test    string
	shuffle string // the seed of -shuffle
	lines   []string
}

var (
	packageResult = regexp.MustCompile(`^(ok  |FAIL|\?   )\t` + module + `(\S*)\s*(.*)`)
	testResult    = regexp.MustCompile(`^( *)--- (FAIL|PASS|SKIP): (\S+)`)
	verboseHeader = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) +(\S*)`)
	compileError  = regexp.MustCompile(`^\S+\.go:\d+:\d+: `)
	crashStart    = regexp.MustCompile(`^(panic: |fatal error: |WARNING: DATA RACE)`)
	filler        = regexp.MustCompile(`^(FAIL|PASS|=+|\s*)$`)
)

func parse(output string) (failures []failure) {
	var lines, compileErrors []string
	var unbuilt string
	for line := range strings.SplitSeq(output, "\n") {
		result := packageResult.FindStringSubmatch(line)
		switch {
		case compileError.MatchString(line): // the go command prints these out of order
			compileErrors = append(compileErrors, line)
		case result == nil:
			lines = append(lines, line)
		case strings.HasSuffix(result[3], " failed]"):
			unbuilt = "." + result[2]
			if len(compileErrors) == 0 {
				compileErrors = lines
			}
		case result[1] == "FAIL":
			failures = append(failures, parsePackage("."+result[2], lines)...)
		}
		if result != nil {
			lines = nil
		}
	}
	if unbuilt != "" { // one error can break most packages
		failures = append(failures, failure{pkg: unbuilt, lines: compileErrors})
	}
	return failures
}

// parsePackage takes the output of a failed package, with or without -v.
func parsePackage(pkg string, lines []string) (failures []failure) {
	output := map[string][]string{} // by test; "" has what no test printed
	var failed []string
	var shuffle, running string
	type result struct{ test, indent string }
	var open []result // the results that the next line can be nested in
	crashed := false
	for _, line := range lines {
		for len(open) > 0 && !strings.HasPrefix(line, open[len(open)-1].indent) {
			open = open[:len(open)-1]
		}
		if m := testResult.FindStringSubmatch(line); m != nil && isNextLevel(m[1], len(open)) {
			open = append(open, result{m[3], m[1] + "    "})
			crashed = false
			if m[2] == "FAIL" && !slices.Contains(failed, m[3]) {
				failed = append(failed, m[3])
			}
			continue
		}
		crashed = crashed || crashStart.MatchString(line)
		if m := verboseHeader.FindStringSubmatch(line); m != nil {
			running = m[2]
		} else if seed, ok := strings.CutPrefix(line, "-test.shuffle "); ok {
			shuffle = seed
		} else if len(open) > 0 {
			last := open[len(open)-1]
			output[last.test] = append(output[last.test], strings.TrimPrefix(line, last.indent))
		} else if text, ok := strings.CutPrefix(line, "    "); ok && running != "" && !crashed {
			output[running] = append(output[running], text)
		} else if !filler.MatchString(line) {
			output[""] = append(output[""], line)
		}
	}

	for _, test := range failed {
		hasFailedSubtest := slices.ContainsFunc(failed, func(other string) bool { return strings.HasPrefix(other, test+"/") })
		if !hasFailedSubtest || len(output[test]) > 0 {
			failures = append(failures, failure{pkg, test, shuffle, output[test]})
		}
	}
	rest := output[""]
	crash := slices.IndexFunc(rest, crashStart.MatchString)
	if last := len(failures) - 1; crash >= 0 && last >= 0 && len(failures[last].lines) == 0 { // it panicked
		failures[last].lines = rest[crash:]
	} else if crash >= 0 || last < 0 {
		failures = append(failures, failure{pkg, "", shuffle, rest[max(crash, 0):]})
	}
	return failures
}

// isNextLevel tells a test's result from a message that quotes one, which is indented further.
func isNextLevel(indent string, depth int) bool { return len(indent) == 4*depth }
