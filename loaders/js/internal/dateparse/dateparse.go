// Package dateparse reads dates as Date.parse does in V8, with UTC as the local time zone.
//
// The language defines only a subset of ISO 8601. For other text, V8 has lenient rules that
// programs rely on, so this package has them too, even where they surprise: "Item 2" is in 2001.
package dateparse

import "time"

const (
	// maxTime is the range of a Date, in milliseconds from the epoch.
	maxTime = 8.64e15
	// maxYear is beyond that range by more than any offset, and too small for an overflow.
	maxYear = 1_000_000
)

// Indexes of parser.clock.
const (
	hour = iota
	minute
	second
	millisecond
)

var (
	clockLimits = [...]int{hour: 23, minute: 59, second: 59, millisecond: 999}
	months      = map[string]int{
		"jan": 1, "feb": 2, "mar": 3, "apr": 4, "may": 5, "jun": 6,
		"jul": 7, "aug": 8, "sep": 9, "oct": 10, "nov": 11, "dec": 12,
	}
	hoursWest = map[string]int{
		"z": 0, "ut": 0, "utc": 0, "gmt": 0,
		"edt": 4, "est": 5, "cdt": 5, "cst": 6, "mdt": 6, "mst": 7, "pdt": 7, "pst": 8,
	}
)

// Parse returns the milliseconds from the epoch, or false for an invalid date. It takes linear time.
func Parse(text string) (int64, bool) {
	return new(parser).parse(text)
}

func (p *parser) parse(text string) (int64, bool) {
	p.rest = text
	p.take()
	if !p.readISO() {
		return 0, false
	}
	for p.next.kind != end {
		if !p.readLegacy() {
			return 0, false
		}
	}
	return p.result()
}

// parser collects the fields of a date.
type parser struct {
	scanner
	iso        bool // the whole text is in the language's format
	seenNumber bool
	date       fields // up to three numbers, in the order of the text
	namedMonth int
	clock      fields
	meridiem   string // "am", "pm" or empty
	zone       zone
}

type fields struct {
	values [4]int
	count  int
}

func (f *fields) add(n int) bool {
	if f.count == len(f.values) {
		return false
	}
	f.values[f.count] = n
	f.count++
	return true
}

type zone struct {
	sign           int // 0 if the text has no zone
	hours, minutes int
	needsMinutes   bool
}

func (z zone) isUTC() bool { return z.sign != 0 && z.hours == 0 && z.minutes == 0 && !z.needsMinutes }

// readISO reads as much as has the language's format, and leaves the rest to the legacy rules.
// After a "T", it returns false instead.
func (p *parser) readISO() bool {
	switch sign := p.next.sign(); {
	case sign != 0:
		p.take()
		if !p.next.isNumber(6, 0, maxYear) {
			return true
		}
		year := p.take().value
		if sign < 0 && year == 0 {
			return true
		}
		p.date.add(sign * year)
	case p.next.isNumber(4, 0, maxYear):
		p.date.add(p.take().value)
	default:
		return true
	}
	p.seenNumber = true
	for _, most := range []int{12, 31} {
		if !p.skip("-") {
			break
		}
		if !p.next.isNumber(2, 1, most) {
			return true
		}
		p.date.add(p.take().value)
	}
	if p.skip("t") && (!p.readISOClock() || !p.readISOZone() || p.next.kind != end) {
		return false
	}
	p.iso = p.next.kind == end
	return true
}

func (p *parser) readISOClock() bool {
	field := func(most int) bool { return p.next.isNumber(2, 0, most) && p.clock.add(p.take().value) }
	if !field(24) || !p.skip(":") || !field(59) {
		return false
	}
	if !p.skip(":") {
		return true
	}
	if !field(59) {
		return false
	}
	if !p.skip(".") {
		return true
	}
	fraction := p.take()
	if fraction.kind != number || p.clock.values[hour] == 24 && fraction.value > 0 {
		return false
	}
	return p.clock.add(fraction.milliseconds())
}

func (p *parser) readISOZone() bool {
	if p.skip("z") || p.next.sign() == 0 {
		return true
	}
	p.zone.sign = p.take().sign()
	switch first := p.take(); {
	case first.isNumber(4, 0, 2359):
		p.zone.hours, p.zone.minutes = first.value/100, first.value%100
	case first.isNumber(2, 0, 23) && p.skip(":") && p.next.isNumber(2, 0, 59):
		p.zone.hours, p.zone.minutes = first.value, p.take().value
	default:
		return false
	}
	return p.zone.minutes <= 59
}

