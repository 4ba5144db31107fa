// Package valuesyntax checks that a value is JSON or msgpack. Both checks take linear time and do not recurse.
// They limit the nesting, so that a value that has passed is safe for a recursive decoder.
package valuesyntax

// MaxDepth is the nesting limit of both formats. It is that of encoding/json.
const MaxDepth = 10000

type text interface{ string | []byte }

// invalid is the position that the skip functions return for a syntax error.
const invalid = -1

// ValidJSON returns the same result as json.Valid, which is slower because it makes an indirect call for
// each byte. In particular, it does not check for UTF-8.
func ValidJSON[T text](s T) bool {
	closers := make([]byte, 0, 32) // of the open arrays and objects
	for i := 0; ; {
		// An element or member begins here.
		if len(closers) > 0 && closers[len(closers)-1] == '}' {
			if i = skipName(s, i); i == invalid {
				return false
			}
		}
		i = skipSpace(s, i)
		if c := at(s, i); c == '[' || c == '{' {
			closer := c + 2 // in ASCII, for both kinds of bracket
			if closers = append(closers, closer); len(closers) > MaxDepth {
				return false
			}
			if i = skipSpace(s, i+1); at(s, i) != closer {
				continue
			}
		} else if i = skipScalar(s, i); i == invalid {
			return false
		}
		for i = skipSpace(s, i); len(closers) > 0 && at(s, i) == closers[len(closers)-1]; i = skipSpace(s, i+1) {
			closers = closers[:len(closers)-1]
		}
		if len(closers) == 0 {
			return i == len(s)
		}
		if at(s, i) != ',' {
			return false
		}
		i++
	}
}

// at returns 0, which is valid nowhere, at the end of the text.
func at[T text](s T, i int) byte {
	if i < len(s) {
		return s[i]
	}
	return 0
}

func skipSpace[T text](s T, i int) int {
	for i < len(s) && s[i] <= ' ' && (s[i] == ' ' || s[i] == '\n' || s[i] == '\t' || s[i] == '\r') {
		i++
	}
	return i
}

// skipName skips a member's name and its colon.
func skipName[T text](s T, i int) int {
	if i = skipSpace(s, i); at(s, i) != '"' {
		return invalid
	}
	if i = skipString(s, i); i == invalid {
		return invalid
	}
	return skipWord(s, skipSpace(s, i), ":")
}

func skipScalar[T text](s T, i int) int {
	switch at(s, i) {
	case '"':
		return skipString(s, i)
	case 't':
		return skipWord(s, i, "true")
	case 'f':
		return skipWord(s, i, "false")
	case 'n':
		return skipWord(s, i, "null")
	}
	return skipNumber(s, i)
}

func skipWord[T text](s T, i int, word string) int {
	for j := range len(word) {
		if at(s, i+j) != word[j] {
			return invalid
		}
	}
	return i + len(word)
}

func skipString[T text](s T, i int) int {
	for i++; i < len(s); i++ {
		switch c := s[i]; {
		case c > '"' && c != '\\':
		case c == '"':
			return i + 1
		case c == '\\':
			if i = endOfEscape(s, i+1); i == invalid {
				return invalid
			}
		case c < ' ':
			return invalid
		}
	}
	return invalid
}

// endOfEscape returns the position of the last byte of the escape whose letter is at i.
func endOfEscape[T text](s T, i int) int {
	switch at(s, i) {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		return i
	case 'u':
		for range 4 {
			if i++; !isHex(at(s, i)) {
				return invalid
			}
		}
		return i
	}
	return invalid
}

func skipNumber[T text](s T, i int) int {
	if at(s, i) == '-' {
		i++
	}
	if at(s, i) == '0' {
		i++
	} else {
		i = skipDigits(s, i)
	}
	if i != invalid && at(s, i) == '.' {
		i = skipDigits(s, i+1)
	}
	if i != invalid && (at(s, i) == 'e' || at(s, i) == 'E') {
		if i++; at(s, i) == '+' || at(s, i) == '-' {
			i++
		}
		i = skipDigits(s, i)
	}
	return i
}

// skipDigits requires at least one digit.
func skipDigits[T text](s T, i int) int {
	if !isDigit(at(s, i)) {
		return invalid
	}
	for isDigit(at(s, i)) {
		i++
	}
	return i
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
func isHex(c byte) bool   { return isDigit(c) || 'a' <= c && c <= 'f' || 'A' <= c && c <= 'F' }
