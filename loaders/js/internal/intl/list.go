package intl

import (
	"github.com/cocache/cocache/internal/lazy"
)

// In Spanish, "y" becomes "e" before the sound i, and "o" becomes "u" before the sound o.
// Like ICU, these patterns judge the sound by the spelling.
var (
	soundsLikeI = lazy.Regexp(`^(?i:i|hi($|[^ae]))`)
	soundsLikeO = lazy.Regexp(`^(?i:h?o|8|11($| ))`)
)

// listSeparators are the texts between the elements of a list. Pair is for lists of two.
type listSeparators struct{ Pair, Start, Middle, End string }

// ListFormat implements Intl.ListFormat.
type ListFormat struct {
	Resolved []Property

	separators listSeparators
	spanish    bool
}

// NewListFormat returns a formatter for lists such as "a, b, and c".
func NewListFormat(requested []string, options Options) (*ListFormat, error) {
	r, err := newReader(requested, options, CanFormat, index().Locales)
	if err != nil {
		return nil, err
	}
	kind := r.choice("type", "conjunction", "conjunction", "disjunction", "unit")
	r.resolve("type", kind)
	style := r.choice("style", "long", textWidths...)
	r.resolve("style", style)
	base, _ := r.tag.Base()
	separators := phrasesOf(r.tag).Lists[patternKey(kind, style)]
	return &ListFormat{Resolved: r.resolved, separators: separators, spanish: base.String() == "es"}, r.err
}

// Separator returns the text before element, which has the index i > 0 in a list of n.
func (f *ListFormat) Separator(element string, i, n int) string {
	text := f.separators.Middle
	switch {
	case n == 2:
		text = f.separators.Pair
	case i == 1:
		text = f.separators.Start
	case i == n-1:
		text = f.separators.End
	}
	switch {
	case f.spanish && text == " y " && soundsLikeI().MatchString(element):
		return " e "
	case f.spanish && text == " o " && soundsLikeO().MatchString(element):
		return " u "
	}
	return text
}
