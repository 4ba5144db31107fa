package intl

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// RelativeTimeFormat implements Intl.RelativeTimeFormat.
type RelativeTimeFormat struct {
	Resolved []Property

	phrases  *phraseData
	style    string
	useWords bool
	numbers  *NumberFormat
	plurals  *PluralRules
}

// NewRelativeTimeFormat returns a formatter for phrases such as "in 3 days".
func NewRelativeTimeFormat(requested []string, options Options) (*RelativeTimeFormat, error) {
	r, err := newReader(requested, options, CanFormat, index().Locales)
	if err != nil {
		return nil, err
	}
	f := &RelativeTimeFormat{phrases: phrasesOf(r.tag), style: r.choice("style", "long", textWidths...)}
	r.resolve("style", f.style)
	numeric := r.choice("numeric", "always", "always", "auto")
	r.resolve("numeric", numeric)
	r.fixedOrExtension("numberingSystem", "nu", "latn")
	f.useWords = numeric == "auto"
	f.Resolved = r.resolved

	locale := []string{localeName(r.tag)}
	defaults := func(string) (string, bool, bool) { return "", false, false }
	f.numbers, err = NewNumberFormat(locale, defaults)
	r.fail(err)
	f.plurals, err = NewPluralRules(locale, defaults)
	r.fail(err)
	return f, r.err
}

// Format formats an offset from now in a unit such as "day". Negative offsets, and -0, are in the past.
func (f *RelativeTimeFormat) Format(offset float64, unit string) ([]Part, error) {
	if math.IsNaN(offset) || math.IsInf(offset, 0) {
		return nil, errors.New("a relative time must be a finite number")
	}
	data, ok := f.phrases.RelativeTimes[patternKey(f.style, unit)]
	if !ok {
		return nil, fmt.Errorf("invalid unit %.40q; use year, quarter, month, week, day, hour, minute or second", unit)
	}
	// ICU rounds to hundredths before it looks for a word, so 1.004 days is "tomorrow".
	hundredths := math.Round(offset * 100)
	if word, ok := data.Words[int(hundredths/100)]; ok && f.useWords && math.Mod(hundredths, 100) == 0 {
		return []Part{{"literal", word}}, nil
	}
	category, err := f.plurals.Select(offset)
	if err != nil {
		return nil, err
	}
	number, err := f.numbers.Format(strconv.FormatFloat(math.Abs(offset), 'e', -1, 64))
	pattern := data.Future[category]
	if math.Signbit(offset) {
		pattern = data.Past[category]
	}
	parts := parsePattern(pattern)
	i := slices.Index(parts, Part{Type: "number"})
	return slices.Replace(parts, i, i+1, number...), err
}
