package intl

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Defaults selects the fields that are shown when the options name none.
type Defaults string

// The callers that have different defaults.
const (
	ForConstructor Defaults = "constructor"
	ForDateAndTime Defaults = "toLocaleString"
	ForDate        Defaults = "toLocaleDateString"
	ForTime        Defaults = "toLocaleTimeString"
)

const (
	numeric  = "numeric"
	twoDigit = "2-digit"
)

var (
	textWidths   = []string{"narrow", "short", "long"}
	numberWidths = []string{numeric, twoDigit}
	dateStyles   = []string{"short", "medium", "long", "full"}
)

// DateTimeFormat implements Intl.DateTimeFormat.
type DateTimeFormat struct {
	Resolved []Property

	data      *localeData
	zone      *time.Location
	zoneStyle string
	hourCycle string
	pattern   []Part
}

// dateFields are the requested widths; an empty field is not shown.
type dateFields struct {
	weekday, era, year, month, day string
	hour, minute, second, zone     string
	fractionDigits                 int
}

// NewDateTimeFormat returns a formatter. The default time zone is UTC.
func NewDateTimeFormat(requested []string, options Options, defaults Defaults) (*DateTimeFormat, error) {
	r, err := newReader(requested, options, CanFormat, index().Locales)
	if err != nil {
		return nil, err
	}
	f := &DateTimeFormat{data: dataOf(r.tag)(), zone: time.UTC}
	calendar := r.choice("calendar", cmp.Or(r.tag.TypeForKey("ca"), "gregory"), "gregory", "iso8601")
	r.resolve("calendar", calendar)
	r.fixedOrExtension("numberingSystem", "nu", "latn")
	r.choice("formatMatcher", "", "basic", "best fit")
	r.reject("dayPeriod")
	if name, _, ok := options("timeZone"); ok {
		if f.zone, err = loadZone(name); err != nil {
			return nil, err
		}
	}
	r.resolve("timeZone", f.zone.String())
	f.hourCycle = readHourCycle(r, f.data.HourCycle)

	fields := readDateFields(r)
	dateStyle, timeStyle := r.choice("dateStyle", "", dateStyles...), r.choice("timeStyle", "", dateStyles...)
	switch hasStyle := dateStyle != "" || timeStyle != ""; {
	case calendar == "iso8601":
		fields.fillDefaults(defaults)
		if hasStyle || !f.useISOFields(r, fields) {
			r.fail(Unsupported(errors.New("option calendar: iso8601 is unsupported with this locale or these fields; use gregory")))
		}
	case !hasStyle:
		fields.fillDefaults(defaults)
		f.useFields(fields)
		f.resolveFields(r, fields)
	case fields != dateFields{}:
		r.fail(TypeError("options dateStyle and timeStyle cannot be combined with individual fields such as year or hour"))
	case defaults == ForDate && timeStyle != "":
		r.fail(TypeError("toLocaleDateString does not accept option timeStyle"))
	case defaults == ForTime && dateStyle != "":
		r.fail(TypeError("toLocaleTimeString does not accept option dateStyle"))
	default:
		f.useStyles(r, dateStyle, timeStyle)
	}
	f.Resolved = r.resolved
	return f, r.err
}

func readHourCycle(r *reader, usual string) string {
	cycle := r.choice("hourCycle", cmp.Or(r.tag.TypeForKey("hc"), usual), "h11", "h12", "h23", "h24")
	_, hour12, ok := r.options("hour12")
	switch base, _ := r.tag.Base(); {
	case !ok:
		return cycle
	case !hour12:
		return "h23"
	case base.String() == "ja": // the only 12-hour clock that starts at 0
		return "h11"
	}
	return "h12"
}

