package document

import (
	"strings"
	"unicode/utf8"

	"github.com/hbollon/go-edlib"
)

// maxMisspelt bounds the cost of a comparison, which is quadratic. A tenant can choose both words.
const maxMisspelt = 64

// Closest is the word that a misspelt one was meant to be; "" when none is
// near.
func Closest(wrong string, words []string) string {
	wrong = strings.ToLower(strings.ReplaceAll(wrong, "_", "-"))
	allowed, length := 2, utf8.RuneCountInString(wrong)
	if length > maxMisspelt {
		return ""
	}
	if length < 5 {
		allowed = 1
	}
	best := ""
	for _, w := range words {
		if difference := utf8.RuneCountInString(w) - length; max(difference, -difference) > allowed {
			continue
		}
		if d := edlib.OSADamerauLevenshteinDistance(wrong, w); d <= allowed && d < len(wrong) {
			best, allowed = w, d-1
		}
	}
	return best
}
