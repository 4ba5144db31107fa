// Package respond writes a cached value as an HTTP response, for the key API and for routes.
//
// It selects the coding, evaluates the preconditions and the range in the order of RFC 9110,
// section 13.2.2, and sends the cache's own memory without copying it.
package respond

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unsafe"

	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/policy"
)

// Value is the result of a read.
type Value struct {
	Namespace *directory.Namespace
	Key       string
	// Found is an ordinary value or a complete response. A marker gives 502.
	Found cache.Lookup
	// Allow selects the stored header fields to send, by their canonical names. nil allows all.
	Allow func(name string) bool
	// IgnoreRange sends the whole body, whatever the request's Range header says.
	IgnoreRange bool
	// DiskLength must be set if Found is a descriptor, which otherwise gives 502. It is -1 if the length is unknown.
	// The caller sends the Span of the body after Send.
	DiskLength *int64
}

// Write answers r with v. Headers that are already set on w replace the stored ones, except that Vary,
// Via and Cache-Status are added to them. So is cacheStatus, unless it is empty.
func Write(w http.ResponseWriter, r *http.Request, v Value, cacheStatus string) {
	var p Plan
	p.Prepare(r.Method, httpfield.HeaderOf(w, r), v)
	p.Begin(w)
	p.SetFields()
	p.Add("Cache-Status", cacheStatus)
	p.Send(w)
}

// Plan is a response that has been decided but not yet written, for a caller that reports a failed
// precondition in its own format, or adds fields. Call Prepare, Begin, SetFields and Send in this order.
type Plan struct {
	Status int
	// ETag is that of the selected coding. It is empty if the stored status is not 2xx.
	ETag string
	// Stored is the stored response. For an ordinary value, it has status 200 and no fields.
	Stored httpvalue.Response

	value        Value
	isResponse   bool
	isHead       bool
	fields       summary
	body         string
	start, size  int64  // of what is sent of the selected representation; size is -1 if it is unknown
	contentRange string // for the statuses 206 and 416
	negotiated   bool   // the coding depends on Accept-Encoding
	gzipped      bool
	out          headerWriter
}

// summary has the stored fields that decide the response.
type summary struct {
	count                    int
	etag, lastModified, date string
	typed                    bool
	hasCacheControl          bool
}

func summarize(r httpvalue.Response) (s summary) {
	for name, value := range r.Fields() {
		s.count++
		switch name {
		case "Etag":
			s.etag = value
		case "Last-Modified":
			s.lastModified = value
		case "Date":
			s.date = value
		case "Content-Type":
			s.typed = true
		case "Cache-Control":
			s.hasCacheControl = s.hasCacheControl || value != ""
		}
	}
	return s
}

// Prepare decides how to answer a request with v. p must be zero.
func (p *Plan) Prepare(method string, h httpfield.Header, v Value) {
	p.value, p.isHead = v, method == http.MethodHead
	p.Stored.Status, p.Stored.Body = http.StatusOK, v.Found.Value
	if v.Found.ContentType == httpvalue.ContentType {
		stored, err := httpvalue.Parse(v.Found.Value)
		if err != nil || stored.Kind != httpvalue.Complete && (stored.Kind != httpvalue.OnDisk || v.DiskLength == nil) {
			stored = httpvalue.Response{Meta: httpvalue.Meta{Kind: httpvalue.Pass, Status: http.StatusBadGateway, Received: time.Now()}}
		}
		p.Stored, p.isResponse, p.fields = stored, true, summarize(stored)
	}
	p.Status, p.body = p.Stored.Status, p.Stored.Body
	if p.Stored.Kind == httpvalue.OnDisk { // hashing or compressing it would have to read all of it
		p.ETag, p.size = p.fields.etag, *v.DiskLength
	} else {
		p.selectRepresentation(h)
		p.size = int64(len(p.body))
	}
	if p.Status >= http.StatusMultipleChoices {
		return
	}
	if status := p.preconditions(h); status != 0 {
		p.Status, p.size = status, 0
	} else if p.wantsRange(h) {
		p.selectRange(h.Lines("Range")[0])
	}
}

// Span returns which bytes of the body the response has. size is -1 for all of a body of unknown length.
func (p *Plan) Span() (start, size int64) {
	if !p.hasBody() || p.isHead {
		return 0, 0
	}
	return p.start, p.size
}

// Refused reports whether the request's precondition or range failed.
func (p *Plan) Refused() bool {
	return p.Status != p.Stored.Status && p.Status >= http.StatusBadRequest
}

// HasCacheControl reports whether the stored response has that field.
func (p *Plan) HasCacheControl() bool { return p.fields.hasCacheControl }

// Begin starts the response. The rest is fastest while w has no headers.
func (p *Plan) Begin(w http.ResponseWriter) {
	p.out.header = w.Header()
	if p.Status < http.StatusMultipleChoices && p.Stored.IsSendable() {
		p.out.direct = httpfield.WriterOf(w)
	}
	if p.out.direct == nil {
		const usuallyAdded = 8
		p.out.values = make([]string, 0, p.fields.count+usuallyAdded)
	}
}

