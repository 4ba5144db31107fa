package field

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Kind says what the text of a value looks like.
type Kind struct {
	Name    string
	Pattern *regexp.Regexp // for the schema, which is no stricter than reading; nil: any text
	// Plain are the JSON types that other readers of YAML make of such a text, when it
	// stands without quotes.
	Plain []string
}

// Check accepts the texts of the pattern; advice says in words what they are.
func (k Kind) Check(advice string) func(string) (string, error) {
	return func(s string) (string, error) {
		if !k.Pattern.MatchString(s) {
			return "", fmt.Errorf("%q is not a valid %s: %s", s, k.Name, advice)
		}
		return s, nil
	}
}

const (
	unit     = ` ?(ms|s|m|h|d) ?`
	anyTime  = `[0-9]+(\.[0-9]+)?` + unit
	someTime = `(0*[1-9][0-9]*(\.[0-9]+)?|[0-9]+\.0*[1-9][0-9]*)` + unit
)

// Kinds that more than one section has.
var (
	AnyText    = Kind{Name: "text", Plain: []string{"number", "boolean"}}
	Boolean    = Kind{Name: "boolean", Pattern: regexp.MustCompile(`^(true|True|TRUE|false|False|FALSE)$`), Plain: []string{"boolean"}}
	Number     = Kind{Name: "number", Pattern: regexp.MustCompile(`^(0|[1-9][0-9]*)$`), Plain: []string{"integer"}}
	Percentage = Kind{Name: "percentage", Pattern: regexp.MustCompile(`^(0|(0|[1-9][0-9]*) ?%)$`)}
	Size       = Kind{Name: "size", Pattern: regexp.MustCompile(`^([1-9][0-9]*( *[Bb])?|([1-9][0-9]*(\.[0-9]+)?|0\.[0-9]+) *[KMGTkmgt]([Ii][Bb]?|[Bb]))$`)}
	SizeOrZero = Kind{Name: "size-or-zero", Pattern: regexp.MustCompile(`^0$|` + Size.Pattern.String())}
	Duration   = Kind{Name: "duration", Pattern: regexp.MustCompile(`^(` + anyTime + `)*` + someTime + `(` + anyTime + `)*$`)}
	Pause      = Kind{Name: "pause", Pattern: regexp.MustCompile(`^(0|(` + anyTime + `)+)$`)}
	SHA256     = Kind{Name: "sha256", Pattern: regexp.MustCompile(`^(sha256:)?[0-9a-fA-F]{64}$`), Plain: []string{"number"}}
	Word       = Kind{Name: "word"}
	Script     = Kind{Name: "script"} // in which ${…} means nothing to us
)

var (
	bare = regexp.MustCompile(`^[A-Za-z0-9/][A-Za-z0-9_./%+=-]*$`)
	// taken are texts that other readers of YAML take for something else.
	taken = regexp.MustCompile(`^((?i:y|n|yes|no|on|off|true|false|null)|` +
		`[0-9][0-9_]*(\.[0-9_]*)?([eE][-+]?[0-9]+)?|0x[0-9a-fA-F_]+|0[ob][0-7_]+|[0-9]{4}-[0-9]+-[0-9]+.*)$`)
)

// Quote is a text as a scalar of YAML that everybody takes for that text.
func Quote(text string) string {
	if bare.MatchString(text) && !taken.MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}

// Write is a text of the value as a configuration has it: numbers and words bare, and
// no $ that would mean something.
func (v Value) Write(text string) string {
	switch {
	case slices.Contains(v.Words, text), v.Kind.Name == Number.Name, v.Kind.Name == Boolean.Name:
		return text
	case v.Kind.Name == Script.Name:
		return Quote(text)
	}
	return Quote(strings.ReplaceAll(text, "$", "$$"))
}
