package capability

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// minMaskLength is the length below which a secret is recognized only as a whole
// parameter value, because it would also match unrelated text.
const minMaskLength = 6

// secretMask lists the secrets in a request's parameters. Origins routinely repeat
// those in Location and Link headers, where the guest must see the placeholder.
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

func (m secretMask) text(s string) string {
	for _, secret := range m {
		if secret.value != "" && len(s) >= len(secret.value) {
			s = secret.echo()(s)
		}
	}
	return s
}

func (m secretMask) response(r *FetchResponse) {
	if len(m) == 0 {
		return
	}
	r.URL, r.StatusText = m.text(r.URL), m.text(r.StatusText)
	for _, values := range r.Header {
		for i, v := range values {
			values[i] = m.text(v)
		}
	}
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
