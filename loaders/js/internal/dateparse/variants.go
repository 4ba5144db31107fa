package dateparse

import (
	"regexp"

	"github.com/cocache/cocache/internal/lazy"
)

// maxVariantLength bounds the work for text that is no date.
const maxVariantLength = 100

// respellings turn common notations that V8 rejects into ones that it reads. They apply in this order.
var respellings = []struct {
	pattern     func() *regexp.Regexp
	replacement string
}{
	{lazy.Regexp(`^(\d{4}-\d\d(?:-\d\d)?)(\+[\d:]+|-\d\d:\d\d)$`), "${1}T00:00$2"}, // 2024-03-05+01:00
	{lazy.Regexp(`^(\d{4}-\d\d-\d\d)-(\d\d:\d\d:)`), "$1 $2"},                      // 2024-03-05-09:07:09
	{lazy.Regexp(`(\d.*\D\d\d?:\d\d:\d\d),(\d)`), "$1.$2"},                         // 09:07:09,5
	{lazy.Regexp(`T[\d:.]+[+-]\d\d$`), "$0:00"},                                    // T09:07:09+01
	{lazy.Regexp(`(:\d\d(?:\.\d+)?)[,.]?([A-Za-z( ]|$)`), "$1 $2"},                 // 9:07PM
	{lazy.Regexp(`(?i)\b((?:1[3-9]|2[0-3]):[\d:.]+) +pm`), "$1"},                   // 13:07 PM
	{lazy.Regexp(` - `), " "},                                                      // March 5, 2024 - 09:07
	{lazy.Regexp(`(?i)(:\d\d.*[+-]\d[\d:]*) *[wce]es?t\b`), "$1"},                  // +0100 CET
	{lazy.Regexp(`(?i)\bwet\b`), "GMT"},
	{lazy.Regexp(`(?i)\b(?:west|cet)\b`), "GMT+0100"},
	{lazy.Regexp(`(?i)\b(?:cest|eet)\b`), "GMT+0200"},
	{lazy.Regexp(`(?i)\beest\b`), "GMT+0300"},
}

var isoDate = lazy.Regexp(`^\d{4}-\d\d(?:-\d\d(?:\D|$)|\+|-\d\d:)`)

// ParseVariant reads a date that Parse rejects only for its notation. The date must have one meaning, so it is
// in ISO 8601, or has a year and a month's name. A script may have its own parser for a text such as 05/03/2024.
func ParseVariant(text string) (int64, bool) {
	if len(text) > maxVariantLength {
		return 0, false
	}
	isISO := isoDate().MatchString(text)
	for _, r := range respellings {
		text = r.pattern().ReplaceAllString(text, r.replacement)
		var p parser
		if ms, ok := p.parse(text); ok {
			return ms, isISO || p.hasMonthNameAndYear()
		}
	}
	return 0, false
}

// hasMonthNameAndYear is false with three numbers, where a word such as "mar." may be a weekday.
func (p *parser) hasMonthNameAndYear() bool {
	return p.namedMonth != 0 && (p.date.count == 2 || p.date.count == 1 && p.date.values[0] > 31)
}
