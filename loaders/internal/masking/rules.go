// Package masking hides the secrets that an origin repeats in its responses, without changing ordinary data.
//
// A Rule says which occurrences of a Secret are masked, and a Set applies rules to headers, bodies and streams.
// docs/internals/masking.md states the guarantees.
package masking

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/internal/secret/escapes"
)

const (
	// MinCredentialLength is the length in bytes below which a credential would also match unrelated text,
	// so that only its echoes are masked.
	MinCredentialLength = 6
	// minLength is the length below which a secret is recognized only as an echo in a header.
	minLength = 4
	// maxLead bounds what an echo has before the secret, in bytes with escapes.
	maxLead = 256
	// maxSeparator bounds what an echo has between the name and the value, in bytes.
	maxSeparator = 32
)

var (
	// plainWord can be a part of other words, as the password "elastic" is of "elasticsearch".
	plainWord = lazy.Regexp(`^([A-Z]?[a-z]{1,12}|\d{1,12})$`)

	credentialName = lazy.Regexp(`(?i)(key|token|secret|pass(word|wd|phrase)?|pwd|auth(orization|entication)?|` +
		`bearer|basic|cookie|session(.?id)?|credentials?|sig(nature)?|jwt)\W*$`)
	// identifierName matches the keys that select something, and that grant no access.
	identifierName = lazy.Regexp(`(?i)(project|space|tenant|org|organization|partition|public|publishable|site).?key\W*$`)

	// jsonSeparator precedes a string. Asterisks in place of a number would make the document invalid.
	jsonSeparator = lazy.Regexp(`^"\s*:\s*(\[\s*)?"$`)
)

// Secret is a value to search for. It is immutable.
type Secret struct {
	Name string
	// Value lacks the surrounding white space, which an origin does not get in a header.
	Value string

	spellings [][]byte
	isWord    bool
	reach     int // the longest occurrence with escapes, in bytes
}

// NewSecret prepares the search for a value.
func NewSecret(name, value string) *Secret {
	value = strings.TrimSpace(value)
	s := &Secret{Name: name, Value: value, isWord: len(value) < MinCredentialLength || plainWord().MatchString(value)}
	for _, text := range spellingsOf(value) {
		s.spellings = append(s.spellings, []byte(text))
		reach := len(text)
		for _, c := range []byte(text) {
			if !escapes.IsNeverEscaped(c) {
				reach += escapes.MaxLength
			}
		}
		s.reach = max(s.reach, reach)
	}
	return s
}

// spellingsOf returns what a value can be after the search has removed escapes. A query has + for a space. An origin
// may read a header as Latin-1, and the value's own characters may look like an escape.
func spellingsOf(value string) []string {
	if value == "" {
		return nil
	}
	var latin1 strings.Builder
	for _, b := range []byte(value) {
		latin1.WriteRune(rune(b))
	}
	texts := []string{value, strings.ReplaceAll(value, " ", "+"), strings.ReplaceAll(value, "+", " "), latin1.String()}
	for _, text := range texts {
		decoded := strings.TrimRight(string(escapes.Remove([]byte(text))), `\`) // that would escape a closing quote
		if len(decoded) >= MinCredentialLength {
			texts = append(texts, decoded)
		}
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

// Rule says which occurrences of a secret are masked. One with only a Secret masks none, but still finds them.
type Rule struct {
	Secret *Secret
	// Everywhere masks each occurrence, and not only the echoes of the request.
	Everywhere bool
	// OnlyHeaders leaves bodies unchanged.
	OnlyHeaders bool

	echo echo
}

// echo describes a field of a request, apart from the secret in it.
type echo struct {
	name      string
	prefix    string // what the value has before the secret
	hasSuffix bool
	isHeader  bool
}

// Field is a header or a parameter of a request.
type Field struct {
	Name string
	// Value has the secret filled in, and no escapes.
	Value    string
	IsHeader bool
}

// Sent returns the default rule for a secret that a request has in a field.
func Sent(s *Secret, field Field) Rule {
	prefix, suffix, _ := strings.Cut(field.Value, s.Value)
	isCredential := namesCredential(field.Name) || namesCredential(prefix)
	if isCredential && len(s.Value) >= MinCredentialLength {
		return Rule{Secret: s, Everywhere: true}
	}
	hasSuffix := strings.TrimSpace(suffix) != ""
	return Rule{Secret: s, echo: echo{name: field.Name, prefix: prefix, hasSuffix: hasSuffix, isHeader: field.IsHeader}}
}

func namesCredential(text string) bool {
	text = text[max(len(text)-maxSeparator, 0):]
	return text != "" && credentialName().MatchString(text) && !identifierName().MatchString(text)
}

// Equal reports whether two rules mask the same.
func (r Rule) Equal(other Rule) bool {
	isSameSecret := r.Secret.equals(other.Secret)
	other.Secret = r.Secret
	return isSameSecret && r == other
}

func (s *Secret) equals(other *Secret) bool { return s.Name == other.Name && s.Value == other.Value }

// occurrence is a secret in a text, with the text around it.
type occurrence struct {
	before, after []byte
	isInHeader    bool
}

// isRecognizable reports whether an occurrence is the secret, whatever precedes it.
func (s *Secret) isRecognizable(at occurrence) bool {
	isInLongerWord := len(at.before) > 0 && escapes.IsNeverEscaped(at.before[len(at.before)-1]) ||
		len(at.after) > 0 && escapes.IsNeverEscaped(at.after[0])
	return len(s.Value) >= minLength && (!s.isWord || !isInLongerWord)
}

func (r Rule) masks(at occurrence) bool {
	if !at.isInHeader && (r.OnlyHeaders || len(r.Secret.Value) < minLength) {
		return false
	}
	return r.Everywhere && r.Secret.isRecognizable(at) || r.echo.surrounds(at)
}

// surrounds reports whether an occurrence has the field's name and value. That can be name=value, a member of a JSON
// object, or a header's line.
func (e echo) surrounds(at occurrence) bool {
	if e.name == "" || !e.hasSuffix && continuesValue(at.after) {
		return false
	}
	lead, hasPrefix := bytes.CutSuffix(at.before, []byte(e.prefix))
	if !hasPrefix {
		lead, hasPrefix = bytes.CutSuffix(at.before, []byte(strings.ReplaceAll(e.prefix, " ", "+")))
	}
	window := max(len(lead)-maxSeparator, 0)
	nameEnd := window + len(bytes.TrimRight(lead[window:], "=:\"[ \t\r\n"))
	nameStart := nameEnd - len(e.name)
	if !hasPrefix || nameStart < 0 || nameStart > 0 && isInName(lead[nameStart-1]) {
		return false
	}
	name, separator := string(lead[nameStart:nameEnd]), lead[nameEnd:]
	if name != e.name && (!e.isHeader || !strings.EqualFold(name, e.name)) {
		return false
	}
	isHeaderLine := e.isHeader && string(separator) == ": "
	return string(separator) == "=" || isHeaderLine || jsonSeparator().Match(separator)
}

func isInName(c byte) bool { return escapes.IsNeverEscaped(c) || c == '_' || c == '-' || c == '.' }

// continuesValue reports whether text belongs to the value before it. A full stop at the end of a sentence does not.
func continuesValue(text []byte) bool {
	if len(text) > 1 && (isInName(text[0]) || text[0] == '@') && escapes.IsNeverEscaped(text[1]) {
		return true
	}
	return len(text) > 0 && escapes.IsNeverEscaped(text[0])
}