func readDateFields(r *reader) dateFields {
	d := dateFields{
		weekday: r.choice("weekday", "", textWidths...),
		era:     r.choice("era", "", textWidths...),
		year:    r.choice("year", "", numberWidths...),
		month:   r.choice("month", "", slices.Concat(numberWidths, textWidths)...),
		day:     r.choice("day", "", numberWidths...),
		hour:    r.choice("hour", "", numberWidths...),
		minute:  r.choice("minute", "", numberWidths...),
		second:  r.choice("second", "", numberWidths...),
		zone:    r.choice("timeZoneName", "", "short", "long", "shortOffset", "longOffset"),
	}
	if d.fractionDigits, _ = r.integer("fractionalSecondDigits", 0, 1, 3); d.fractionDigits > 0 && d.second == "" {
		r.fail(Unsupported(errors.New("option fractionalSecondDigits is unsupported without option second")))
	}
	return d
}

func (d *dateFields) hasDate() bool { return cmp.Or(d.weekday, d.year, d.month, d.day) != "" }
func (d *dateFields) hasTime() bool { return cmp.Or(d.hour, d.minute, d.second) != "" }

func (d *dateFields) fillDefaults(defaults Defaults) {
	if d.hasDate() && defaults != ForTime || d.hasTime() && defaults != ForDate {
		return
	}
	if defaults != ForTime {
		d.year, d.month, d.day = numeric, numeric, numeric
	}
	if defaults == ForTime || defaults == ForDateAndTime {
		d.hour, d.minute, d.second = numeric, numeric, numeric
	}
}

// clock is the hour cycle under which the patterns are recorded.
func (f *DateTimeFormat) clock() string {
	if f.hourCycle == "h11" || f.hourCycle == "h12" {
		return "h12"
	}
	return "h23"
}

func patternKey(values ...string) string { return strings.Join(values, ",") }

func (f *DateTimeFormat) useFields(d dateFields) {
	date := patternKey(d.weekday, d.era, d.year, d.month, d.day)
	clock := patternKey(d.hour, d.minute, d.second, d.zone, f.clock())
	var pattern string
	switch {
	case !d.hasTime() && d.zone == "":
		pattern = f.data.Dates[date]
	case cmp.Or(d.era, d.year, d.month, d.day) == "": // a time with a weekday has its own patterns
		pattern = f.data.Times[patternKey(d.weekday, clock)]
	default:
		pattern = strings.Replace(f.data.DatesWithTime[date], "{time}", f.data.Times[patternKey("", clock)], 1)
	}
	f.pattern, f.zoneStyle = parsePattern(pattern), d.zone
	if d.fractionDigits > 0 {
		f.pattern = slices.Insert(f.pattern, f.find("second")+1,
			Part{"literal", f.data.Decimal}, Part{"fractionalSecond", strconv.Itoa(d.fractionDigits)})
	}
}

// useISOFields derives a pattern of the ISO calendar from the Gregorian one. It reports false if ICU's differs in
// more than the date. The supported patterns are those with which libraries find the offset of a time zone.
func (f *DateTimeFormat) useISOFields(r *reader, d dateFields) bool {
	hasDate, hasEra := d.hasDate() || d.era != "", d.era != ""
	isWholeDate := d.weekday == "" && d.year == numeric && d.month == d.day && d.day != ""
	hasOtherZone := d.zone != "" && d.hour != "" && d.minute == "" && (d.second != "" || f.clock() == "h23")
	hasOtherPadding := d.hour == numeric && f.clock() == "h23" && (d.zone != "" || d.minute == twoDigit || d.second == twoDigit)
	if base, _ := r.tag.Base(); base.String() != "en" || hasDate && !isWholeDate || hasOtherZone || hasOtherPadding {
		return false
	}
	if hasDate {
		d.era, d.month, d.day = "", twoDigit, twoDigit
	}
	f.useFields(d)
	if dash := (Part{"literal", "-"}); hasDate { // a numeric date has five parts in any order
		copy(f.pattern, []Part{f.pattern[f.find("year")], dash, f.pattern[f.find("month")], dash, f.pattern[f.find("day")]})
	}
	if hasEra { // its name is empty
		f.pattern = slices.Insert(f.pattern, 0, Part{"literal", " "})
	}
	f.resolveFields(r, d)
	return true
}

