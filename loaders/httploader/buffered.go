package httploader

// This file builds values for readers that have only a key. They cannot stream, so they wait for
// room in the budget. A value counts toward the buffers.Holder of its context, or else while it is built.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/runtime/httpvalue"
)

// idleTolerance is how long an origin is trusted to keep a response that nobody reads.
const idleTolerance = time.Second

// Uncached returns the response to r, a PlainRequest, as a value for one reader, whether or not it could be stored.
// It requests the response unless resp already is that. A gzip body is decoded.
func (l *Loader) Uncached(ctx context.Context, r *Request, resp *Response) (value []byte, err error) {
	ctx, end := l.ensureHolder(ctx)
	defer end()
	b := &buffering{Loader: l, holder: buffers.HolderOf(ctx)}
	value, err = b.fetch(ctx, r, resp)
	if b.mayHaveTimedOut && ctx.Err() == nil { // the room stays, so this request does not wait for it again
		value, err = b.fetch(ctx, r, nil)
	}
	if err != nil {
		b.keep(nil)
		return nil, err
	}
	if !b.isGzip {
		b.keep(value)
		return value, nil
	}
	defer b.keep(nil)
	e, _ := EntryOf(string(value), httpvalue.ContentType)
	if value, err = l.decode(ctx, e); err != nil {
		return nil, l.unreadable(ctx, err)
	}
	return value, nil
}

// Decoded returns the value of e without gzip, or nil if e has no such coding or cannot be decoded.
// It fails only if ctx ends, or if the value gets no room.
func (l *Loader) Decoded(ctx context.Context, e Entry) ([]byte, error) {
	if !namesGzip(e.Get("Content-Encoding")) {
		return nil, nil
	}
	ctx, end := l.ensureHolder(ctx)
	defer end()
	if value, err := l.decode(ctx, e); err == nil || isFull(err) {
		return value, err
	}
	return nil, context.Cause(ctx)
}

func isFull(err error) bool { return errors.As(err, new(*buffers.FullError)) }

// ensureHolder gives ctx a Holder until end is called, unless it has one.
func (l *Loader) ensureHolder(ctx context.Context) (_ context.Context, end func()) {
	if buffers.HolderOf(ctx) != nil {
		return ctx, func() {}
	}
	h := buffers.NewHolder(l.config.Buffers, nil, nil)
	return buffers.WithHolder(ctx, h), h.End
}

func namesGzip(coding string) bool { return strings.Contains(strings.ToLower(coding), "gzip") }

// decode takes room for the largest value unless the result is small, because its size is unknown.
func (l *Loader) decode(ctx context.Context, e Entry) ([]byte, error) {
	b, header := &buffering{Loader: l, holder: buffers.HolderOf(ctx)}, e.Header()
	var value []byte
	err := httpvalue.ErrTooLarge
	if len(e.Body) <= buffers.Uncounted {
		value, err = httpvalue.Encode(e.Meta, header, []byte(e.Body), min(buffers.Uncounted, l.config.MaxValueBytes))
	}
	if errors.Is(err, httpvalue.ErrTooLarge) {
		if err = b.grow(ctx, l.config.MaxValueBytes); err == nil {
			value, err = httpvalue.Encode(e.Meta, header, []byte(e.Body), l.config.MaxValueBytes)
		}
	}
	b.keep(value)
	return value, err
}

// buffering is the state of one value that is being built.
type buffering struct {
	*Loader
	holder *buffers.Holder
	room   int64         // that holder has for this value
	waited time.Duration // for room, since the last response arrived
	isGzip bool
	// mayHaveTimedOut reports that the body broke off after the origin had been kept waiting.
	mayHaveTimedOut bool
}

// grow waits for room for a value of that size.
func (b *buffering) grow(ctx context.Context, size int64) error {
	began, more := time.Now(), max(size-b.room, 0)
	b.room += more
	err := b.holder.Reserve(ctx, more)
	b.waited += time.Since(began)
	return err
}

// keep leaves the room for value to the Holder, and returns the rest.
func (b *buffering) keep(value []byte) { b.holder.Return(b.room - int64(cap(value))) }

// fetch reads a response into a value, and closes it. The timeout excludes the waits for room.
func (b *buffering) fetch(reader context.Context, r *Request, resp *Response) (value []byte, err error) {
	ctx, cancel := context.WithCancelCause(reader)
	defer cancel(nil)
	if resp == nil {
		plain := Fill{request: *r}
		if resp, err = r.Send(ctx, makeWhole(plain.ownRequest()), r.asked); err != nil {
			return nil, err
		}
	}
	defer resp.Close()
	resp.CloseWith(ctx)
	began, limit := time.Now(), b.config.MaxValueBytes
	timer := time.AfterFunc(b.config.Timeout, func() { cancel(context.DeadlineExceeded) })
	defer timer.Stop()

	b.waited, b.isGzip = 0, namesGzip(resp.Header.Get("Content-Encoding"))
	value, err = httpvalue.Head(httpvalue.Meta{Status: resp.StatusCode, Received: resp.received}, resp.Header)
	size := min(int64(len(value)+firstCapacity), limit)
	if resp.ContentLength >= 0 {
		size = int64(len(value)) + min(resp.ContentLength, limit)
	}
	for ; err == nil; size = min(2*size, limit) {
		if max(size, int64(len(value))) > limit {
			return nil, b.unreadable(ctx, fmt.Errorf("%w: it has more than %d bytes with its headers; request it through a route, which caches large files on disk",
				httpvalue.ErrTooLarge, limit))
		}
		timer.Stop()
		if err = b.grow(ctx, size); err != nil {
			break
		}
		timer.Reset(b.config.Timeout + b.waited - time.Since(began))
		value, err = appendRead(append(make([]byte, 0, size+1), value...), resp.Body) // one more byte finds the end
	}
	switch {
	case err == io.EOF:
		return value, nil
	case b.waited >= idleTolerance && !isFull(err) && ctx.Err() == nil && !b.mayHaveTimedOut:
		b.mayHaveTimedOut = true
		return nil, err
	}
	return nil, b.unreadable(ctx, err)
}

// appendRead fills the capacity of value. It returns a nil error if it has done so.
func appendRead(value []byte, body io.Reader) (_ []byte, err error) {
	for err == nil && len(value) < cap(value) {
		var n int
		n, err = body.Read(value[len(value):cap(value)])
		value = value[:len(value)+n]
	}
	if err == io.EOF && len(value) == cap(value) {
		err = nil // the caller checks the limit, and reads the end again
	}
	return value, err
}

func (l *Loader) unreadable(ctx context.Context, err error) error {
	if isFull(err) { // which is not the origin's failure
		return err
	}
	return l.failure(ctx, fmt.Errorf("read the response of %s: %w", l.origin, err))
}
