package document

import (
	"regexp"
	"strings"
)

// credentialPatterns find credentials that have no field of their own. They make no assumption
// that the text is well-formed, because error messages quote what failed to parse, and they
// err on the side of hiding too much.
var credentialPatterns = []struct {
	needs       string // every match has one of these characters, which is much faster to check
	pattern     *regexp.Regexp
	replacement string
}{
	// An access token of this service.
	{"_", regexp.MustCompile(`\bcck_[A-Za-z0-9_-]+`), "(secret)"},
	// A PostgreSQL URL in an excerpt of the file.
	{"/", regexp.MustCompile(`(?i)(:\s*["']?postgres(?:ql)?://)[^\s"']+`), "$1(secret)"},
	// A query parameter, a connection string option, or a YAML key without the space.
	{"=:", regexp.MustCompile(`(?i)((?:\bpass|password|passwd|pwd|secret|token|api[_-]?key)\s*=\s*|password:)[^\s-].*`), "$1(secret)"},
	// user:password@host, with or without a scheme. The password may contain any character.
	// Digits before a closing quote are the port of an earlier list item.
	{"@", regexp.MustCompile(`(:/*)(?:(?:[^\s/\d]|\d+[^\d"']).*|\d+)@`), "$1(secret)@"},
	// password@host:port
	{"@", regexp.MustCompile(`(^|[\s"'\[])[^\s"'\[:]+@([\w.-]+:\d)`), "$1(secret)@$2"},
	// redis://user:password, cut off before the host.
	{"/", regexp.MustCompile(`(?i)(rediss?://[\w.-]*:)\d*[^\d\s"'/,\]$?][^\s"']*`), "$1(secret)"},
}

func redactCredentials(s string) string {
	for _, c := range credentialPatterns {
		if strings.ContainsAny(s, c.needs) {
			s = c.pattern.ReplaceAllString(s, c.replacement)
		}
	}
	return s
}
