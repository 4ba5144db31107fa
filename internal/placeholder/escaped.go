package placeholder

import (
	"bytes"
	"slices"
	"strings"
)

// maxEscapeDepth is how many layers of escapes are removed, as from a URL in HTML in JSON.
const maxEscapeDepth = 3

const hexDigits = "0123456789abcdef"

// OccursEscaped reports whether a program could get a placeholder from text by decoding it. It knows Base64 and
// the escapes of URLs, JSON and HTML. It ignores tabs and line breaks, as a URL parser does.
func OccursEscaped(text []byte) bool {
	for i, c := range text {
		if (c == '{' || c == '%' || c == '\\' || c == '&') && startsEscaped(text[i:]) {
			return true
		}
	}
	return slices.ContainsFunc(base64Starts, func(form string) bool { return bytes.Contains(text, []byte(form)) })
}

func startsEscaped(text []byte) bool {
	for matched := 0; matched < len(start); {
		var c byte
		switch c, text = decodeByte(text, maxEscapeDepth); {
		case c == start[matched]:
			matched++
		case matched == 0 || c != '\t' && c != '\n' && c != '\r':
			return false
		}
	}
	return true
}

// decodeByte returns the first byte of text after depth rounds of decoding. It returns 0 at the end of text,
// and for an escape that cannot be part of a placeholder.
func decodeByte(text []byte, depth int) (c byte, rest []byte) {
	if len(text) == 0 {
		return 0, nil
	}
	if depth == 0 || text[0] != '%' && text[0] != '\\' && text[0] != '&' {
		return text[0], text[1:]
	}
	rest = text
	next := func() (b byte) {
		b, rest = decodeByte(rest, depth-1)
		return b
	}
	switch c = next(); c {
	case '%':
		c = hexByte(next(), next())
	case '\\':
		switch c = next(); c {
		case 'n', 'r', 't':
			c = '\n'
		case 'u':
			c = hexByte(next(), next(), next(), next())
		}
	case '&':
		return decodeEntity(rest, depth-1)
	}
	return c, rest
}

// entities are the names in HTML of the characters that a placeholder's start or another escape has.
var entities = map[string]byte{"lbrace": '{', "lcub": '{', "colon": ':', "amp": '&', "percnt": '%', "bsol": '\\', "Tab": '\t', "NewLine": '\n'}

// decodeEntity is decodeByte for what follows an ampersand. A number needs no semicolon, and may have leading zeros.
func decodeEntity(text []byte, depth int) (c byte, rest []byte) {
	if c, rest = decodeByte(text, depth); c != '#' {
		name := make([]byte, 0, len("NewLine"))
		for ; c >= 'A' && len(name) < cap(name); c, rest = decodeByte(rest, depth) {
			name = append(name, c)
		}
		return entities[string(name)], rest
	}
	digits := hexDigits[:10]
	if len(rest) > 0 && rest[0]|0x20 == 'x' {
		digits, rest = hexDigits, rest[1:]
	}
	n := 0
	for ; len(rest) > 0; rest = rest[1:] {
		digit := strings.IndexByte(digits, rest[0]|0x20)
		if digit < 0 {
			break
		}
		n = min(n*len(digits)+digit, 0xff)
	}
	return byte(n), bytes.TrimPrefix(rest, []byte(";"))
}

// hexByte returns 0 for other characters than hexadecimal digits, and for a number above 255.
func hexByte(digits ...byte) (n byte) {
	for _, digit := range digits {
		value := strings.IndexByte(hexDigits, digit|0x20)
		if value < 0 || n > 0xf {
			return 0
		}
		n = n<<4 | byte(value)
	}
	return n
}
