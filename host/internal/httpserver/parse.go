package httpserver

import (
	"bytes"
	"net/http"
	"net/textproto"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// parseSimpleGet parses the most common kind of request with much less work than
// [http.ReadRequest]: a GET without a body, whose whole head is at the start of buffered. It
// returns the same request and the size of its head, or nil for anything that is not that simple.
func parseSimpleGet(buffered []byte) (_ *http.Request, size int) {
	end := bytes.Index(buffered, []byte("\r\n\r\n"))
	if end < 0 || !bytes.HasPrefix(buffered, []byte("GET /")) {
		return nil, 0
	}
	line, rest, _ := bytes.Cut(buffered[len("GET "):end], []byte("\r\n"))
	target, proto, _ := strings.Cut(string(line), " ")
	fields := string(rest) // apart from the target, which a cache may keep as a key
	location, err := url.ParseRequestURI(target)
	if err != nil || proto != "HTTP/1.1" {
		return nil, 0
	}
	count := strings.Count(fields, "\n") // all but Host
	r := &http.Request{Method: http.MethodGet, URL: location, RequestURI: target, Proto: proto, ProtoMajor: 1, ProtoMinor: 1,
		Header: make(http.Header, count), Body: http.NoBody}
	values := make([]string, 0, count)
	for field := range strings.SplitSeq(fields, "\r\n") {
		name, value, ok := strings.Cut(field, ":")
		value = textproto.TrimString(value)
		if !ok || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(field) {
			return nil, 0
		}
		switch name = http.CanonicalHeaderKey(name); {
		case name == "Host" && r.Host == "" && value != "":
			r.Host = value
		case name == "Host", name == "Content-Length", name == "Transfer-Encoding", name == "Pragma", r.Header[name] != nil:
			return nil, 0 // net/http has rules for these
		default:
			values = append(values, value)
			r.Header[name] = values[len(values)-1 : len(values) : len(values)]
		}
	}
	r.Close = httpguts.HeaderValuesContainsToken(r.Header["Connection"], "close")
	return r, end + len("\r\n\r\n")
}
