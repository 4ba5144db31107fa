// Package respond writes a cached value as an HTTP response, for the key API and for routes.
//
// It selects the coding, evaluates the preconditions and the range in the order of RFC 9110,
// section 13.2.2, and sends the cache's own memory without copying it.
package respond

import (
	"net/http"
	"slices"
	"strconv"
	"time"
	"unsafe"

	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/codec"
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
}

// Write answers r with v and returns the status. Headers that are already set on w replace the
// stored ones, except that Vary, Via and Cache-Status are added to them.
func Write(w http.ResponseWriter, r *http.Request, v Value) int {
	var p Plan
	p.Prepare(r, v)
	p.Write(w)
	return p.Status
}

// Plan is a response that has been decided but not yet written, for a caller that reports a failed
// precondition in its own format.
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
	contentRange string // for the statuses 206 and 416
	negotiated   bool   // the coding depends on Accept-Encoding
	gzipped      bool
}

// summary has the stored fields that decide the response.
type summary struct {
	count                    int
	etag, lastModified, date string
	fixedCoding              bool // the body has a coding already, or must not get one
	variesByCoding           bool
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
		case "Content-Encoding":
			s.fixedCoding = true
		case "Content-Type":
			s.typed = true
		case "Vary":
			s.variesByCoding = s.variesByCoding || variesByCoding(value)
		case "Cache-Control":
			s.hasCacheControl = s.hasCacheControl || value != ""
			s.fixedCoding = s.fixedCoding || httpfield.HasDirective("no-transform", value)
		}
	}
	return s
}

// Prepare decides how to answer r with v. p must be zero.
func (p *Plan) Prepare(r *http.Request, v Value) {
	p.value, p.isHead = v, r.Method == http.MethodHead
	p.Stored.Status, p.Stored.Body = http.StatusOK, v.Found.Value
	if v.Found.ContentType == httpvalue.ContentType {
		stored, err := httpvalue.Parse(v.Found.Value)
		if err != nil || stored.Kind != httpvalue.Complete {
			stored = httpvalue.Response{Meta: httpvalue.Meta{Kind: httpvalue.Pass, Status: http.StatusBadGateway, Received: time.Now()}}
		}
		p.Stored, p.isResponse, p.fields = stored, true, summarize(stored)
	}
	p.Status, p.body = p.Stored.Status, p.Stored.Body
	p.selectRepresentation(r)
	if p.Status >= http.StatusMultipleChoices {
		return
	}
	if status := p.preconditions(r.Header); status != 0 {
		p.Status, p.body = status, ""
	} else if p.wantsRange(r) {
		p.selectRange(r.Header["Range"][0])
	}
}

// Refused reports whether the request's precondition or range failed.
func (p *Plan) Refused() bool {
	return p.Status != p.Stored.Status && p.Status >= http.StatusBadRequest
}

// HasCacheControl reports whether the stored response has that field.
func (p *Plan) HasCacheControl() bool { return p.fields.hasCacheControl }

// Write sends the response.
func (p *Plan) Write(w http.ResponseWriter) {
	p.SetFields(w)
	p.Send(w)
}

// SetFields is the first half of Write. It is fastest while w has no headers.
func (p *Plan) SetFields(w http.ResponseWriter) {
	h := headerWriter{header: w.Header()}
	if p.Status < http.StatusMultipleChoices && p.Stored.IsSendable() {
		h.direct = httpfield.WriterOf(w)
	}
	if h.direct == nil {
		const computed = 7 // the most fields that are added to the stored ones
		h.values = make([]string, 0, p.fields.count+computed)
	}
	if p.Refused() {
		h.header["Cache-Control"] = []string{"no-store"}
	} else {
		p.describe(&h)
	}
	if p.ETag != "" {
		h.replace("Etag", p.ETag)
	}
	if p.contentRange != "" {
		h.replace("Content-Range", p.contentRange)
	}
	if p.hasBody() {
		h.replace("Content-Length", strconv.Itoa(len(p.body)))
	}
}

func (p *Plan) hasBody() bool {
	return p.Status != http.StatusNotModified && p.Status != http.StatusNoContent
}

// Send is the second half of Write.
func (p *Plan) Send(w http.ResponseWriter) {
	w.WriteHeader(p.Status)
	if p.hasBody() && !p.isHead {
		// Write only reads its argument. WriteString would make net/http copy the value and
		// send it in pieces of 4 KiB. After a failure the server closes the connection.
		_, _ = w.Write(unsafe.Slice(unsafe.StringData(p.body), len(p.body)))
	}
}

// describe adds the fields that describe the selected representation.
func (p *Plan) describe(h *headerWriter) {
	_, typed := h.header["Content-Type"]
	varies := p.fields.variesByCoding || variesByCoding(h.header["Vary"]...)
	if p.isResponse {
		p.copyFields(h)
		h.replace("Age", strconv.FormatInt(int64(p.Stored.Age(time.Now())/time.Second), 10))
	}
	if p.negotiated && !varies {
		h.header["Vary"] = append(slices.Clip(h.header["Vary"]), "Accept-Encoding")
	}
	switch {
	case p.Status == http.StatusNotModified:
		return
	case typed, p.fields.typed:
	case p.isResponse:
		h.header["Content-Type"] = nil // or the server would guess one
	default:
		h.set("Content-Type", p.value.contentType())
	}
	if p.gzipped {
		h.replace("Content-Encoding", "gzip")
	}
}

// copyFields adds the stored fields, which are sorted by name.
func (p *Plan) copyFields(h *headerWriter) {
	var current string
	var skip bool
	var own []string // the caller's values, which follow the stored ones
	finish := func() {
		if !skip && own != nil && h.direct == nil {
			h.header[current] = append(h.header[current], own...)
		}
	}
	for name, value := range p.Stored.Fields() {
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
func (v Value) contentType() string {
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
