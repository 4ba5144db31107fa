package intl

import (
	"cmp"
	"slices"

	"golang.org/x/text/feature/plural"
	"golang.org/x/text/language"
)

// x/text has the plural rules of CLDR 32. This file brings them up to CLDR 48.
// TestPluralRulesMatchNode in package web compares every language with ICU.

const million = 1_000_000

// pluralLanguages has a space on both sides of each language. For any other, x/text would always answer "other".
const pluralLanguages = " af ak am an ar ars as asa ast az bal be bem bez bg bho blo bm bn bo br brx bs ca ce ceb cgg" +
	" chr ckb cs csw cv cy da de doi dsb dv dz ee el en eo es et eu fa ff fi fil fo fr fur fy ga gd gl gsw gu guw" +
	" gv ha haw he hi hnj hr hsb hu hy ia id ie ig ii io is it iu ja jbo jgo jmc jv ka kab kaj kcg kde kea kk kkj" +
	" kl km kn ko kok ks ksb ksh ku kw ky lag lb lg lij lkt lld ln lo lt lv mas mg mgo mk ml mn mr ms mt my nah" +
	" naq nb nd ne nl nn nnh no nqo nr nso ny nyn om or os osa pa pap pcm pl prg ps pt rm ro rof ru rwk sah saq" +
	" sat sc scn sd sdh se seh ses sg sgs shi si sk sl sma smi smj smn sms sn so sq sr ss ssy st su sv sw syr ta" +
	" te teo th ti tig tk tn to tpi tr ts tzm ug uk ur uz ve vec vi vo vun wa wae wo xh xog yi yo yue zh zu "

// These map a language to one whose rules in x/text are the same, or the closest.
var (
	cardinalModels = map[string]string{
		"an": "tr", "bal": "tr", "bho": "ak", "blo": "ksh", "ceb": "fil", "csw": "ak", "cv": "ksh", "doi": "hi",
		"ia": "en", "ie": "en", "kok": "hi", "lij": "en", "lld": "it", "mr": "tr", "pcm": "hi", "sat": "iu",
		"sc": "en", "scn": "it", "sgs": "lt", "vec": "it",
	}
	ordinalModels = map[string]string{
		"bal": "fr", "kok": "mr", "lij": "it", "lld": "it", "sc": "it", "scn": "it", "vec": "it",
	}
)

func oldRule(rules *plural.Rules, models map[string]string, locale string) pluralRule {
	tag := language.Make(cmp.Or(models[locale], locale))
	return func(o operands) plural.Form { return rules.MatchPlural(tag, o.i, o.v, 0, o.f, o.t) } // it ignores w
}

// except returns a rule that gives form to the numbers that match.
func (rule pluralRule) except(form plural.Form, match func(operands) bool) pluralRule {
	return func(o operands) plural.Form {
		if match(o) {
			return form
		}
		return rule(o)
	}
}

func alwaysOther(operands) plural.Form { return plural.Other }

// is matches whole numbers, also if they are written with fraction digits.
func is(numbers ...int) func(operands) bool {
	return func(o operands) bool { return o.f == 0 && slices.Contains(numbers, o.i) }
}

func endsInOne(n int) bool { return n%10 == 1 && n%100 != 11 }

func cardinalRule(locale string) pluralRule {
	old := oldRule(plural.Cardinal, cardinalModels, locale)
	empty := pluralRule(alwaysOther)
	switch locale {
	case "ca", "es", "fr", "it", "lld", "pt", "pt-PT", "scn", "vec":
		return old.except(plural.Many, func(o operands) bool { return o.v == 0 && o.i != 0 && o.i%million == 0 })
	case "he":
		return empty.
			except(plural.One, func(o operands) bool { return o.i == 1 && o.v == 0 || o.i == 0 && o.v != 0 }).
			except(plural.Two, func(o operands) bool { return o.i == 2 && o.v == 0 })
	case "is":
		return empty.except(plural.One, func(o operands) bool { return o.t == 0 && endsInOne(o.i) || endsInOne(o.t) })
	case "mk":
		return empty.except(plural.One, func(o operands) bool { return o.v == 0 && endsInOne(o.i) || endsInOne(o.f) })
	case "mt":
		return old.
			except(plural.Other, func(o operands) bool { return o.i%100 == 2 }).
			except(plural.Two, is(2))
	case "sgs":
		return old.except(plural.Two, is(2))
	case "kw":
		return cornishCardinal
	}
	return old
}

func cornishCardinal(o operands) plural.Form {
	thousands := o.i % 100_000 / 1000
	switch {
	case o.f != 0:
		return plural.Other
	case o.i == 0:
		return plural.Zero
	case o.i == 1:
		return plural.One
	case o.i%20 == 1:
		return plural.Many
	case o.i%20 == 2, o.i%million == 100_000, o.i%1000 == 0 && thousands > 0 && (thousands < 20 || thousands%20 == 0):
		return plural.Two
	case o.i%20 == 3:
		return plural.Few
	}
	return plural.Other
}

func ordinalRule(locale string) pluralRule {
	old := oldRule(plural.Ordinal, ordinalModels, locale)
	switch locale {
	case "az":
		return old.except(plural.Few, func(o operands) bool { return o.i%100 == 0 && o.i%1000 != 0 })
	case "blo":
		return old.
			except(plural.Few, func(o operands) bool { return o.i <= 6 }).
			except(plural.One, func(o operands) bool { return o.i == 1 }).
			except(plural.Zero, func(o operands) bool { return o.i == 0 })
	case "gd":
		return old.except(plural.One, is(1, 11)).except(plural.Two, is(2, 12)).except(plural.Few, is(3, 13))
	case "kw":
		return old.
			except(plural.One, func(o operands) bool { return o.f == 0 && o.i%20 >= 1 && o.i%20 <= 4 }).
			except(plural.Many, func(o operands) bool { return o.f == 0 && o.i%100 == 5 })
	case "lij", "scn":
		return old.except(plural.Many, func(o operands) bool { return o.f == 0 && (o.i/10 == 8 || o.i/100 == 8) })
	}
	return old
}
