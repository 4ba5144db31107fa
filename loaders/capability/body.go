package capability

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/cocache/cocache/loaders/internal/guestresult"
)

const (
	maxCodings = 5
	// maxPrealloc bounds the memory that a Content-Length alone can claim.
	maxPrealloc = 64 << 10
	// A redirect's body is read within these limits to keep its connection reusable.
	maxDrainBytes = 16 << 10
	maxDrainTime  = 50 * time.Millisecond
)

// readBody returns the decoded body, and removes the headers that describe its
// encoded form. It reads the whole body before decoding, so that a slow origin
// cannot keep a decoder's window allocated.
func (b *FetchBudget) readBody(ctx context.Context, resp *http.Response) ([]byte, error) {
	if resp.Request.Method == http.MethodHead || resp.StatusCode == http.StatusNoContent || resp.StatusCode == http.StatusNotModified {
		return []byte{}, nil
	}
	codings := guestresult.CodingOf(resp.Header)
	if len(codings) > maxCodings {
		return nil, fmt.Errorf("the response has %d content codings; the limit is %d", len(codings), maxCodings)
	}
	if len(codings) == 0 && resp.ContentLength > b.f.maxBytes {
		return nil, b.overBytes()
	}
	body, err := b.readAll(ctx, resp.Body, bodySize{bytes: resp.ContentLength, isExact: true}, len(codings) > 0)
	if err != nil {
		return nil, fmt.Errorf("read response body: %w", err)
	}
	if len(codings) == 0 || len(body) == 0 {
		return body, nil
	}
	for i, coding := range slices.Backward(codings) {
		if body, err = b.decode(ctx, coding, body, i > 0); err != nil {
			return nil, fmt.Errorf("decode %s response body: %w", coding, err)
		}
	}
	resp.Header.Del("Content-Encoding")
	resp.Header.Del("Content-Length")
	resp.Uncompressed = true
	return body, nil
}

func (b *FetchBudget) decode(ctx context.Context, coding string, data []byte, stillEncoded bool) ([]byte, error) {
	if guestresult.HasLargeWindow(coding) {
		return b.decodeInTurns(ctx, coding, data, stillEncoded)
	}
	r, err := guestresult.OpenDecoder(coding, data)
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }()
	return b.readAll(ctx, r, bodySize{bytes: 4 * int64(len(data))}, stillEncoded)
}

// bodySize is what is known about the size of a body before it is read.
type bodySize struct {
	bytes   int64 // negative if nothing is
	isExact bool
}

// readAll reads r to its end and charges the budget as the bytes arrive. A body of exact size gets its whole
// buffer, and the memory for that, once maxPrealloc bytes have arrived.
func (b *FetchBudget) readAll(ctx context.Context, r io.Reader, expected bodySize, encoded bool) ([]byte, error) {
	var reserved int64
	reserveUpTo := func(total int64) error {
		more := total - reserved
		if b.memory == nil || more <= 0 {
			return nil
		}
		reserved = total
		return b.memory.Reserve(ctx, more)
	}
	data := make([]byte, 0, min(max(expected.bytes+1, bytes.MinRead), maxPrealloc))
	for {
		if len(data) == cap(data) {
			// Doubling copies far less than append's growth. The hint avoids a last step that is mostly unused.
			size := 2 * int64(len(data))
			if expected.bytes >= int64(len(data)) {
				size = min(size, expected.bytes+1)
			}
			if expected.isExact && expected.bytes > size && b.mayPrepay(expected.bytes) {
				if err := reserveUpTo(expected.bytes); err != nil {
					return nil, err
				}
				size = expected.bytes + 1
			}
			data = append(make([]byte, 0, size), data...)
		}
		n, err := r.Read(data[len(data):cap(data)])
		if over := b.takeBytes(int64(n), encoded); over != nil {
			return nil, over
		}
		data = data[:len(data)+n]
		if err := reserveUpTo(int64(len(data))); err != nil {
			return nil, err
		}
		if err = endOfBody(ctx, err); err == io.EOF {
			return data, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// mayPrepay reports whether a body may get its memory before it has arrived. An origin may never send it,
// so all such bodies of a load together stay within its limit of bytes.
func (b *FetchBudget) mayPrepay(bytes int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	fits := bytes <= b.f.maxBytes-b.prepaid
	if fits {
		b.prepaid += bytes
	}
	return fits
}

// endOfBody replaces io.EOF with the reason why a request has ended. An origin may react to a canceled
// request by ending its response in good order, and a part of a body would then pass for the whole.
func endOfBody(ctx context.Context, err error) error {
	if err == io.EOF && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

func drain(body io.ReadCloser) {
	timer := time.AfterFunc(maxDrainTime, func() { _ = body.Close() })
	defer timer.Stop()
	_, _ = io.CopyN(io.Discard, body, maxDrainBytes) // a failure only costs the connection
}
