package web

import (
	"regexp"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/loaders/js/internal/intl"
)

// gapHost is a Host that fails a call which has hit a gap: a feature that Node.js and workerd have and this
// package lacks. member is the member of Intl that has the gap, or is empty.
type gapHost interface {
	NoteGap(member, message string)
	NotePolyfill(member string)
	AllowsFallbacks() bool
}

// ignoredGaps is the gapHost of a runtime that has no calls.
type ignoredGaps struct{}

func (ignoredGaps) NoteGap(_, _ string)   {}
func (ignoredGaps) NotePolyfill(string)   {}
func (ignoredGaps) AllowsFallbacks() bool { return true }

func (r *Realm) gaps() gapHost {
	if host, ok := r.host.(gapHost); ok {
		return host
	}
	return ignoredGaps{}
}

func gapNatives(r *Realm) members {
	return members{"noteGap": func(message string) { r.gaps().NoteGap("", message) }}
}

var webSocketTest = lazy.Regexp(`typeof WebSocket\b|\.WebSocket\b|["']WebSocket["']|\bWebSocket(: [\w$]+)?(, [\w$:, ]+)? \} = `)

// needsWebSocket reports whether a script names that class without being prepared for its absence.
// Supabase's client tests for it, but then refuses to start, even if it is to use only HTTP.
func needsWebSocket(script string) bool {
	return strings.Contains(script, "WebSocket") &&
		(strings.Contains(script, "Unknown JavaScript runtime without WebSocket support") || !webSocketTest().MatchString(script))
}

// topLevelConstruction matches esbuild's output for a declaration outside of any block or function.
var topLevelConstruction = lazy.Regexp(`^(?:(?:var|let|const) |\S.*, )[\w$]+ = (?:/\* @__PURE__ \*/ )?new Intl\.(\w+)\(`)

// requiredMembers returns the members of Intl without which a script could not even start. Packages such as
// string-width create a Segmenter there, and need it only for some texts.
func requiredMembers(script string) (names []string) {
	if !strings.Contains(script, "new Intl.") {
		return nil
	}
	for line := range strings.Lines(script) {
		if !strings.Contains(line, "new Intl.") { // the pattern is slow
			continue
		}
		if match := topLevelConstruction().FindStringSubmatch(line); match != nil && slices.Contains(intl.Missing, match[1]) {
			names = append(names, match[1])
		}
	}
	return names
}

// PolyfilledMembers returns the members of Intl that a script seems to assign or define. A wrong guess can
// cause a refusal, but no wrong result.
func PolyfilledMembers(script string) (names []string) {
	if !strings.Contains(script, "Intl") {
		return nil
	}
	script = strings.ReplaceAll(script, `exports, "`, "") // defineProperty(exports, "Locale", …) is no polyfill
	replaceable := strings.Join(intl.Missing, "|") + `|[A-Z]\w+Format`
	if strings.Contains(script, "getCalendars") { // a polyfill without it has no more than the built-in class
		replaceable += "|Locale"
	}
	member := "(" + replaceable + ")"
	for _, pattern := range []string{
		`Intl(?:\.|\[")` + member + `["\]\s]*(?:\?\?|\|\|)?=[^=]`, // Intl.Locale ??= …
		`Intl,\s*[{"]\s*` + member,                                // Object.assign(Intl, { Locale })
		`"` + member + `",\s*\{`,                                  // defineProperty(intl, "Locale", { … })
	} {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(script, -1) {
			names = append(names, match[1])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
