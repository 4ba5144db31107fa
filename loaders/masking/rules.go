// Package masking keeps secrets out of what loaders and readers see. It hides the secrets that an origin repeats
// in its responses, without changing ordinary data, and redacts them from errors and logs. It also defines the
// placeholder {{secret:NAME}}, which stands for a secret in a request.
//
// A Rule says which occurrences of a Secret are masked, and a Set applies rules to headers, bodies and streams.
// docs/internals/rationale.md, "Masking", states the guarantees.
package masking

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/lazy"
)

const (
	// MinCredentialLength is the length in bytes below which a credential would also match unrelated text,
	// so that only its echoes in headers are masked.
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
		`bearer|basic|cookie|session(.?id)?|credentials?|sig(nature)?|jwt)(.?(v\d+|value|code))?\W*$`)
	// identifierName matches the keys that select something, and that grant no access.
	identifierName = lazy.Regexp(`(?i)(^|[\W_])(project|space|tenant|org|organization|partition|public|publishable|site).?key\W*$`)
	// identifierInValue matches the start of a part of a credential's header that only says who is asking.
	identifierInValue = lazy.Regexp(`(?i)(account|client|email|org|tenant|user(name)?)(.?id)?="?$`)

	// quotedSeparator precedes a string in JSON, or the value of an attribute.
	quotedSeparator = lazy.Regexp(`^("\s*:\s*(\[\s*)?|=)"$`)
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
			if !isNeverEscaped(c) {
				reach += maxEscapeLength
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
		decoded := strings.TrimRight(string(removeEscapes([]byte(text))), `\`) // that would escape a closing quote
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
	// keepsNumbers spares the numbers in JSON, because asterisks would make the document invalid.
	keepsNumbers bool
}

// echo describes a field of a request, apart from the secret in it.
type echo struct {
	name      string
	prefix    string // what the value has before the secret
	isCut     bool   // only the end of the name or the prefix is kept, and the prefix alone identifies an echo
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

// Sent returns the default rule for a secret that a request has in a field. The secret is a credential if the
// request or its own name says so.
func Sent(s *Secret, field Field) Rule {
	prefix, suffix, _ := strings.Cut(field.Value, s.Value)
	isSentAsCredential := namesCredential(prefix) || namesCredential(field.Name) && !identifierInValue().MatchString(tail(prefix))
	isCredential := isSentAsCredential || namesCredential(s.Name)
	if isCredential && len(s.Value) >= MinCredentialLength {
		return Rule{Secret: s, Everywhere: true, keepsNumbers: strings.Trim(s.Value, "0123456789") == ""}
	}
	hasSuffix := strings.TrimSpace(suffix) != ""
	isCut := max(len(field.Name), len(prefix)) > maxLead
	return Rule{Secret: s, echo: echo{name: copyLead(field.Name), prefix: copyLead(prefix), isCut: isCut, hasSuffix: hasSuffix, isHeader: field.IsHeader}}
}

// copyLead returns the end of a text. A rule outlasts its request, and is compared at each occurrence.
func copyLead(text string) string { return strings.Clone(text[max(len(text)-maxLead, 0):]) }

// tail returns as much of the end of a text as a name or a separator takes.
func tail[T string | []byte](text T) T { return text[max(len(text)-maxSeparator, 0):] }

func namesCredential(text string) bool {
	return text != "" && credentialName().MatchString(tail(text)) && !identifierName().MatchString(tail(text))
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
	isInLongerWord := len(at.before) > 0 && isNeverEscaped(at.before[len(at.before)-1]) ||
		len(at.after) > 0 && isNeverEscaped(at.after[0])
	return len(s.Value) >= minLength && (!s.isWord || !isInLongerWord)
}

func (r Rule) masks(at occurrence) bool {
	isTooShortForBodies := !r.Everywhere && len(r.Secret.Value) < MinCredentialLength
	if !at.isInHeader && (r.OnlyHeaders || isTooShortForBodies) {
		return false
	}
	if r.Everywhere {
		isNumber := r.keepsNumbers && bytes.HasSuffix(bytes.TrimRight(tail(at.before), " "), []byte(`":`))
		return !isNumber && r.Secret.isRecognizable(at)
	}
	return r.echo.surrounds(at) || r.echo.name != "" && len(r.Secret.Value) >= MinCredentialLength && isCredentialInLink(at)
}

// isCredentialInLink reports whether an occurrence is the whole value of a parameter such as api_key. The origin
// then takes the secret for a credential, whatever the request has called it.
func isCredentialInLink(at occurrence) bool {
	isWhole := len(at.after) == 0 || strings.IndexByte("&#\"'<>\\ \r\n", at.after[0]) >= 0
	return isWhole && bytes.HasSuffix(at.before, []byte("=")) && namesCredential(string(tail(at.before)))
}

// surrounds reports whether an occurrence has the field's name and value. That can be name=value, an attribute,
// a member of a JSON object, or a header's line.
func (e echo) surrounds(at occurrence) bool {
	if e.name == "" || !e.hasSuffix && continuesValue(at.after) {
		return false
	}
	lead, hasPrefix := bytes.CutSuffix(at.before, []byte(e.prefix))
	if !hasPrefix {
		lead, hasPrefix = bytes.CutSuffix(at.before, []byte(strings.ReplaceAll(e.prefix, " ", "+")))
	}
	if e.isCut {
		return hasPrefix
	}
	nameEnd := len(lead)
	for nameEnd > max(len(lead)-maxSeparator, 0) && isInSeparator(lead[nameEnd-1]) {
		nameEnd--
	}
	nameStart := nameEnd - len(e.name)
	if !hasPrefix || nameStart < 0 || nameStart > 0 && isInName(lead[nameStart-1]) {
		return false
	}
	if !strings.EqualFold(string(lead[nameStart:nameEnd]), e.name) {
		return false
	}
	separator := lead[nameEnd:]
	isHeaderLine := e.isHeader && string(separator) == ": "
	return string(separator) == "=" || isHeaderLine || quotedSeparator().Match(separator)
}

func isInSeparator(c byte) bool { return c == '=' || c == ':' || c == '"' || c == '[' || c <= ' ' }

func isInName(c byte) bool { return isNeverEscaped(c) || c == '_' || c == '-' || c == '.' }

// continuesValue reports whether text belongs to the value before it. A full stop at the end of a sentence does not.
func continuesValue(text []byte) bool {
	if len(text) > 1 && (isInName(text[0]) || text[0] == '@') && isNeverEscaped(text[1]) {
		return true
	}
	return len(text) > 0 && isNeverEscaped(text[0])
}
