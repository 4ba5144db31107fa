package httpserver

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"net/textproto"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/internal/net/sendfile"
)

// response is the http.ResponseWriter of a connection. A response that fits the buffer, or
// whose body is one Write, takes one system call.
type response struct {
	conn   *conn
	header http.Header
	out    bytes.Buffer // the head and framing that have not been sent, or a whole small response
	fields []byte       // those of WriteField, until the status is known
	body   []byte       // body bytes that have not been sent
	date   dateCache
	responseState
}

// responseState is the part of a response that is reset for each request.
type responseState struct {
	ctx         *requestContext
	requestBody *requestBody // nil if there is none
	isHead      bool
	status      int   // 0 until WriteHeader
	length      int64 // the declared Content-Length, or -1
	written     int64
	sniff       bool // the handler left Content-Type to the server
	dated       bool // WriteField got Date
	headEnded   bool
	chunked     bool
	fullDuplex  bool  // the request body may still be read after the response has begun
	closing     bool  // the connection ends after this response
	err         error // of the first write that failed
}

func (w *response) begin(r *http.Request, ctx *requestContext, body *requestBody) {
	w.responseState = responseState{ctx: ctx, requestBody: body, isHead: r.Method == http.MethodHead, length: -1, closing: r.Close}
}

// finish sends the rest of the response and reports whether the connection can be reused.
func (w *response) finish() bool {
	w.WriteHeader(http.StatusOK)
	err := w.send(nil, true)
	truncated := w.sendsBody() && w.written != w.length && w.length >= 0
	reusable := err == nil && !truncated && !w.closing
	if reusable { // otherwise a goroutine that reads the request body may still set a deadline
		clear(w.header)
		w.responseState = responseState{}
	}
	return reusable
}

func (w *response) Header() http.Header { return w.header }

// ReleaseRequest says that nothing uses the request after the handler has returned.
func (w *response) ReleaseRequest() { w.conn.released = true }

// RequestNames serves [httpfield.HeaderOf].
func (w *response) RequestNames() httpfield.Names { return w.conn.fields.names }

// FieldWriter serves [httpfield.WriterOf].
func (w *response) FieldWriter() httpfield.Writer { return w }

// WriteField implements [httpfield.Writer].
func (w *response) WriteField(name, value string) {
	switch name {
	case "Content-Length":
		w.setLength(value)
		return
	case "Date":
		w.dated = true
	}
	w.fields = appendField(w.fields, name, value)
}

func appendField(out []byte, name, value string) []byte {
	return append(append(append(append(out, name...), ": "...), value...), "\r\n"...)
}

func (w *response) setLength(text string) {
	if length, err := strconv.ParseUint(text, 10, 63); err == nil {
		w.length = int64(length)
	}
}

// WriteHeader formats the handler's headers at once, so later changes have no effect.
func (w *response) WriteHeader(status int) {
	if w.status != 0 {
		return
	}
	if status < 100 || status == http.StatusSwitchingProtocols || status > 999 {
		panic(fmt.Sprintf("unsupported response status %d", status))
	}
	line := strconv.AppendInt(append(w.out.AvailableBuffer(), "HTTP/1.1 "...), int64(status), 10)
	w.out.Write(append(append(append(line, ' '), http.StatusText(status)...), "\r\n"...))
	if status < http.StatusOK {
		w.sendInterim()
		return
	}
	w.status = status
	w.sniff = len(w.fields) == 0
	w.out.Write(w.fields)
	w.fields = w.fields[:0]
	if len(w.header) > 0 {
		w.takeFramingHeaders()
		w.writeFields()
	}
	if _, set := w.header["Date"]; !set && !w.dated {
		w.out.Write(w.date.line(time.Now()))
	}
}

// writeFields is [http.Header.Write], with less work for values that need no cleaning.
func (w *response) writeFields() {
	names := make([]string, 0, 16)
	for name := range w.header {
		names = append(names, name)
	}
	slices.Sort(names)
	out := w.out.AvailableBuffer()
	for _, name := range names {
		for _, value := range w.header[name] {
			if !httpguts.ValidHeaderFieldName(name) || strings.IndexByte(value, '\r') >= 0 || strings.IndexByte(value, '\n') >= 0 {
				_ = w.header.Write(&w.out) // a bytes.Buffer never fails
				return
			}
			out = appendField(out, name, textproto.TrimString(value))
		}
	}
	w.out.Write(out)
}

