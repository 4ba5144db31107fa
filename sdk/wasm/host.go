//go:build wasip1

package wasm

import (
	"errors"
	"io"
	"strconv"
	"strings"
	"unsafe"

	"github.com/cocache/cocache/sdk/abi"
)

// Errors that host functions return.
var (
	ErrNotFound    = errors.New("not found")
	ErrDenied      = errors.New("not allowed by the namespace's configuration")
	ErrLimit       = errors.New("namespace limit exceeded")
	ErrDeadline    = errors.New("deadline exceeded")
	ErrBadArgument = errors.New("bad argument")
	ErrFailed      = errors.New("failed")
	ErrRecursion   = errors.New("recursive namespace read")
)

func hostError(code int32) error {
	switch code {
	case abi.ErrNotFound:
		return ErrNotFound
	case abi.ErrDenied:
		return ErrDenied
	case abi.ErrLimit:
		return ErrLimit
	case abi.ErrDeadline:
		return ErrDeadline
	case abi.ErrBadArgument:
		return ErrBadArgument
	case abi.ErrRecursion:
		return ErrRecursion
	}
	return ErrFailed
}

// Level of a line in the namespace's log.
type Level uint32

// The levels.
const (
	LevelDebug = Level(abi.LevelDebug)
	LevelInfo  = Level(abi.LevelInfo)
	LevelWarn  = Level(abi.LevelWarn)
	LevelError = Level(abi.LevelError)
)

// Log writes one line to the namespace's log.
func Log(level Level, line string) { hostLog(uint32(level), text(line), uint32(len(line))) }

// Setting returns a value from loader.settings.
func Setting(name string) (string, bool) {
	s, err := fill(func(buf unsafe.Pointer, room uint32) int32 {
		return hostSetting(text(name), uint32(len(name)), buf, room)
	})
	return s, err == nil
}

// Secret returns a value from loader.secrets if it has expose: true.
func Secret(name string) (string, bool) {
	s, err := fill(func(buf unsafe.Pointer, room uint32) int32 {
		return hostSecret(text(name), uint32(len(name)), buf, room)
	})
	return s, err == nil
}

// Header returns a request header that the route lists in loader-headers. The name is not case-sensitive.
func Header(name string) (string, bool) {
	s, err := fill(func(buf unsafe.Pointer, room uint32) int32 {
		return hostRequestHeader(text(name), uint32(len(name)), buf, room)
	})
	return s, err == nil
}

// Traceparent returns the load's W3C traceparent header.
func Traceparent() (string, bool) {
	s, err := fill(hostTraceparent)
	return s, err == nil
}

// Request is an HTTP request.
type Request struct {
	Method string // GET when empty
	URL    string
	Header [][2]string
	Body   []byte
}

// Pending is a request or a read that the host performs. Close it when its
// bytes are not wanted; the end of the call closes it too.
type Pending struct {
	handle int32
	// details is nil without options, so that such a module imports only the functions that it calls.
	details interface {
		add(*Pending, *Response) error
	}
}

// Response is a whole HTTP response.
type Response struct {
	Status int
	URL    string // the one that answered, after redirects
	Header [][2]string
	Body   []byte

	// Only FetchWith and StartFetchWith set the remaining fields.

	Trailer      [][2]string // has Grpc-Status after a gRPC call
	StatusText   string      // such as "Not Found"
	Proto        string      // such as "HTTP/2.0"
	Uncompressed bool        // the host has decoded Body, and removed Content-Encoding and Content-Length
}

// Fetch performs a request.
func Fetch(r Request) (*Response, error) {
	p, err := StartFetch(r)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	return p.Response()
}

// StartFetch starts a request and returns at once, so that several can run
// concurrently.
func StartFetch(r Request) (*Pending, error) {
	frame := r.frame()
	h := hostFetch(text(frame), uint32(len(frame)))
	if h < 0 {
		return nil, hostError(h)
	}
	return &Pending{handle: h}, nil
}

func (r *Request) frame() string {
	var b strings.Builder
	method := r.Method
	if method == "" {
		method = "GET"
	}
	b.WriteString(line(method + " " + r.URL))
	for _, h := range r.Header {
		b.WriteString(line(h[0] + ": " + h[1]))
	}
	b.WriteByte('\n')
	b.Write(r.Body)
	return b.String()
}

// line ends a text. A carriage return does not end a line, so a key that is part of one cannot add a header.
func line(text string) string { return strings.ReplaceAll(text, "\n", "\r") + "\n" }

// Response waits for the response of a request.
func (p *Pending) Response() (*Response, error) {
	head, err := p.info()
	if err != nil {
		return nil, err
	}
	first, rest, _ := strings.Cut(head, "\n")
	status, url, _ := strings.Cut(first, " ")
	r := &Response{URL: url, Header: fields(rest)}
	if r.Status, err = strconv.Atoi(status); err != nil {
		return nil, ErrFailed
	}
	if p.details != nil {
		if err := p.details.add(p, r); err != nil {
			return nil, err
		}
	}
	r.Body, err = io.ReadAll(p)
	return r, err
}

// fields reads lines of `name: value`.
func fields(s string) [][2]string {
	var out [][2]string
	for line := range strings.Lines(s) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		out = append(out, [2]string{name, value})
	}
	return out
}

// Get reads a key of another namespace that the configuration allows;
// ErrNotFound when it does not exist there.
func Get(namespace, key string) ([]byte, error) {
	h := hostGet(text(namespace), uint32(len(namespace)), text(key), uint32(len(key)))
	if h < 0 {
		return nil, hostError(h)
	}
	p := &Pending{handle: h}
	defer p.Close()
	return io.ReadAll(p)
}

func (p *Pending) info() (string, error) {
	return fill(func(buf unsafe.Pointer, room uint32) int32 { return hostInfo(p.handle, buf, room) })
}

// Read implements io.Reader over the body or the value.
func (p *Pending) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	n := hostRead(p.handle, unsafe.Pointer(unsafe.SliceData(b)), uint32(len(b)))
	switch {
	case n < 0:
		return 0, hostError(n)
	case n == 0:
		return 0, io.EOF
	}
	return int(n), nil
}

// Fd returns a nonblocking WASI descriptor without data, which reaches its end once Response would not wait.
// Response stops all goroutines while it waits, so package nethttp reads this first.
func (p *Pending) Fd() uintptr { return uintptr(p.handle) }

// Close releases the handle and cancels a request that is still running.
func (p *Pending) Close() error {
	if n := hostClose(p.handle); n < 0 {
		return hostError(n)
	}
	return nil
}

func text(s string) unsafe.Pointer { return unsafe.Pointer(unsafe.StringData(s)) }

// fill calls a host function that fills a buffer, with a larger one when the
// first is too small.
func fill(call func(buf unsafe.Pointer, room uint32) int32) (string, error) {
	buf := make([]byte, 512)
	for {
		n := call(unsafe.Pointer(unsafe.SliceData(buf)), uint32(len(buf)))
		if n < 0 {
			return "", hostError(n)
		}
		if int(n) <= len(buf) {
			return string(buf[:n]), nil
		}
		buf = make([]byte, n)
	}
}
