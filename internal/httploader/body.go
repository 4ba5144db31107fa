package httploader

import (
	"bytes"
	"context"
	"io"
	"slices"
	"time"
)

// smallBody is the size up to which a body of known length is simply awaited.
const smallBody = 32 << 10

// buffer reads the body into memory. whole is false if it exceeds limit, or takes more than half of
// the time that ctx has left. In either case, r.Body then yields the body from its start.
func (r *Response) buffer(ctx context.Context, limit int64) (body []byte, whole bool, err error) {
	source := r.Body
	var rest io.Reader = source
	switch {
	case r.ContentLength > limit:
		return nil, false, nil
	case r.ContentLength >= 0 && r.ContentLength <= smallBody:
		body = make([]byte, r.ContentLength)
		_, err = io.ReadFull(source, body)
		whole = true
	default:
		patient := &patientReader{source: source, results: make(chan chunk, 1)}
		if deadline, ok := ctx.Deadline(); ok {
			timer := time.NewTimer(time.Until(deadline) / 2)
			defer timer.Stop()
			patient.giveUp = timer.C
		}
		body, whole, err = patient.collect(r.ContentLength, limit)
		rest = patient
	}
	r.Body = readCloser{io.MultiReader(bytes.NewReader(body), rest), source}
	return body, whole, err
}

type readCloser struct {
	io.Reader
	io.Closer
}

// patientReader lets a load stop waiting for a body without aborting it. The read that is pending
// then goes on, and ends at the latest when the response is closed.
type patientReader struct {
	source  io.Reader
	giveUp  <-chan time.Time
	results chan chunk
	pending bool
	unread  chunk // what remains of the pending read, once it has finished
}

type chunk struct {
	data []byte
	err  error
}

// collect reads until the end, until it has more than limit bytes, or until it gives up. size is
// the body's length, or negative.
func (p *patientReader) collect(size, limit int64) (body []byte, whole bool, err error) {
	body = make([]byte, 0, max(size+1, 4<<10))
	for int64(len(body)) <= limit {
		if len(body) == cap(body) {
			body = slices.Grow(body, int(min(int64(len(body)), limit+1-int64(len(body)))))
		}
		go func(free []byte) {
			n, err := p.source.Read(free)
			p.results <- chunk{free[:n], err}
		}(body[len(body):cap(body)])
		select {
		case read := <-p.results:
			if body = body[:len(body)+len(read.data)]; read.err == io.EOF {
				return body, true, nil
			} else if read.err != nil {
				return nil, false, read.err
			}
		case <-p.giveUp:
			p.pending = true
			return body, false, nil
		}
	}
	return body, false, nil
}

// Read continues where collect stopped.
func (p *patientReader) Read(b []byte) (int, error) {
	if p.pending {
		p.unread, p.pending = <-p.results, false
	}
	if n := copy(b, p.unread.data); n > 0 {
		p.unread.data = p.unread.data[n:]
		return n, nil
	}
	if p.unread.err != nil {
		return 0, p.unread.err
	}
	return p.source.Read(b)
}