// readLegacy reads one field, or skips one token.
func (p *parser) readLegacy() bool {
	switch t := p.take(); {
	case t.kind == number:
		p.seenNumber = true
		return p.readNumber(t.value)
	case t.kind == word:
		return p.readWord(t.text)
	case t.sign() != 0 && (p.clock.count > 0 || p.zone.isUTC()):
		return p.readOffset(t.sign())
	case t.sign() != 0 || t.text == ")":
		return !p.seenNumber
	}
	return true
}

// readNumber gives a number to the time or the zone if one of them is incomplete, or else to the date.
func (p *parser) readNumber(n int) bool {
	if p.skip(":") {
		if p.skip(":") {
			return p.clock.count == 0 && p.clock.add(n) && p.clock.add(0)
		}
		p.skip(".")
		return p.clock.add(n)
	}
	continuesClock := p.clock.count > hour && p.clock.count <= millisecond && n <= clockLimits[p.clock.count]
	switch dot := p.skip("."); {
	case dot && continuesClock:
		fraction := p.take()
		p.clock.add(n)
		p.clock.add(fraction.milliseconds())
		p.clock.count = len(p.clock.values)
		return fraction.kind == number
	case p.zone.needsMinutes && n <= 59:
		p.zone.minutes = n
		p.zone.needsMinutes = false
		return true
	case continuesClock:
		p.clock.add(n)
		p.clock.count = len(p.clock.values)
		return p.next.kind == end || p.next.kind == space || p.next.sign() != 0 || p.next.text == "z"
	}
	p.skip("-")
	return p.date.count < 3 && p.date.add(n)
}

// readWord knows a month by its first three letters. It ignores unknown words before the first number.
func (p *parser) readWord(text string) bool {
	month := months[text[:min(len(text), 3)]]
	west, isZone := hoursWest[text]
	switch {
	case (text == "am" || text == "pm") && p.clock.count > 0:
		p.meridiem = text
	case month != 0:
		p.namedMonth = month
		p.skip("-")
	case isZone && p.seenNumber:
		p.zone = zone{sign: -1, hours: west}
	default:
		return !p.seenNumber && p.next.kind != number
	}
	return true
}

// readOffset reads "5", "05", "530", "0530", or the hours of "05:30".
func (p *parser) readOffset(sign int) bool {
	var digits token
	if p.next.kind == number {
		digits = p.take()
	}
	p.seenNumber = true
	p.zone = zone{sign: sign, hours: digits.value, needsMinutes: p.next.text == ":"}
	if !p.zone.needsMinutes && len(digits.text) > 2 {
		p.zone.hours, p.zone.minutes = digits.value/100, digits.value%100
	}
	return p.zone.needsMinutes || len(digits.text) >= 1 && len(digits.text) <= 4
}

func (p *parser) result() (int64, bool) {
	year, month, day := p.calendarDate()
	if p.date.count == 0 || year > maxYear || month < 1 || month > 12 || day < 1 || day > 31 {
		return 0, false
	}
	clock := p.clock.values
	if p.meridiem != "" {
		if clock[hour] > 12 {
			return 0, false
		}
		clock[hour] %= 12
		if p.meridiem == "pm" {
			clock[hour] += 12
		}
	}
	for i, most := range clockLimits {
		if clock[i] > most && clock != [4]int{hour: 24} {
			return 0, false
		}
	}
	offset := int32(p.zone.hours)*3600 + int32(p.zone.minutes)*60 // it overflows as in V8
	t := time.Date(year, time.Month(month), day, clock[hour], clock[minute], clock[second], 0, time.UTC)
	ms := t.UnixMilli() + int64(clock[millisecond]) - int64(p.zone.sign)*int64(offset)*1000
	return ms, offset >= 0 && ms >= -maxTime && ms <= maxTime
}

// calendarDate puts the numbers in order. The year is first if that number cannot be a day.
// Missing numbers are 1, which as a year means 2001.
func (p *parser) calendarDate() (year, month, day int) {
	n := [3]int{1, 1, 1}
	copy(n[:], p.date.values[:p.date.count])
	switch yearFirst := p.iso || n[0] < 1 || n[0] > 31; {
	case p.namedMonth != 0 && yearFirst:
		year, month, day = n[0], p.namedMonth, n[1]
	case p.namedMonth != 0:
		year, month, day = n[1], p.namedMonth, n[0]
	case yearFirst:
		year, month, day = n[0], n[1], n[2]
	default:
		year, month, day = n[2], n[0], n[1]
	}
	switch {
	case p.iso || year < 0:
	case year < 50:
		year += 2000
	case year < 100:
		year += 1900
	}
	return year, month, day
}
