package intl

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/lazy"
)

// Locale is the state of an Intl.Locale. It does not use x/text, which has older data and rejects unregistered subtags.
type Locale struct {
	subtags
	keywords map[string]string // of the extension -u-

	variants, privateUse string
}

// subtags are the main parts of a language tag. script and region may be empty.
type subtags struct{ language, script, region string }

var (
	tagSyntax = lazy.Regexp(`^([a-z]{2,3}|[a-z]{5,8})(?:-([a-z]{4}))?(?:-([a-z]{2}|\d{3}))?` +
		`((?:-[a-z\d]{5,8}|-\d[a-z\d]{3})*)((?:-[a-wyz\d](?:-[a-z\d]{2,8})+)*)(?:-(x(?:-[a-z\d]{1,8})+))?$`)
	// keywordSyntax omits sd and tz, whose values have many aliases.
	keywordSyntax = lazy.Regexp(`-(c[afou]|dx|em|fw|hc|k[a-z]|l[bw]|m[su]|nu|rg|ss|va)\b(?:-([a-z\d]{3,8}(?:-[a-z\d]{3,8})*))?`)
	// irregular matches the legacy subtags and the placeholders for which ICU has rules of their own.
	irregular = lazy.Regexp(`^sgn-|-(Zzzz|Qaai|ZZ|lvariant|heploc|polytoni|aaland|arevela|arevmda|bokmal|nynorsk|` +
		`saaho|lojban|gaulish|guoyu|hakka|xiang|yes|islamicc|ethiopic-amete-alem|imperial|primary|tertiary)\b`)
)

// NewLocale parses and canonicalizes a language tag.
func NewLocale(name string) (Locale, error) {
	var m []string
	if len(name) <= maxTagLength && !strings.ContainsFunc(name, func(c rune) bool { return c > 'z' }) {
		m = tagSyntax().FindStringSubmatch(strings.ToLower(name))
	}
	if m == nil {
		return Locale{}, invalidLocale(name)
	}
	variants := slices.Sorted(strings.SplitSeq(m[4], "-"))[1:]
	if len(slices.Compact(variants)) < len(variants) {
		return Locale{}, invalidLocale(name)
	}
	l := Locale{keywords: map[string]string{}, variants: strings.Join(variants, "-"), privateUse: m[6]}
	l.subtags = canonicalSubtags(m[1], m[2], m[3])
	for _, keyword := range keywordSyntax().FindAllStringSubmatch(m[5], -1) {
		l.keywords[keyword[1]] = cmp.Or(l.keywords[keyword[1]], keyword[2], "true")
	}
	if l.variants == "posix" {
		l.variants = ""
		l.keywords["va"] = "posix"
	}
	rest := keywordSyntax().ReplaceAllString(m[5], "")
	hasSubdivision := l.keywords["rg"] != "" && l.regionOverride() == ""
	if rest != "" && rest != "-u" || hasSubdivision || irregular().MatchString(l.String()) {
		return Locale{}, Unsupported(fmt.Errorf("unsupported extension or legacy subtag in locale %q", name))
	}
	return l, nil
}

// regionOverride returns the country of a keyword such as rg-gbzzzz, or "".
func (l Locale) regionOverride() string {
	if country, ok := strings.CutSuffix(l.keywords["rg"], "zzzz"); ok && len(country) == 2 {
		return strings.ToUpper(country)
	}
	return ""
}

func canonicalSubtags(language, script, region string) subtags {
	s := subtags{language: language, region: strings.ToUpper(region)}
	if script != "" {
		s.script = strings.ToUpper(script[:1]) + script[1:]
	}
	if alias, ok := subtagTables().Languages[language]; ok {
		s = s.completedBy(alias)
	}
	if successors, ok := subtagTables().Regions[s.region]; ok {
		s.region = subtags{s.language, s.script, ""}.maximize().region
		if !slices.Contains(successors, s.region) {
			s.region = successors[0]
		}
	}
	return s
}

func (s subtags) completedBy(other [3]string) subtags {
	return subtags{other[0], cmp.Or(s.script, other[1]), cmp.Or(s.region, other[2])}
}

// maximize adds the most likely subtags.
func (s subtags) maximize() subtags {
	for _, rest := range []string{join(s.script, s.region), s.script, s.region, ""} {
		if likely, ok := subtagTables().Likely[join(s.language, rest)]; ok {
			return s.completedBy(likely)
		}
	}
	return s
}

// minimize removes the subtags that maximize would add.
func (s subtags) minimize() subtags {
	s = s.maximize()
	for _, short := range []subtags{{s.language, "", ""}, {s.language, "", s.region}, {s.language, s.script, ""}} {
		if short.maximize() == s {
			return short
		}
	}
	return s
}

// With returns the locale with other subtags and keywords, which must be well-formed.
func (l Locale) With(replacements Options) (Locale, error) {
	l.keywords = maps.Clone(l.keywords)
	for _, key := range []string{"ca", "co", "fw", "hc", "kf", "kn", "nu"} {
		if value, _, ok := replacements(key); ok {
			l.keywords[key] = value
		}
	}
	for name, subtag := range map[string]*string{"language": &l.language, "script": &l.script, "region": &l.region} {
		value, _, _ := replacements(name)
		*subtag = cmp.Or(value, *subtag)
	}
	return NewLocale(l.String())
}

// Describe returns all that Intl.Locale can tell about the locale.
func (l Locale) Describe() []Property {
	maximal, minimal := l, l
	maximal.subtags = l.maximize()
	minimal.subtags = l.minimize()
	baseName := join(l.language, l.script, l.region, l.variants)
	if l.keywords["va"] == "posix" && l.variants == "" { // ICU keeps it as a variant
		baseName += "-u-va-posix"
	}
	properties := []Property{
		{"tag", l.String()}, {"maximal", maximal.String()}, {"minimal", minimal.String()},
		{"language", l.language}, {"script", l.script}, {"region", l.region},
		{"baseName", baseName},
		{"week", cmp.Or(subtagTables().Weeks[cmp.Or(l.regionOverride(), maximal.region)], "167")},
		{"direction", cmp.Or(subtagTables().Directions[maximal.script], "ltr")},
	}
	for key, value := range l.keywords {
		properties = append(properties, Property{key, value})
	}
	return properties
}

func (l Locale) String() string {
	extension := ""
	for _, key := range slices.Sorted(maps.Keys(l.keywords)) {
		extension = join(cmp.Or(extension, "u"), key)
		if value := l.keywords[key]; value != "true" {
			extension += "-" + value
		}
	}
	return join(l.language, l.script, l.region, l.variants, extension, l.privateUse)
}

func join(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "-")
}
