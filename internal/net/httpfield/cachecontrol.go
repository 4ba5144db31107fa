package httpfield

import (
	"iter"
	"net/textproto"
	"strings"
	"time"
)

// MaxSeconds replaces larger numbers of seconds (RFC 9111, section 1.2.2).
const MaxSeconds = 1 << 31

// Directives yields the name and the argument of each directive, as Directive returns them.
func Directives(lines []string) iter.Seq2[string, string] {
	return func(yield func(name, argument string) bool) {
		split(lines, true, func(member string) bool { return yield(Directive(member)) }) // a nested range would allocate
	}
}

// Directive parses one member of a field with the syntax of Cache-Control. The name is in lower
// case. The argument has no enclosing quotes, and is empty if the directive has none.
func Directive(member string) (name, argument string) {
	name, argument = cutDirective(member)
	return strings.ToLower(name), argument
}

// HasDirective reports whether Cache-Control has the named directive, with or without an argument.
func HasDirective(name string, lines ...string) bool {
	for member := range Members(lines) {
		if listed, _ := cutDirective(member); strings.EqualFold(listed, name) {
			return true
		}
	}
	return false
}

func cutDirective(member string) (name, argument string) {
	name, argument, _ = strings.Cut(member, "=")
	if n := len(argument); n >= 2 && argument[0] == '"' && argument[n-1] == '"' {
		argument = argument[1 : n-1]
	}
	return textproto.TrimString(name), argument
}

// Seconds parses delta-seconds, as in max-age and Age. It returns 0 and false for anything but digits.
func Seconds(text string) (time.Duration, bool) {
	var n int64
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return 0, false
		}
		n = min(n*10+int64(text[i]-'0'), MaxSeconds)
	}
	return time.Duration(n) * time.Second, text != ""
}
