package intl

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/language"
)

const (
	defaultLocale = "en-US"
	maxTagLength  = 100
)

// Options looks up an option and returns its value converted to a string and to a
// boolean. ok is false if the option is undefined.
type Options func(name string) (text string, truthy, ok bool)

// Property is one member of the result of resolvedOptions.
type Property struct {
	Name  string
	Value any
}

// TypeError is an error that scripts get as a TypeError. All others are RangeErrors.
type TypeError string

func (e TypeError) Error() string { return string(e) }

// ParseLocale parses a BCP 47 language tag.
func ParseLocale(name string) (language.Tag, error) {
	if len(name) <= maxTagLength && !strings.Contains(name, "_") {
		tag, err := language.Parse(name)
		if err == nil {
			return tag, nil
		}
		if _, wellFormed := errors.AsType[language.ValueError](err); wellFormed {
			return language.Und, Unsupported(fmt.Errorf("unsupported locale %q: %w", name, err))
		}
	}
	return language.Und, invalidLocale(name)
}

func invalidLocale(name string) error {
	return fmt.Errorf("invalid locale %.100q; use a BCP 47 language tag such as %q", name, defaultLocale)
}

// CanFormat reports whether dates and numbers can be formatted for a locale.
func CanFormat(tag language.Tag) bool { return dataOf(tag) != nil }

// dataOf completes a bare language with its most likely region. It never
// substitutes one region or script for another.
func dataOf(tag language.Tag) func() *localeData {
	name := localeName(tag)
	script, _ := tag.Script()
	if usual, _ := language.Make(name).Script(); script != usual || len(tag.Variants()) > 0 {
		return nil
	}
	return locales()[name]
}

func localeName(tag language.Tag) string {
	base, _ := tag.Base()
	region, _ := tag.Region()
	return base.String() + "-" + region.String()
}

func phrasesOf(tag language.Tag) *phraseData { return (*phrases())[localeName(tag)] }

// reader validates the arguments of a constructor and keeps the first error.
type reader struct {
	options  Options
	tag      language.Tag
	resolved []Property
	err      error
}

// newReader selects the first supported locale of those requested.
func newReader(requested []string, options Options, supported func(language.Tag) bool, offered []string) (*reader, error) {
	if len(requested) == 0 {
		requested = []string{defaultLocale}
	}
	for _, name := range requested {
		tag, err := ParseLocale(name)
		if err != nil {
			return nil, err
		}
		if supported(tag) {
			r := &reader{options: options, tag: tag}
			r.resolve("locale", tag.String())
			r.choice("localeMatcher", "", "lookup", "best fit")
			return r, nil
		}
	}
	return nil, Unsupported(fmt.Errorf("unsupported locale %.100q; supported: %s", strings.Join(requested, ", "), strings.Join(offered, ", ")))
}

func (r *reader) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

// resolve adds a property to the resolved options unless it is empty.
func (r *reader) resolve(name string, value any) {
	if value != "" {
		r.resolved = append(r.resolved, Property{name, value})
	}
}

// choice reads an option that must have one of the supported values. The fallback
// is checked too, because it may come from an extension of the language tag.
func (r *reader) choice(name, fallback string, supported ...string) string {
	value, _, ok := r.options(name)
	if !ok {
		value = fallback
	}
	if (ok || value != "") && !slices.Contains(supported, value) {
		r.fail(optionError(name, value, fmt.Errorf("unsupported value %.40q for option %s; supported: %s", value, name, strings.Join(supported, ", "))))
	}
	return value
}

// fixed reads and resolves an option of which only the default is supported.
func (r *reader) fixed(name, only string) {
	r.resolve(name, r.choice(name, only, only))
}

// fixedOrExtension is like fixed for an option that the language tag can set with -u-key-value.
func (r *reader) fixedOrExtension(name, key, only string) {
	r.choice(name, r.tag.TypeForKey(key), only)
	r.resolve(name, only)
}

// reject fails if an option is set.
func (r *reader) reject(name string) {
	if value, _, ok := r.options(name); ok {
		r.fail(optionError(name, value, fmt.Errorf("unsupported option %s", name)))
	}
}

// integer reads a numeric option and reports whether it is set.
func (r *reader) integer(name string, fallback, least, most int) (int, bool) {
	text, _, ok := r.options(name)
	if !ok {
		return fallback, false
	}
	if n, err := strconv.ParseFloat(text, 64); err == nil && n >= float64(least) && n <= float64(most) {
		return int(n), true
	}
	r.fail(fmt.Errorf("option %s is %.40q; it must be from %d to %d", name, text, least, most))
	return fallback, false
}
