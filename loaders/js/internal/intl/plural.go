package intl

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/feature/plural"
	"golang.org/x/text/language"
)

// Beyond these limits, ICU sees other last digits than the number's, and so may choose another category.
const (
	maxCount          = 1<<53 - 1
	maxFractionDigits = 15
)

var (
	categoryOrder = []plural.Form{plural.Zero, plural.One, plural.Two, plural.Few, plural.Many, plural.Other}
	categoryNames = [...]string{
		plural.Zero: "zero", plural.One: "one", plural.Two: "two",
		plural.Few: "few", plural.Many: "many", plural.Other: "other",
	}
)

// PluralRules implements Intl.PluralRules.
type PluralRules struct {
	Resolved []Property

	digits NumberFormat
	rule   pluralRule
}

// CanPluralize reports whether a locale has plural rules.
func CanPluralize(tag language.Tag) bool { return pluralLocale(tag) != "" }

// pluralLocale returns the name of a locale's rules, or "" if it has none.
func pluralLocale(tag language.Tag) string {
	base, script, region := tag.Raw()
	switch name := base.String(); {
	case name == "pt" && script == (language.Script{}) && region.String() == "PT":
		return "pt-PT"
	case strings.Contains(pluralLanguages, " "+name+" "):
		return name
	}
	return ""
}

// NewPluralRules returns the cardinal or ordinal rules of a language.
func NewPluralRules(requested []string, options Options) (*PluralRules, error) {
	r, err := newReader(requested, options, CanPluralize, []string{"the languages that have plural rules in CLDR"})
	if err != nil {
		return nil, err
	}
	locale := pluralLocale(r.tag)
	r.resolved = []Property{{"locale", locale}}
	kind := r.choice("type", "cardinal", "cardinal", "ordinal")
	r.resolve("type", kind)
	p := &PluralRules{rule: cardinalRule(locale)}
	if kind == "ordinal" {
		p.rule = ordinalRule(locale)
	}
	r.fixed("notation", "standard")
	p.digits.readDigits(r, 0, 3)
	r.resolve("pluralCategories", p.rule.categories())
	r.choice("roundingIncrement", "", "1")
	r.resolve("roundingIncrement", 1)
	r.fixed("roundingMode", "halfExpand")
	r.fixed("roundingPriority", "auto")
	r.fixed("trailingZeroDisplay", "auto")
	p.Resolved = r.resolved
	return p, r.err
}

// Select returns the category of a number after rounding, such as "few".
func (p *PluralRules) Select(n float64) (string, error) {
	if math.IsNaN(n) || math.IsInf(n, 0) {
		return categoryNames[plural.Other], nil
	}
	if math.Abs(n) > maxCount {
		return "", Unsupported(errors.New("Intl.PluralRules does not support numbers above Number.MAX_SAFE_INTEGER"))
	}
	x, err := parseDecimal(strconv.FormatFloat(math.Abs(n), 'e', -1, 64))
	if err != nil {
		return "", err
	}
	integer, fraction := p.digits.round(x)
	if len(fraction) > maxFractionDigits {
		return "", Unsupported(fmt.Errorf("Intl.PluralRules supports at most %d fraction digits", maxFractionDigits))
	}
	o := operands{i: shorten(integer), v: len(fraction), f: shorten(fraction), t: shorten(strings.TrimRight(fraction, "0"))}
	return categoryNames[p.rule(o)], nil
}

// operands describe a decimal number, with the names that CLDR's rules use.
type operands struct {
	i int // the integer part
	v int // the number of fraction digits
	f int // the fraction digits
	t int // the fraction digits without trailing zeros
}

// shorten converts digits to a small number that all rules treat alike. Rules look
// at the last six digits, and at whether there are more.
func shorten(digits string) int {
	if digits = strings.TrimLeft(digits, "0"); len(digits) > 6 {
		digits = "1" + digits[len(digits)-6:]
	}
	n, _ := strconv.Atoi("0" + digits)
	return n
}

type pluralRule func(operands) plural.Form

// categories tries enough numbers to reach each category of every language.
func (rule pluralRule) categories() []any {
	found := []plural.Form{plural.Other, rule(operands{i: million}), rule(operands{v: 1, f: 1, t: 1})}
	for i := range 22 {
		found = append(found, rule(operands{i: i}))
	}
	var names []any
	for _, form := range categoryOrder {
		if slices.Contains(found, form) {
			names = append(names, categoryNames[form])
		}
	}
	return names
}
