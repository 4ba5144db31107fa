package httpserver

import (
	"bytes"
	"encoding/binary"
	"net/http"
	"net/textproto"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// maxReusedFields is the size of the largest header map that a connection keeps for its next request.
const maxReusedFields = 32

// requestHead is the memory of a simple request. A connection reuses it, because allocating it takes longer than parsing.
type requestHead struct {
	request http.Request
	url     url.URL
	header  http.Header
}

// field is a parsed header line. It is never changed, so requests can share it.
type field struct {
	line, name, value string
	values            []string // has only value
}

// fieldCache has the fields of a connection's previous request. Clients repeat most of them, and
// comparing a line takes less time and memory than parsing it.
type fieldCache struct{ previous, current []field }

// parseSimpleGet parses the most common kind of request with much less work than
// [http.ReadRequest]: a supported GET without a body, whose whole head is at the start of buffered. It
// returns the same request and the size of its head, or nil for anything that is not that simple.
func (h *requestHead) parseSimpleGet(buffered []byte, known *fieldCache) (_ *http.Request, size int) {
	end := bytes.Index(buffered, []byte("\r\n\r\n"))
	if end < 0 || !bytes.HasPrefix(buffered, []byte("GET /")) {
		return nil, 0
	}
	line, rest, _ := bytes.Cut(buffered[len("GET "):end+len("\r\n")], []byte("\r\n"))
	line, ok := bytes.CutSuffix(line, []byte(" HTTP/1.1"))
	if !ok || bytes.IndexByte(line, ' ') >= 0 {
		return nil, 0
	}
	target := string(line)
	if !h.parseTarget(target) {
		return nil, 0
	}
	if h.header == nil || len(h.header) > maxReusedFields {
		h.header = make(http.Header, bytes.Count(rest, []byte("\n")))
	}
	clear(h.header)
	h.request = http.Request{Method: http.MethodGet, URL: &h.url, RequestURI: target, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: h.header, Body: http.NoBody}
	r := &h.request
	if !known.parse(r, rest) || r.Host == "" || !httpguts.ValidHostHeader(r.Host) {
		return nil, 0
	}
	return r, end + len("\r\n\r\n")
}

// parseTarget sets h.url like [url.ParseRequestURI], which it calls only if something needs escaping or may be invalid.
func (h *requestHead) parseTarget(target string) bool {
	path, query, hasQuery := strings.Cut(target, "?")
	if isPlainPath(path) && hasQuery == (query != "") && !strings.Contains(query, "\t") && isValidValue(query) {
		h.url = url.URL{Path: path, RawQuery: query}
		return true
	}
	location, err := url.ParseRequestURI(target)
	if err == nil {
		h.url = *location
	}
	return err == nil
}

func isPlainPath(path string) bool {
	for _, c := range []byte(path) {
		isLetter := nameBytes[c] == lowerCase || nameBytes[c] == upperCase
		if !isLetter && (c < '-' || c > '9') && c != '_' { // that range has the dot and the slash too
			return false
		}
	}
	return true
}

// parse adds lines to r. It reports false if one is malformed or repeated, or if net/http has rules for it.
func (c *fieldCache) parse(r *http.Request, lines []byte) bool {
	defer c.advance()
	for len(lines) > 0 {
		f := c.first(lines)
		lines = lines[len(f.line):]
		c.current = append(c.current, f)
		switch f.name {
		case "Host":
			if r.Host != "" || f.value == "" {
				return false
			}
			r.Host = f.value
			continue
		case "Connection":
			r.Close = httpguts.HeaderValuesContainsToken(f.values, "close")
		case "", "Content-Length", "Transfer-Encoding", "Pragma", "Expect", "Te", "Upgrade":
			return false
		}
		r.Header[f.name] = f.values
	}
	return len(r.Header) == len(c.current)-1
}

// advance makes the current request the previous one.
func (c *fieldCache) advance() {
	clear(c.previous)
	c.previous, c.current = c.current, c.previous[:0]
	if len(c.previous) > maxReusedFields {
		c.previous = nil
	}
}

// first returns the field of the first line. lines must end with a line feed.
func (c *fieldCache) first(lines []byte) field {
	line := lines[:bytes.IndexByte(lines, '\n')+1]
	for i := range c.previous {
		f := &c.previous[(len(c.current)+i)%len(c.previous)]  // most often it is at the same position
		if f.line == string(line) && f.values[0] == f.value { // a handler may have changed it
			return *f
		}
	}
	f := field{line: string(line)}
	f.name, f.value = parseField(f.line)
	f.values = []string{f.value}
	return f
}

// parseField returns the canonical name and the value of a line that ends with its only line feed. The
// name is empty if the line is malformed.
func parseField(line string) (name, value string) {
	colon, canonical, wrongCase := 0, true, lowerCase
	for ; nameBytes[line[colon]] != 0; colon++ {
		kind := nameBytes[line[colon]]
		canonical, wrongCase = canonical && kind != wrongCase, upperCase
		if line[colon] == '-' {
			wrongCase = lowerCase
		}
	}
	end := len(line) - len("\r\n")
	if line[colon] != ':' || line[end] != '\r' || !isValidValue(line[colon+1:end]) {
		return "", ""
	}
	name = line[:colon]
	if !canonical {
		name = textproto.CanonicalMIMEHeaderKey(name)
	}
	return name, textproto.TrimString(line[colon+1 : end])
}

// The kinds of bytes in a field's name.
const (
	lowerCase uint8 = iota + 1
	upperCase
	otherToken
)

// nameBytes has the kind of each byte, or 0 if a name cannot have it.
var nameBytes = func() (kinds [256]uint8) {
	for c := range rune(128) {
		switch {
		case 'a' <= c && c <= 'z':
			kinds[c] = lowerCase
		case 'A' <= c && c <= 'Z':
			kinds[c] = upperCase
		case httpguts.IsTokenRune(c):
			kinds[c] = otherToken
		}
	}
	return kinds
}()

// isValidValue is [httpguts.ValidHeaderFieldValue], but passes over printable ASCII eight bytes at a time.
func isValidValue(value string) bool {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for ; len(value) >= 8; value = value[8:] {
		word := binary.LittleEndian.Uint64([]byte(value[:8]))
		if ((word-' '*ones)|(word+ones)|word)&highBits != 0 { // a byte is below the space, or above the tilde
			break
		}
	}
	return httpguts.ValidHeaderFieldValue(value)
}
