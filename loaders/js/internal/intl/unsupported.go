package intl

import (
	"strings"

	"golang.org/x/text/language"

	"github.com/cocache/cocache/internal/lazy"
)

// Missing lists the members of Intl that this package does not implement.
var Missing = []string{"DisplayNames", "DurationFormat", "Segmenter", "supportedValuesOf"}

// ICU formats the languages that have plural rules, with these exceptions.
const (
	onlyFormats = " agq ba bas bgc bua ccp dav dje dua dyo ebu ewo gaa guz kam kgp khq ki kln ksf kxv lmo lrc lu luo" +
		" luy mai mer mfe mgh mi mni mua mzn nds nmg nus oc pms qu raj rn rw sa sbp shn szl tg tok tt twq tyv vai" +
		" vmw xnr yav yrl za zgh "
	onlyPlurals = " an bal dv guw hnj io iu jbo kaj kcg lld nah nr ny osa pap sdh sgs sma smi smj sms ss ssy tig tpi" +
		" ts ve vo wa "
)

// InICU reports whether Node.js has formats for a locale's language.
func InICU(tag language.Tag) bool {
	base, _, _ := tag.Raw()
	name := " " + base.String() + " "
	return strings.Contains(onlyFormats, name) || CanPluralize(tag) && !strings.Contains(onlyPlurals, name)
}

// UnsupportedError is a RangeError for input that ECMA-402 allows and this package does not implement.
type UnsupportedError struct{ error }

// Unsupported marks err as the refusal of valid input.
func Unsupported(err error) error { return UnsupportedError{err} }

// validOption matches name=value for the values that Node.js accepts and this package may refuse.
var validOption = lazy.Regexp(`^(style=unit|currencyDisplay=name|currencySign=accounting|usage=search|` +
	`notation=(compact|scientific|engineering)|roundingMode=(ceil|floor|expand|trunc|half(Ceil|Floor|Trunc|Even))|` +
	`roundingIncrement=([125]0{0,3}|250{0,2})|roundingPriority=(more|less)Precision|trailingZeroDisplay=stripIfInteger|` +
	`useGrouping=false|caseFirst=(upper|lower)|timeZoneName=(short|long)Generic|dayPeriod=(narrow|short|long)|` +
	`(calendar|collation|numberingSystem)=[[:alnum:]]{3,8}(-[[:alnum:]]{3,8})*|` +
	`timeZone=([+-]([01]\d|2[0-3])(:?[0-5]\d)?|[A-Z]{2}T|SystemV/\w+))$`)

// optionError returns err, marked as unsupported if the option's value is valid.
func optionError(name, value string, err error) error {
	if validOption().MatchString(name + "=" + value) {
		return Unsupported(err)
	}
	return err
}