func (f *DateTimeFormat) useStyles(r *reader, dateStyle, timeStyle string) {
	f.pattern, f.zoneStyle = parsePattern(f.data.Styles[patternKey(dateStyle, timeStyle, f.clock())]), "short"
	if timeStyle == "full" {
		f.zoneStyle = "long"
	}
	f.resolveHourCycle(r)
	r.resolve("dateStyle", dateStyle)
	r.resolve("timeStyle", timeStyle)
}

func (f *DateTimeFormat) find(field string) int {
	return slices.IndexFunc(f.pattern, func(p Part) bool { return p.Type == field })
}

func (f *DateTimeFormat) resolveHourCycle(r *reader) {
	if f.find("hour") >= 0 {
		r.resolve("hourCycle", f.hourCycle)
		r.resolve("hour12", f.clock() == "h12")
	}
}

// resolveFields reports the widths of the chosen pattern, which may pad numbers
// differently than requested.
func (f *DateTimeFormat) resolveFields(r *reader, d dateFields) {
	f.resolveHourCycle(r)
	ones := time.Date(2001, 1, 1, 1, 1, 1, 0, time.UTC)
	for _, field := range []Part{
		{"weekday", d.weekday}, {"era", d.era}, {"year", d.year}, {"month", d.month}, {"day", d.day},
		{"hour", d.hour}, {"minute", d.minute}, {"second", d.second},
	} {
		if i := f.find(field.Type); i >= 0 {
			switch f.fieldText(f.pattern[i], ones) {
			case "1", "2001":
				field.Value = numeric
			case "01":
				field.Value = twoDigit
			}
			r.resolve(field.Type, field.Value)
		}
	}
	if d.fractionDigits > 0 {
		r.resolve("fractionalSecondDigits", d.fractionDigits)
	}
	r.resolve("timeZoneName", d.zone)
}

// Format formats an instant.
func (f *DateTimeFormat) Format(t time.Time) []Part {
	t = t.In(f.zone)
	if t.Unix() < 0 {
		t = t.In(earlyZone(f.zone))
	}
	parts := slices.Clone(f.pattern)
	for i, p := range parts {
		if p.Type != "literal" {
			parts[i].Value = f.fieldText(p, t)
		}
	}
	return parts
}

func (f *DateTimeFormat) fieldText(field Part, t time.Time) string {
	if field.Type == "timeZoneName" {
		return f.data.zoneText(f.zone.String(), t, f.zoneStyle)
	}
	argument, _ := strconv.Atoi(field.Value) // generated, and a number for all other fields
	var n int
	switch field.Type {
	case "era":
		return f.data.Names[argument][min(max(t.Year(), 0), 1)]
	case "month":
		return f.data.Names[argument][t.Month()-1]
	case "weekday":
		return f.data.Names[argument][t.Weekday()]
	case "dayPeriod":
		return f.data.Names[argument][t.Hour()/12]
	case "fractionalSecond":
		return zeroPad(strconv.Itoa(t.Nanosecond()), 9)[:argument]
	case "year":
		if n = max(t.Year(), 1-t.Year()); argument == 2 { // year 0 is 1 BC
			n %= 100
		}
	case "day":
		n = t.Day()
	case "hour":
		n = hourIn(f.hourCycle, t.Hour())
	case "minute":
		n = t.Minute()
	case "second":
		n = t.Second()
	}
	return zeroPad(strconv.Itoa(n), argument)
}

func hourIn(cycle string, hour int) int {
	switch cycle {
	case "h11":
		return hour % 12
	case "h12":
		return cmp.Or(hour%12, 12)
	case "h24":
		return cmp.Or(hour, 24)
	}
	return hour
}
