package document

import (
	"strings"
	"unicode/utf8"
)

// Closest is the word that a misspelt one was meant to be; "" when none is
// near.
func Closest(wrong string, words []string) string {
	wrong = strings.ToLower(strings.ReplaceAll(wrong, "_", "-"))
	allowed, length := 2, utf8.RuneCountInString(wrong)
	if length < 5 {
		allowed = 1
	}
	best := ""
	for _, w := range words {
		if difference := utf8.RuneCountInString(w) - length; max(difference, -difference) > allowed {
			continue
		}
		if d := distance(wrong, w); d <= allowed && d < len(wrong) {
			best, allowed = w, d-1
		}
	}
	return best
}

// distance counts the edits (one character put in, left out, changed, or two
// neighbours swapped) between two words.
func distance(a, b string) int {
	x, y := []rune(a), []rune(b)
	if len(x) > 64 {
		return len(x) // no field's name is so long
	}
	rows := make([][]int, len(x)+1)
	for i := range rows {
		rows[i] = make([]int, len(y)+1)
		rows[i][0] = i
	}
	for j := range y {
		rows[0][j+1] = j + 1
	}
	for i := range x {
		for j := range y {
			cost := 1
			if x[i] == y[j] {
				cost = 0
			}
			d := min(rows[i][j+1]+1, rows[i+1][j]+1, rows[i][j]+cost)
			if i > 0 && j > 0 && x[i] == y[j-1] && x[i-1] == y[j] {
				d = min(d, rows[i-1][j-1]+1)
			}
			rows[i+1][j+1] = d
		}
	}
	return rows[len(x)][len(y)]
}