// sendInterim completes and sends a 1xx response, such as Early Hints.
func (w *response) sendInterim() {
	_ = w.header.WriteSubset(&w.out, framingHeaders) // a bytes.Buffer never fails
	w.out.WriteString("\r\n")
	w.flushOut(w.out.Len(), nil)
}

var framingHeaders = map[string]bool{"Content-Length": true, "Transfer-Encoding": true}

// takeFramingHeaders removes the headers that endHead writes or the status forbids.
func (w *response) takeFramingHeaders() {
	h := w.header
	if values := h["Content-Length"]; len(values) > 0 {
		w.setLength(values[0])
		delete(h, "Content-Length")
	}
	if values := h["Connection"]; len(values) > 0 {
		w.closing = w.closing || values[0] == "close"
		delete(h, "Connection")
	}
	delete(h, "Transfer-Encoding")
	if w.status == http.StatusNotModified {
		delete(h, "Content-Type")
	}
	_, typed := h["Content-Type"]
	w.sniff = w.sniff && !typed && len(h["Content-Encoding"]) == 0
}

func (w *response) statusAllowsBody() bool {
	return w.status != http.StatusNoContent && w.status != http.StatusNotModified
}

func (w *response) sendsBody() bool { return w.statusAllowsBody() && !w.isHead }

func (w *response) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	switch {
	case len(p) == 0:
		return 0, nil
	case w.err != nil:
		return 0, w.err
	case !w.statusAllowsBody():
		return 0, http.ErrBodyNotAllowed
	}
	if w.written += int64(len(p)); w.length >= 0 && w.written > w.length {
		return 0, http.ErrContentLength
	}
	isWhole := int64(len(p)) == w.length && !w.headEnded && !w.isHead
	switch {
	case len(w.body)+len(p) > bufferSize:
		if err := w.send(p, false); err != nil {
			return 0, err
		}
	case isWhole && w.requestBody == nil: // the head depends on nothing further, which saves a copy
		w.endHead(p, false)
		w.out.Write(p)
	default:
		w.body = append(w.body, p...)
	}
	return len(p), nil
}

// SendFile implements [sendfile.Sender]. It leaves to Write a body that needs chunks or a guessed
// type, and bytes that the response must not have.
func (w *response) SendFile(file *os.File, n int64) (int64, error) {
	w.WriteHeader(http.StatusOK)
	socket, canSend := w.conn.socket.(sendfile.Sender)
	needsType := w.sniff && !w.headEnded
	if !canSend || needsType || !w.sendsBody() || w.written >= w.length {
		return 0, nil
	}
	if err := w.send(nil, false); err != nil {
		return 0, err
	}
	sent, err := socket.SendFile(file, min(n, w.length-w.written))
	w.written += sent
	if err != nil {
		w.err = err
		w.ctx.cancel()
	}
	return sent, err
}

// Flush implements http.Flusher.
func (w *response) Flush() { _ = w.FlushError() } // the next Write reports the error

// FlushError serves http.ResponseController.
func (w *response) FlushError() error {
	w.WriteHeader(http.StatusOK)
	return w.send(nil, false)
}

// SetReadDeadline serves http.ResponseController. The deadline is for the request body, so
// it is ignored once there is none left to read.
func (w *response) SetReadDeadline(deadline time.Time) error {
	if w.requestBody == nil || w.requestBody.ended() {
		return nil
	}
	return w.conn.socket.SetReadDeadline(deadline)
}

// SetWriteDeadline serves http.ResponseController. It may be called while a Write is blocked.
func (w *response) SetWriteDeadline(deadline time.Time) error {
	return w.conn.socket.SetWriteDeadline(deadline)
}

// EnableFullDuplex serves http.ResponseController. If the request body has not been read to its
// end when the response begins, the connection is not reused.
func (w *response) EnableFullDuplex() error {
	w.fullDuplex = true
	return nil
}

