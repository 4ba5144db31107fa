package dateparse

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxDigits is how many digits of a number count, after its leading zeros.
const maxDigits = 9

type kind int

const (
	end kind = iota
	number
	word
	space
	other // one character, or a comment in parentheses
)

type token struct {
	kind  kind
	text  string // a word's ASCII letters are in lowercase
	value int
}

func (t token) isNumber(digits, least, most int) bool {
	return t.kind == number && len(t.text) == digits && t.value >= least && t.value <= most
}

// sign returns 1 for "+", -1 for "-", and otherwise 0.
func (t token) sign() int {
	switch t.text {
	case "+":
		return 1
	case "-":
		return -1
	}
	return 0
}

// milliseconds reads a number as the fraction of a second.
func (t token) milliseconds() int {
	ms := int64(t.value) * 1000
	for range min(len(t.text), maxDigits) {
		ms /= 10
	}
	return int(ms)
}

// scanner splits a text into tokens. A NUL ends the text.
type scanner struct {
	next token
	rest string
}

// skip takes the next token if it has this text.
func (s *scanner) skip(text string) bool {
	found := s.next.text == text
	if found {
		s.take()
	}
	return found
}

func (s *scanner) take() token {
	taken := s.next
	switch c, size := utf8.DecodeRuneInString(s.rest); {
	case size == 0 || c == 0:
		s.next = token{kind: end}
	case isDigit(c):
		s.next = token{kind: number, text: s.cut(strings.TrimLeftFunc(s.rest, isDigit))}
		digits := strings.TrimLeft(s.next.text, "0")
		if digits != "" {
			s.next.value, _ = strconv.Atoi(digits[:min(len(digits), maxDigits)])
		}
	case isLetter(c):
		s.next = token{kind: word, text: strings.Map(lowerASCII, s.cut(strings.TrimLeftFunc(s.rest, isLetter)))}
	case isSpace(c) || c == '\n' || c == '\r':
		s.next = token{kind: space, text: s.cut(s.rest[size:])}
	case c == '(':
		s.next = token{kind: other, text: s.cut(afterComment(s.rest))}
	default:
		s.next = token{kind: other, text: s.cut(s.rest[size:])}
	}
	return taken
}

// cut advances to a suffix of the unread text, and returns what it passed.
func (s *scanner) cut(suffix string) string {
	passed := s.rest[:len(s.rest)-len(suffix)]
	s.rest = suffix
	return passed
}

// afterComment skips nested parentheses, which need not be closed.
func afterComment(text string) string {
	depth := 0
	for i, c := range text {
		switch c {
		case 0:
			return ""
		case '(':
			depth++
		case ')':
			depth--
		}
		if depth == 0 {
			return text[i+1:]
		}
	}
	return ""
}

func isDigit(c rune) bool { return c >= '0' && c <= '9' }

// isLetter includes punctuation such as "[" and "_".
func isLetter(c rune) bool { return c >= 'A' && !isSpace(c) }

func isSpace(c rune) bool {
	return c == '\t' || c == '\v' || c == '\f' || c == '\ufeff' || unicode.Is(unicode.Zs, c)
}

func lowerASCII(c rune) rune {
	if c >= 'A' && c <= 'Z' {
		return unicode.ToLower(c)
	}
	return c
}
