package http1

import (
	"cmp"
	"net"
	"net/http"
	"net/textproto"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/http/httpguts"
)

// maxHeadBytes fits into a socket's buffer. A longer write could block while the server is already responding.
const maxHeadBytes = 16 << 10

// Request is a request that a [Client] can send once.
type Request struct {
	source  *http.Request
	address string
	head    *[]byte // from heads
}

// heads are the buffers of requests that have been sent.
var heads = sync.Pool{New: func() any { return new([]byte) }}

// Prepare encodes r exactly as [http.Request.Write] does. It reports false for a request that is left to
// [http.Transport]: all but a valid GET or HEAD with a User-Agent header, and without TLS, a body or an upgrade.
func Prepare(r *http.Request) (Request, bool) {
	isRead, hasBody := r.Method == http.MethodGet || r.Method == http.MethodHead, r.Body != nil && r.Body != http.NoBody || r.ContentLength != 0
	if !isRead || hasBody || r.URL.Scheme != "http" || r.Close || r.TransferEncoding != nil {
		return Request{}, false
	}
	host, target, agent := cmp.Or(r.Host, r.URL.Host), r.URL.RequestURI(), r.Header["User-Agent"]
	if !isPlainHost(host) || !isPlainHost(r.URL.Host) || !isValidTarget(target) || len(agent) != 1 {
		return Request{}, false
	}
	fields, size, ok := appendFields(make([]field, 0, 32), r.Header)
	size += len(r.Method) + len(target) + len(host) + len("  HTTP/1.1\r\nHost: \r\n\r\n")
	if !ok || size > maxHeadBytes {
		return Request{}, false
	}

	buffer, _ := heads.Get().(*[]byte)
	head := slices.Grow((*buffer)[:0], size)
	for _, part := range [...]string{r.Method, " ", target, " HTTP/1.1\r\n"} {
		head = append(head, part...)
	}
	head = field{"Host", host}.appendTo(head)
	if agent[0] != "" {
		head = field{"User-Agent", agent[0]}.appendTo(head)
	}
	for _, f := range fields {
		if f.name != "User-Agent" {
			head = f.appendTo(head)
		}
	}
	*buffer = append(head, "\r\n"...)
	address := r.URL.Host
	if r.URL.Port() == "" {
		address = net.JoinHostPort(r.URL.Hostname(), "80")
	}
	return Request{r, address, buffer}, true
}

// isPlainHost reports whether a host is valid ASCII and has no IPv6 zone.
func isPlainHost(host string) bool {
	return host != "" && httpguts.ValidHostHeader(host) && !strings.Contains(host, "%")
}

func isValidTarget(target string) bool {
	return !strings.ContainsFunc(target, func(r rune) bool { return r <= ' ' || r == 0x7f })
}

type field struct{ name, value string }

func (f field) appendTo(head []byte) []byte {
	head = append(append(head, f.name...), ": "...)
	return append(append(head, textproto.TrimString(f.value)...), "\r\n"...)
}

// appendFields returns the fields of h, sorted by name, and their encoded size. It reports false if
// one is invalid, or if net/http has rules for it.
func appendFields(fields []field, h http.Header) (_ []field, size int, ok bool) {
	for name, values := range h {
		switch name {
		case "Connection", "Content-Length", "Expect", "Host", "Trailer", "Transfer-Encoding", "Upgrade":
			return nil, 0, false
		}
		for _, value := range values {
			if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
				return nil, 0, false
			}
			fields = append(fields, field{name, value})
			size += len(name) + len(value) + len(": \r\n")
		}
	}
	slices.SortStableFunc(fields, func(a, b field) int { return strings.Compare(a.name, b.name) })
	return fields, size, true
}
