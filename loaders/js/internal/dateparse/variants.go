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
	{lazy.Regexp(`^(\d\d?)[-/. ]((?:19|20)\d\d)$`), "$2/$1"},                       // 03/2024
	{lazy.Regexp(`(:\d\d(?:\.\d+)?)[,.]?([A-Za-z( ]|$)`), "$1 $2"},                 // 9:07PM
	{lazy.Regexp(`(?i)\b((?:1[3-9]|2[0-3]):[\d:.]+) +pm`), "$1"},                   // 13:07 PM
	{lazy.Regexp(` - `), " "},                                                      // March 5, 2024 - 09:07
	{lazy.Regexp(`(?i)(:\d\d.*[+-]\d[\d:]*) *[wce]es?t\b`), "$1"},                  // +0100 CET
	{lazy.Regexp(`(?i)\bwet\b`), "GMT"},
	{lazy.Regexp(`(?i)\b(?:west|cet)\b`), "GMT+0100"},
	{lazy.Regexp(`(?i)\b(?:cest|eet)\b`), "GMT+0200"},
	{lazy.Regexp(`(?i)\beest\b`), "GMT+0300"},
}

// dottedDate matches 05.03.2024. Its writers put the day first, but V8's rules would take that for the month.
var dottedDate = lazy.Regexp(`(?:^|[^\d.])\d\d?\.\d\d?\.\d`)

// ParseVariant reads a date that Parse rejects only for its notation. The date must have a year.
func ParseVariant(text string) (int64, bool) {
	if len(text) > maxVariantLength || dottedDate().MatchString(text) {
		return 0, false
	}
	for _, r := range respellings {
		text = r.pattern().ReplaceAllString(text, r.replacement)
		var p parser
		if ms, ok := p.parse(text); ok {
			return ms, p.hasYear()
		}
	}
	return 0, false
}

func (p *parser) hasYear() bool {
	fields := p.date.count
	if p.namedMonth != 0 {
		fields++
	}
	return fields >= 3 || p.date.values[0] > 31
}