// endHead adds the headers that depend on the body, which begins with w.body and more.
func (w *response) endHead(more []byte, last bool) {
	w.headEnded = true
	// Skip the request body first: a client may not read before it has finished writing.
	if w.conn.server.dismissing.Load() || !w.closing && w.requestBody != nil && !w.requestBody.finish(w.fullDuplex) {
		w.closing = true
	}
	if w.closing {
		w.out.WriteString("Connection: close\r\n")
	}
	if w.sniff && w.written > 0 {
		const sniffed = 512 // bytes that DetectContentType considers
		w.out.WriteString("Content-Type: " + http.DetectContentType(append(w.body, more[:min(len(more), sniffed)]...)) + "\r\n")
	}
	if last && w.length < 0 && w.header["Trailer"] == nil && (!w.isHead || w.written > 0) {
		w.length = w.written
	}
	if w.length >= 0 && w.statusAllowsBody() {
		w.out.WriteString("Content-Length: ")
		w.writeInt(w.length, 10)
		w.out.WriteString("\r\n")
	} else if w.chunked = w.sendsBody(); w.chunked {
		w.out.WriteString("Transfer-Encoding: chunked\r\n")
	}
	w.out.WriteString("\r\n")
}

// send writes everything that is buffered, followed by more, which it does not copy. If last
// is set, more is empty and the response ends.
func (w *response) send(more []byte, last bool) error {
	if !w.headEnded {
		w.endHead(more, last)
	}
	if w.isHead {
		w.body, more = w.body[:0], nil
	}
	size := len(w.body) + len(more)
	isChunk := w.chunked && size > 0
	if isChunk {
		w.writeInt(int64(size), 16)
		w.out.WriteString("\r\n")
	}
	w.out.Write(w.body)
	split := w.out.Len() // where more belongs
	if isChunk {
		w.out.WriteString("\r\n")
	}
	if w.chunked && last {
		w.out.WriteString("0\r\n")
		w.writeTrailers()
		w.out.WriteString("\r\n")
	}
	w.flushOut(split, more)
	w.body = w.body[:0]
	return w.err
}

// writeTrailers writes the fields that the Trailer header announces, and those with [http.TrailerPrefix].
func (w *response) writeTrailers() {
	trailers := http.Header{}
	for name := range httpfield.Members(w.header["Trailer"]) {
		if httpguts.ValidTrailerHeader(name) {
			trailers[http.CanonicalHeaderKey(name)] = w.header.Values(name)
		}
	}
	for key, values := range w.header {
		if name, ok := strings.CutPrefix(key, http.TrailerPrefix); ok {
			trailers[name] = values
		}
	}
	_ = trailers.Write(&w.out) // a bytes.Buffer never fails
}

// flushOut writes and empties w.out, with more inserted at split.
func (w *response) flushOut(split int, more []byte) {
	if w.err == nil {
		if w.err = writeAround(w.conn.socket, w.out.Bytes(), split, more); w.err != nil {
			w.ctx.cancel()
		}
	}
	w.out.Reset()
}

func (w *response) writeInt(n int64, base int) {
	w.out.Write(strconv.AppendInt(w.out.AvailableBuffer(), n, base))
}

// buffersWriter is a connection that wraps a socket and still offers writev.
type buffersWriter interface {
	WriteBuffers(*net.Buffers) (int64, error)
}

// writeAround writes out with more inserted at split.
func writeAround(socket net.Conn, out []byte, split int, more []byte) (err error) {
	if len(more) == 0 {
		if len(out) > 0 {
			_, err = socket.Write(out)
		}
		return err
	}
	buffers := net.Buffers{out[:split], more}
	if split < len(out) {
		buffers = append(buffers, out[split:])
	}
	if vectored, ok := socket.(buffersWriter); ok {
		_, err = vectored.WriteBuffers(&buffers)
	} else {
		_, err = buffers.WriteTo(socket)
	}
	return err
}

// dateCache formats the Date header once per second.
type dateCache struct {
	second int64
	text   []byte
}

func (d *dateCache) line(now time.Time) []byte {
	if second := now.Unix(); second != d.second {
		d.second = second
		d.text = append(now.UTC().AppendFormat(append(d.text[:0], "Date: "...), http.TimeFormat), "\r\n"...)
	}
	return d.text
}
