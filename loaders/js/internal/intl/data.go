// Package intl implements a subset of ECMA-402: formatting of dates, numbers, lists and
// relative times for a fixed list of locales, collation and plural rules. A locale or a standard
// option outside the subset is an error that names it.
//
// Patterns and names are Unicode CLDR data (https://www.unicode.org/license.txt),
// recorded from ICU by generate.mjs. Each locale is decoded on first use.
package intl

import (
	"bytes"
	"compress/gzip"
	"embed"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
)

//go:generate node generate.mjs

//go:embed data/*.json.gz
var files embed.FS

type indexData struct {
	Locales        []string
	Zones          map[string]string // canonical names by lowercase name or alias
	CurrencyDigits map[string]int
}

// localeData holds the patterns of one locale. A pattern is literal text with
// fields of the form {type} or {type:argument}.
type localeData struct {
	// Date patterns by comma-separated option values. The argument of a field is an
	// index into Names, or a minimum width if the field is a number.
	Dates, DatesWithTime, Times, Styles map[string]string
	Names                               [][]string
	HourCycle                           string

	ZoneNames    map[string][]zoneName
	OffsetFormat struct{ East, West, Separator string }

	// Numbers has the patterns without a sign, with a minus and with a plus, by style
	// or by "currency,display". The argument of a field is its text.
	Numbers                     map[string][3]string
	Decimal, Group, NaN         string
	SecondaryGroup, MinGrouping int
}

// phraseData holds the lists and relative times of one locale.
type phraseData struct {
	Lists         map[string]listSeparators // by "type,style"
	RelativeTimes map[string]struct {       // by "style,unit"
		Past, Future map[string]string // patterns by plural category
		Words        map[int]string    // by offset, such as "yesterday" for -1
	}
}

// subtagData holds the tables of Locale. An array has a language, a script and a region.
type subtagData struct {
	Languages  map[string][3]string // the replacements of deprecated languages
	Regions    map[string][]string  // the successors of deprecated regions, with the default first
	Likely     map[string][3]string // by incomplete tag
	Weeks      map[string]string    // by region: a digit for the first day, then those of the weekend; Monday is 1
	Directions map[string]string    // by script
}

var (
	subtagTables = lazyFile[subtagData]("subtags")
	phrases      = lazyFile[map[string]*phraseData]("phrases")
	index        = lazyFile[indexData]("index")
	locales      = sync.OnceValue(func() map[string]func() *localeData {
		all := map[string]func() *localeData{}
		for _, name := range index().Locales {
			all[name] = lazyFile[localeData](name)
		}
		return all
	})
)

func lazyFile[T any](name string) func() *T {
	return sync.OnceValue(func() *T {
		data := new(T)
		if err := decodeFile(name, data); err != nil {
			panic(fmt.Errorf("decode embedded locale data %s: %w", name, err))
		}
		return data
	})
}

func decodeFile(name string, into any) error {
	compressed, err := files.ReadFile("data/" + name + ".json.gz")
	if err != nil {
		return err
	}
	r, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return err
	}
	return json.NewDecoder(r).Decode(into)
}

// Part is one element of the result of formatToParts.
type Part struct{ Type, Value string }

// parsePattern splits a pattern into literals and fields, whose Value is their argument.
func parsePattern(pattern string) []Part {
	var parts []Part
	for piece := range strings.SplitSeq(pattern, "}") {
		literal, field, hasField := strings.Cut(piece, "{")
		if literal != "" {
			parts = append(parts, Part{"literal", literal})
		}
		if hasField {
			name, argument, _ := strings.Cut(field, ":")
			parts = append(parts, Part{name, argument})
		}
	}
	return parts
}

func zeroPad(digits string, width int) string {
	return strings.Repeat("0", max(width-len(digits), 0)) + digits
}
