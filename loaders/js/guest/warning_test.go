package guest_test

import (
	"strings"
	"testing"
)

// logOfCaught evaluates an expression twice, catches its errors, and returns the log.
func logOfCaught(t *testing.T, expression string) []string {
	t.Helper()
	h := &cannedHost{}
	source := `console.warn = () => {}; let caught = 0
		for (let i = 0; i < 2; i++) try { ` + expression + ` } catch { caught++ }
		return caught`
	if got := loadValue(t, compileLoad(t, source), h, ""); got != "2" {
		t.Errorf("%s threw %s times, want 2", expression, got)
	}
	return h.lines
}

func TestIntlWarnsOnceAboutValidInputThatItRefuses(t *testing.T) {
	for expression, name := range map[string]string{
		`new Intl.NumberFormat("cs")`:                            `"cs"`,
		`new Intl.ListFormat("xx")`:                              `"xx"`,
		`new Intl.RelativeTimeFormat("en-u-nu-thai")`:            "numberingSystem",
		`(1).toLocaleString("en", {notation: "compact"})`:        "compact",
		`(1).toLocaleString("en", {style: "unit", unit: "day"})`: "unit",
		`(1).toLocaleString("en", {roundingIncrement: 25})`:      "roundingIncrement",
		`(10n ** 1000n).toLocaleString()`:                        "1000 digits",
		`new Date().toLocaleString("en", {timeZone: "+05:30"})`:  "+05:30",
		`Intl.DateTimeFormat("en", {dayPeriod: "long"})`:         "dayPeriod",
		`Intl.DateTimeFormat("en", {fractionalSecondDigits: 1})`: "fractionalSecondDigits",
		`"a".localeCompare("b", "en", {ignorePunctuation: 1})`:   "ignorePunctuation",
		`new Intl.Locale("en")`:                                  "Intl.Locale",
		`new Intl.PluralRules().selectRange(1, 2)`:               "selectRange",
		`new Intl.PluralRules().select(2 ** 53)`:                 "MAX_SAFE_INTEGER",
		`Intl.Collator(Array(101).fill("en"))`:                   "100 entries",
	} {
		if lines := logOfCaught(t, expression); len(lines) != 1 || !strings.Contains(lines[0], name) {
			t.Errorf("%s logged %q, want one line that names %s", expression, lines, name)
		}
	}
}

func TestIntlDoesNotWarnAboutInvalidInput(t *testing.T) {
	for _, expression := range []string{
		`new Intl.NumberFormat("en_US")`,
		`new Intl.NumberFormat("en", {notation: "tiny"})`,
		`new Intl.NumberFormat("en", {style: "currency"})`,
		`new Intl.DateTimeFormat("en", {timeZone: "Mars/Olympus"})`,
		`new Intl.RelativeTimeFormat().format(1, "decade")`,
	} {
		if lines := logOfCaught(t, expression); len(lines) > 0 {
			t.Errorf("%s logged %q", expression, lines)
		}
	}
}

func TestIntlWarningsAreBounded(t *testing.T) {
	h := &cannedHost{}
	source := `for (let i = 0; i < 40; i++) try { Intl.NumberFormat("cs-x-" + i) } catch {} return 1`
	loadValue(t, compileLoad(t, source), h, "")
	if len(h.lines) != 16 {
		t.Errorf("logged %d lines, want 16", len(h.lines))
	}
}