// Add sends a field of the caller's, unless its value is empty. Before SetFields, the name must be none
// that SetFields sends, except Vary.
func (p *Plan) Add(name, value string) {
	switch {
	case value == "":
	case p.out.header[name] != nil, !isOneLine(value):
		p.out.header[name] = append(slices.Clip(p.out.header[name]), value)
	default:
		p.out.set(name, value)
	}
}

// isOneLine reports whether a value can bypass the header map, from which the server would clean it.
func isOneLine(value string) bool {
	return strings.IndexByte(value, '\n') < 0 && strings.IndexByte(value, '\r') < 0
}

// SetFields adds the stored fields, and those that describe the response.
func (p *Plan) SetFields() {
	h := &p.out
	if p.Refused() {
		h.header["Cache-Control"] = []string{"no-store"}
	} else {
		p.describe(h)
	}
	if p.ETag != "" {
		h.replace("Etag", p.ETag)
	}
	if p.contentRange != "" {
		h.replace("Content-Range", p.contentRange)
	}
	if p.hasBody() && p.size >= 0 {
		h.replace("Content-Length", strconv.FormatInt(p.size, 10))
	}
}

func (p *Plan) hasBody() bool {
	return p.Status != http.StatusNotModified && p.Status != http.StatusNoContent
}

// Send completes the response, and returns how much of its body was written.
func (p *Plan) Send(w http.ResponseWriter) (bytes int) {
	w.WriteHeader(p.Status)
	if p.hasBody() && !p.isHead && p.Stored.Kind != httpvalue.OnDisk {
		body := p.body[p.start:][:p.size]
		// Write only reads its argument. WriteString would make net/http copy the value and
		// send it in pieces of 4 KiB. After a failure the server closes the connection.
		bytes, _ = w.Write(unsafe.Slice(unsafe.StringData(body), len(body)))
	}
	return bytes
}

// describe adds the fields that describe the selected representation.
func (p *Plan) describe(h *headerWriter) {
	_, typed := h.header["Content-Type"]
	varies := p.negotiated && variesByCoding(h.header["Vary"]...)
	if p.isResponse {
		varies = p.copyFields(h) || varies
		h.replace("Age", strconv.FormatInt(int64(p.Stored.Age(time.Now())/time.Second), 10))
	}
	if p.negotiated && !varies {
		p.Add("Vary", "Accept-Encoding")
	}
	switch {
	case p.Status == http.StatusNotModified:
		return
	case typed, p.fields.typed:
	case p.isResponse:
		h.header["Content-Type"] = nil // or the server would guess one
	default:
		p.Add("Content-Type", p.value.contentType())
	}
	if p.gzipped {
		h.replace("Content-Encoding", "gzip")
	}
}

// copyFields adds the stored fields, which are sorted by name. It reports whether they say that a
// negotiated coding depends on Accept-Encoding.
func (p *Plan) copyFields(h *headerWriter) (varies bool) {
	var current string
	var skip bool
	var own []string // the caller's values, which follow the stored ones
	finish := func() {
		if !skip && own != nil && h.direct == nil {
			h.header[current] = append(h.header[current], own...)
		}
	}
	for name, value := range p.Stored.Fields() {
		if p.negotiated && name == "Vary" && p.sends(name) {
			varies = varies || variesByCoding(value)
		}
		if name == current {
			if !skip {
				h.add(name, value)
			}
			continue
		}
		finish()
		current, own = name, h.header[name]
		isList := name == "Vary" || name == "Via" || name == "Cache-Status"
		if skip = own != nil && !isList || !p.sends(name); !skip {
			h.set(name, value)
		}
	}
	finish()
	return varies
}

// sends reports whether a stored field applies to this response.
func (p *Plan) sends(name string) bool {
	switch {
	case p.value.Allow != nil && !p.value.Allow(name):
		return false
	case name == "Etag" && p.ETag != "", name == "Content-Range" && p.contentRange != "": // Write adds its own
		return false
	case p.Status == http.StatusNotModified:
		return name != "Content-Type" && name != "Content-Encoding" && !httpvalue.IsDigest(name)
	case p.gzipped || p.Status == http.StatusPartialContent:
		return !httpvalue.IsDigest(name)
	}
	return true
}

// contentType returns the type of an ordinary value.
func (v *Value) contentType() string {
	c := v.Namespace.CodecOf()
	if c == policy.Raw && v.Found.ContentType != "" {
		return v.Found.ContentType
	}
	return codec.ContentType(c)
}

// headerWriter adds fields to a response. Names must be canonical.
type headerWriter struct {
	header http.Header
	direct httpfield.Writer // takes the fields in place of header, if the response has one
	values []string         // of all fields in header, which saves an allocation for each
}

func (h *headerWriter) set(name, value string) {
	if h.direct != nil {
		h.direct.WriteField(name, value)
		return
	}
	h.values = append(h.values, value)
	h.header[name] = slices.Clip(h.values[len(h.values)-1:])
}

// replace sets a field that the caller may have set too.
func (h *headerWriter) replace(name, value string) {
	delete(h.header, name)
	h.set(name, value)
}

func (h *headerWriter) add(name, value string) {
	if have := h.header[name]; have != nil && h.direct == nil {
		h.header[name] = append(slices.Clip(have), value)
	} else {
		h.set(name, value)
	}
}
