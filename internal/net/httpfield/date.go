package httpfield

import (
	"net/http"
	"strings"
	"time"
)

// Date parses an HTTP-date in any letter case (RFC 9110, section 5.6.7, and RFC 9111, section 4.2).
// Unlike http.ParseTime, it refuses extra spaces, missing digits and other zones than GMT.
func Date(text string) (time.Time, bool) {
	if text == "" { // the usual case of a missing header
		return time.Time{}, false
	}
	if len(text) == len(http.TimeFormat) && !strings.Contains(text, "  ") { // no digit can be missing
		if at, err := time.Parse(http.TimeFormat, text); err == nil {
			return at, true
		}
	}
	text = strings.ToUpper(text)
	for _, layout := range [...]string{http.TimeFormat, "Monday, 02-Jan-06 15:04:05 GMT", time.ANSIC, "Mon Jan 02 15:04:05 2006"} {
		at, err := time.Parse(layout, text)
		if err != nil {
			continue
		}
		// The day of the week is left out, because it need not agree with the date.
		_, got, _ := strings.Cut(text, " ")
		_, want, _ := strings.Cut(at.Format(layout), " ")
		if strings.EqualFold(got, want) {
			return at, true
		}
	}
	return time.Time{}, false
}
