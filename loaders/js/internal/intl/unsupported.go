package intl

// UnsupportedError is a RangeError for input that ECMA-402 allows and this package does not implement.
type UnsupportedError struct{ error }

// Unsupported marks err as the refusal of valid input.
func Unsupported(err error) error { return UnsupportedError{err} }

// validOption matches name=value for the values that Node.js accepts and this package may refuse.
var validOption = lazyRegexp(`^(style=unit|currencyDisplay=name|currencySign=accounting|usage=search|` +
	`notation=(compact|scientific|engineering)|roundingMode=(ceil|floor|expand|trunc|half(Ceil|Floor|Trunc|Even))|` +
	`roundingIncrement=([125]0{0,3}|250{0,2})|roundingPriority=(more|less)Precision|trailingZeroDisplay=stripIfInteger|` +
	`useGrouping=false|caseFirst=(upper|lower)|timeZoneName=(short|long)Generic|dayPeriod=(narrow|short|long)|` +
	`(calendar|collation|numberingSystem)=[[:alnum:]]{3,8}(-[[:alnum:]]{3,8})*|` +
	`timeZone=([+-]\d\d(:?\d\d)?|[A-Z]{2}T|SystemV/\w+))$`)

// optionError returns err, marked as unsupported if the option's value is valid.
func optionError(name, value string, err error) error {
	if validOption().MatchString(name + "=" + value) {
		return Unsupported(err)
	}
	return err
}
