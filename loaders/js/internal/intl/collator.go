package intl

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"github.com/cocache/cocache/internal/lazy"
)

// strengths are the language tag extensions that select each sensitivity.
var strengths = map[string]string{"base": "ks-level1", "accent": "ks-level2", "case": "ks-level1", "variant": "ks-level3"}

// collationLanguages are those whose order in x/text agrees with ICU.
var collationLanguages = strings.Fields("cs de en es fi fr it nl pl pt sv tr")

// CanCollate reports whether strings can be compared for a locale.
func CanCollate(tag language.Tag) bool {
	base, _ := tag.Base()
	region, _ := tag.Region()
	canadianFrench := base.String() == "fr" && region.String() == "CA" // compares accents from the end
	return slices.Contains(collationLanguages, base.String()) && !canadianFrench
}

// collators holds a *sync.Pool of *collate.Collator for each combination of
// settings. Creating one costs far more than a comparison.
var collators sync.Map

// Collator implements Intl.Collator.
type Collator struct {
	Resolved []Property

	pool    *sync.Pool
	numeric bool
	byCase  bool // sensitivity "case"; the case level of x/text also compares accents
}

// NewCollator returns a collator.
func NewCollator(requested []string, options Options) (*Collator, error) {
	r, err := newReader(requested, options, CanCollate, collationLanguages)
	if err != nil {
		return nil, err
	}
	r.fixed("usage", "sort")
	sensitivity := r.choice("sensitivity", "variant", "base", "accent", "case", "variant")
	r.resolve("sensitivity", sensitivity)
	if _, ignore, _ := options("ignorePunctuation"); ignore {
		r.fail(Unsupported(errors.New("unsupported option ignorePunctuation")))
	}
	r.resolve("ignorePunctuation", false)
	r.fixedOrExtension("collation", "co", "default")
	_, byValue, ok := options("numeric")
	if !ok {
		extension, _ := r.tag.Extension('u')
		byValue = slices.Contains(extension.Tokens(), "kn") && r.tag.TypeForKey("kn") != "false"
	}
	r.resolve("numeric", byValue)
	r.fixedOrExtension("caseFirst", "kf", "false")
	if r.err != nil {
		return nil, r.err
	}
	base, _ := r.tag.Base()
	settings := base.String() + "-u-" + strengths[sensitivity]
	pool, _ := collators.LoadOrStore(settings, &sync.Pool{New: func() any { return collate.New(language.Make(settings)) }})
	return &Collator{Resolved: r.resolved, pool: pool.(*sync.Pool), numeric: byValue, byCase: sensitivity == "case"}, nil
}

// Compare returns -1, 0 or 1.
func (c *Collator) Compare(a, b string) int {
	if c.numeric {
		a, b = prefixLengths(a), prefixLengths(b)
	}
	collator := c.pool.Get().(*collate.Collator)
	defer c.pool.Put(collator)
	order := collator.CompareString(a, b)
	if order == 0 && c.byCase {
		return slices.Compare(uppercasePositions(a), uppercasePositions(b))
	}
	return order
}

// uppercasePositions returns a key that sorts lowercase before uppercase: the
// negated positions of the uppercase letters among all letters.
func uppercasePositions(s string) (key []int) {
	position := 0
	for _, r := range s {
		if unicode.IsLetter(r) {
			position++
		}
		if unicode.IsUpper(r) {
			key = append(key, -position)
		}
	}
	return key
}

var digitRun = lazy.Regexp(`[0-9]+`)

// prefixLengths puts its length before each number, so that numbers sort by value.
// collate.Numeric is not used because it misorders zeros that are followed by text.
func prefixLengths(s string) string {
	return digitRun().ReplaceAllStringFunc(s, func(digits string) string {
		digits = strings.TrimLeft(digits, "0")
		length := strconv.Itoa(len(digits))
		return strconv.Itoa(len(length)) + length + digits
	})
}
