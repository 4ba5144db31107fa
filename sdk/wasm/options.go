//go:build wasip1

package wasm

import (
	"math"
	"strconv"
	"time"
	"unsafe"
)

// Redirect says what to do with a response that points elsewhere.
type Redirect string

// The redirect modes.
const (
	RedirectFollow Redirect = "follow" // the default
	RedirectManual Redirect = "manual" // return that response
	RedirectError  Redirect = "error"  // fail with ErrFailed
)

// FetchOptions are the options of one request.
type FetchOptions struct {
	// Timeout limits the request with its redirects and the response's body. The request then fails with
	// ErrDeadline, and the load continues. Zero means none, and the shortest timeout is a millisecond.
	Timeout  time.Duration
	Redirect Redirect
	// Via lists the earlier URLs if the loader follows a redirect itself. The request then gets no
	// secret that it would not get with RedirectFollow.
	Via []string
}

// FetchWith is Fetch with options, and also returns trailers.
func FetchWith(r Request, o FetchOptions) (*Response, error) {
	p, err := StartFetchWith(r, o)
	if err != nil {
		return nil, err
	}
	defer func() { _ = p.Close() }()
	return p.Response()
}

// StartFetchWith is to FetchWith what StartFetch is to Fetch.
func StartFetchWith(r Request, o FetchOptions) (*Pending, error) {
	frame, options := r.frame(), o.lines()
	h := hostFetchWith(text(frame), uint32(len(frame)), text(options), uint32(len(options)))
	if h < 0 {
		return nil, hostError(h)
	}
	return &Pending{handle: h, details: hostedDetails{}}, nil
}

func (o *FetchOptions) lines() (lines string) {
	if o.Timeout != 0 {
		lines += line("timeout-ms: " + strconv.FormatInt(min(max(o.Timeout.Milliseconds(), 1), math.MaxUint32), 10))
	}
	if o.Redirect != "" {
		lines += line("redirect: " + string(o.Redirect))
	}
	for _, url := range o.Via {
		lines += line("via: " + url)
	}
	return lines
}

// hostedDetails is a type rather than a function, so that Pending stays comparable.
type hostedDetails struct{}

func (hostedDetails) add(p *Pending, r *Response) error {
	trailers, err := fill(func(buf unsafe.Pointer, room uint32) int32 { return hostTrailers(p.handle, buf, room) })
	if err != nil {
		return err
	}
	r.Trailer = fields(trailers)
	details, err := fill(func(buf unsafe.Pointer, room uint32) int32 { return hostDetails(p.handle, buf, room) })
	for _, field := range fields(details) {
		switch value := field[1]; field[0] {
		case "status-text":
			r.StatusText = value
		case "proto":
			r.Proto = value
		case "uncompressed":
			r.Uncompressed = value == "true"
		}
	}
	return err
}
