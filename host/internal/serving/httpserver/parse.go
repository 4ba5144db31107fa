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

// parseSimpleGet parses the most common kind of request with much less work than
// [http.ReadRequest]: a supported GET without a body, whose whole head is at the start of buffered. It
// returns the same request and the size of its head, or nil for anything that is not that simple.
func (h *requestHead) parseSimpleGet(buffered []byte) (_ *http.Request, size int) {
	end := bytes.Index(buffered, []byte("\r\n\r\n"))
	if end < 0 || !bytes.HasPrefix(buffered, []byte("GET /")) {
		return nil, 0
	}
	line, rest, _ := bytes.Cut(buffered[len("GET "):end+len("\r\n")], []byte("\r\n"))
	line, ok := bytes.CutSuffix(line, []byte(" HTTP/1.1"))
	if !ok || bytes.IndexByte(line, ' ') >= 0 {
		return nil, 0
	}
	target, fields := string(line), string(rest) // apart, because a cache may keep the target as a key
	if !h.parseTarget(target) {
		return nil, 0
	}
	count := strings.Count(fields, "\n")
	if h.header == nil || len(h.header) > maxReusedFields {
		h.header = make(http.Header, count)
	}
	clear(h.header)
	h.request = http.Request{Method: http.MethodGet, URL: &h.url, RequestURI: target, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: h.header, Body: http.NoBody}
	r := &h.request
	if !parseFields(r, fields, count) || r.Host == "" || !httpguts.ValidHostHeader(r.Host) {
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

// parseFields adds count lines to r. It reports false if one is malformed or repeated, or if net/http has rules for it.
func parseFields(r *http.Request, fields string, count int) bool {
	values := make([]string, 0, max(count-1, 0)) // all but Host
	for fields != "" {
		name, value, rest := cutField(fields)
		fields = rest
		switch name {
		case "Host":
			if r.Host != "" || value == "" {
				return false
			}
			r.Host = value
			continue
		case "Connection":
			r.Close = httpguts.HeaderValuesContainsToken([]string{value}, "close")
		case "", "Content-Length", "Transfer-Encoding", "Pragma", "Expect", "Te", "Upgrade":
			return false
		}
		values = append(values, value)
		r.Header[name] = values[len(values)-1 : len(values) : len(values)]
	}
	return len(r.Header) == len(values)
}

// cutField returns the canonical name and the value of the first line, and the other lines. The name
// is empty if that line is malformed. lines must end with a line feed.
func cutField(lines string) (name, value, rest string) {
	colon, canonical, wrongCase := 0, true, lowerCase
	for ; nameBytes[lines[colon]] != 0; colon++ {
		kind := nameBytes[lines[colon]]
		canonical, wrongCase = canonical && kind != wrongCase, upperCase
		if lines[colon] == '-' {
			wrongCase = lowerCase
		}
	}
	end := colon + strings.IndexByte(lines[colon:], '\n') - 1
	if lines[colon] != ':' || lines[end] != '\r' || !isValidValue(lines[colon+1:end]) {
		return "", "", ""
	}
	name = lines[:colon]
	if !canonical {
		name = textproto.CanonicalMIMEHeaderKey(name)
	}
	return name, textproto.TrimString(lines[colon+1 : end]), lines[end+len("\r\n"):]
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
