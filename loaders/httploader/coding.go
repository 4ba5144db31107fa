package httploader

// A response is stored in the coding in which it arrived, because its entity tag, its checksums and
// its ranges refer to those bytes. Most loads ask for no coding, and their response suits every client.

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/internal/recovery"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

const identity = "identity"

// knownCodings are those by which a response can vary.
var knownCodings = [...]string{"br", "deflate", "gzip", "zstd"}

// codings returns the known codings that the client accepts, or identity if there are none.
func (r *Request) codings() []string {
	var names []string
	for _, name := range knownCodings {
		if accepted, _ := httpfield.AcceptsCoding(r.forwarded("Accept-Encoding"), name); accepted {
			names = append(names, name)
		}
	}
	if names == nil {
		return []string{identity}
	}
	return names
}

// variesByCoding reports whether a response to a client's own Accept-Encoding suits only clients
// that accept the same codings. It is not ok if codings cannot tell those clients apart.
func (r *Request) variesByCoding(response http.Header) (varies, ok bool) {
	var accepted []string // most responses have no coding
	for name := range httpfield.Members(response["Content-Encoding"]) {
		name = strings.ToLower(name)
		if name == identity {
			continue
		}
		if accepted == nil {
			accepted = r.codings()
		}
		if !slices.Contains(accepted, name) {
			return false, false
		}
		varies = true
	}
	return varies, true
}

// prefersGzip reports whether a response that is too large for Redis may fit as gzip, which its client accepts.
// Origins also send Vary with files that they never compress, so the type must be a text.
func (d *load) prefersGzip(resp *Response) bool {
	mayAskAgain := !d.asSent && !d.asksForGzip && resp.confirmed == nil && !mayWorkOnce(d.request.target)
	isOffered := resp.StatusCode == http.StatusOK && resp.Header["Content-Encoding"] == nil &&
		httpguts.HeaderValuesContainsToken(resp.Header["Vary"], "Accept-Encoding") && isText(resp.Header.Get("Content-Type"))
	return mayAskAgain && isOffered && resp.ContentLength/httpvalue.MaxExpansion < d.config.MaxValueBytes && slices.Contains(d.request.codings(), "gzip")
}

func isText(contentType string) bool {
	mediaType, _, _ := strings.Cut(strings.ToLower(contentType), ";")
	hasSuffix := func(suffix string) bool { return strings.HasSuffix(strings.TrimSpace(mediaType), suffix) }
	return strings.HasPrefix(mediaType, "text/") || slices.ContainsFunc([]string{"json", "xml", "yaml", "javascript"}, hasSuffix)
}

// askForGzip closes resp, and loads its gzip form instead. That is stored as a variant.
func (d *load) askForGzip(ctx context.Context, resp *Response) (loader.Result, error) {
	resp.Close()
	d.asksForGzip = true
	return d.storeWhole(ctx)
}

// isGzipVariant reports whether e is gzip, and only for the clients that accept that.
func (e Entry) isGzipVariant() bool {
	return e.Get("Content-Encoding") == "gzip" && slices.Contains(allNames(e), "Accept-Encoding")
}

// isGzipped reports whether r's body needs checkGzip before it is stored. One that a 304 has confirmed has had that.
func (r *Response) isGzipped() bool {
	return r.confirmed == nil && httpvalue.EndsInGzip(r.Header["Content-Encoding"])
}

// checkGzip returns why the whole body of a response cannot be stored, or else io.EOF.
func checkGzip(resp *http.Response, body []byte, maxBytes int64) (Reason, error) {
	if len(body) == 0 && resp.StatusCode == http.StatusOK && resp.ContentLength < 0 { // it has ended before its first byte
		return Cacheable, io.ErrUnexpectedEOF
	}
	err := httpvalue.CheckGzip(body, maxBytes)
	if errors.Is(err, httpvalue.ErrTooLarge) {
		return ReasonTooLarge, io.EOF
	}
	return Cacheable, cmp.Or(err, io.EOF)
}

// checkedGzip is a body for a download, which fails at its end if checkGzip would refuse it. What decodes to
// more than the check allows is accepted.
type checkedGzip struct {
	io.ReadCloser
	checker *io.PipeWriter
	done    chan struct{}
	err     error // of the check; set before done is closed
}

func newCheckedGzip(body io.ReadCloser, maxBytes int64) *checkedGzip {
	copied, checker := io.Pipe()
	c := &checkedGzip{ReadCloser: body, checker: checker, done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.err = recovery.Run(nil, "check of a gzip body", func() error { return httpvalue.CheckGzipStream(copied, maxBytes) })
		_ = copied.Close()
	}()
	return c
}

func (c *checkedGzip) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	_, _ = c.checker.Write(p[:n]) // fails once the check has ended
	if err == io.EOF && c.finish() != nil && !errors.Is(c.err, httpvalue.ErrTooLarge) {
		err = c.err
	}
	return n, err
}

func (c *checkedGzip) finish() error {
	_ = c.checker.Close()
	<-c.done
	return c.err
}

func (c *checkedGzip) Close() error {
	_ = c.finish() // the body is abandoned, or Read has reported it
	return c.ReadCloser.Close()
}
