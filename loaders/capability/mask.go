package capability

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// minMaskLength is the length below which a secret is recognized only as a whole
// parameter value, because it would also match unrelated text.
const minMaskLength = 6

// secretMask lists secrets that were sent, the longest first. Origins routinely repeat
// them in Location and Link headers, where the guest must see the placeholder.
type secretMask []secret

// echoPattern matches value with any of its characters percent-encoded, also
// repeatedly. Its two groups capture the context that is not part of value.
func echoPattern(value string) *regexp.Regexp {
	var p strings.Builder
	for char := range strings.SplitSeq(value, "") {
		p.WriteString("(?:(?i:")
		for _, b := range []byte(char) {
			fmt.Fprintf(&p, "%%(?:25)*%02X", b)
		}
		if char == " " {
			p.WriteString(`|\+|%(?:25)*2B`)
		}
		p.WriteString(")|" + regexp.QuoteMeta(strings.ToValidUTF8(char, "\ufffd")) + ")")
	}
	if len(value) < minMaskLength {
		return regexp.MustCompile(`(=|%3[Dd])` + p.String() + `($|[&#>"]|%26)`)
	}
	return regexp.MustCompile("()" + p.String() + "()")
}

// endLength is how many characters at each end of a long secret identify it. The time of a match
// can be the length of the text times that of the pattern.
const endLength = 64

// echoReplacer returns a function that replaces the echoes of value with a placeholder.
func echoReplacer(value, placeholder string) func(text string) string {
	chars := strings.Split(value, "")
	if len(chars) <= 2*endLength {
		whole := echoPattern(value)
		return func(text string) string { return whole.ReplaceAllString(text, "${1}"+placeholder+"${2}") }
	}
	head, tail := echoPattern(strings.Join(chars[:endLength], "")), echoPattern(strings.Join(chars[len(chars)-endLength:], ""))
	tailOffset := len(strings.Join(chars[:len(chars)-endLength], "")) // no encoding makes it less
	return func(text string) string {
		var out strings.Builder
		for {
			first := head.FindStringIndex(text)
			if first == nil {
				break
			}
			rest := text[min(first[0]+tailOffset, len(text)):]
			last := tail.FindStringIndex(rest)
			if last == nil {
				break
			}
			out.WriteString(text[:first[0]] + placeholder)
			text = rest[last[1]:]
		}
		return out.String() + text
	}
}

// with returns the mask with s. It leaves m unchanged, so that other requests may be using it.
func (m secretMask) with(s secret) secretMask {
	if slices.ContainsFunc(m, s.equals) {
		return m
	}
	m = append(slices.Clip(m), s)
	slices.SortFunc(m, func(a, b secret) int { return len(b.value) - len(a.value) }) // one may contain another
	return m
}

// hidden returns the secrets that are masked wherever they occur.
func (m secretMask) hidden() secretMask {
	return slices.DeleteFunc(slices.Clone(m), func(s secret) bool { return !s.isHidden() })
}

// leaksTo reports whether text has a secret that an origin may not get.
func (m secretMask) leaksTo(o origin, text string) bool {
	return slices.ContainsFunc(m, func(s secret) bool { return s.checkOrigin(o) != nil && s.hide(text) != text })
}

func (s secret) isHidden() bool { return !s.exposed && len(s.core()) >= minMaskLength }

// isInName reports whether the name of a header gives the secret away. Names have no placeholders.
func (s secret) isInName(name string) bool {
	return len(name) >= len(s.core()) && len(s.core()) >= minMaskLength && strings.Contains(strings.ToLower(name), strings.ToLower(s.core()))
}

// hide replaces the secret with its placeholder.
func (s secret) hide(text string) string {
	core := s.core()
	if core == "" || len(text) < len(core) {
		return text
	}
	if utf8.ValidString(core) && !strings.ContainsAny(text, "%+") && !strings.Contains(text, core[:min(len(core), endLength)]) {
		return text // the pattern is slow, and most texts have no escapes
	}
	return s.echo()(text)
}

func (m secretMask) text(text string) string {
	for _, s := range m {
		text = s.hide(text)
	}
	return text
}

// error masks err, which may quote a malformed response.
func (m secretMask) error(err error) error {
	if err == nil {
		return nil
	}
	if masked := m.text(err.Error()); masked != err.Error() {
		return &NetworkError{errors.New(masked)}
	}
	return err
}
