package capability

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"

	"github.com/cocache/cocache/internal/httpfield"
)

const (
	maxCodings    = 5
	maxZstdWindow = 8 << 20 // RFC 9659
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
	codings := contentCodings(resp.Header)
	if len(codings) > maxCodings {
		return nil, fmt.Errorf("the response has %d content codings; the limit is %d", len(codings), maxCodings)
	}
	if len(codings) == 0 && resp.ContentLength > b.f.maxBytes {
		return nil, b.overBytes()
	}
	body, err := b.readAll(ctx, resp.Body, resp.ContentLength, len(codings) > 0)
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
	return body, nil
}

// contentCodings lists the codings in the order in which they were applied. As in
// the Fetch Standard, a body with an unknown coding is not decoded.
func contentCodings(h http.Header) []string {
	var codings []string
	for name := range httpfield.Members(h["Content-Encoding"]) {
		switch name = strings.ToLower(name); {
		case decoders[name] != nil:
			codings = append(codings, name)
		case name != "identity":
			return nil
		}
	}
	return codings
}

func (b *FetchBudget) decode(ctx context.Context, coding string, data []byte, stillEncoded bool) ([]byte, error) {
	r, err := decoders[coding](data)
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }()
	return b.readAll(ctx, r, 4*int64(len(data)), stillEncoded)
}

// readAll reads r to its end and charges the budget as the bytes arrive.
func (b *FetchBudget) readAll(ctx context.Context, r io.Reader, sizeHint int64, encoded bool) ([]byte, error) {
	data := make([]byte, 0, min(max(sizeHint+1, bytes.MinRead), maxPrealloc))
	for {
		if len(data) == cap(data) {
			// Doubling copies far less than append's growth. The hint avoids a last step that is mostly unused.
			size := 2 * int64(len(data))
			if sizeHint >= int64(len(data)) {
				size = min(size, sizeHint+1)
			}
			data = append(make([]byte, 0, size), data...)
		}
		n, err := r.Read(data[len(data):cap(data)])
		if over := b.takeBytes(int64(n), encoded); over != nil {
			return nil, over
		}
		if b.memory != nil && n > 0 {
			if err := b.memory.Reserve(ctx, int64(n)); err != nil {
				return nil, err
			}
		}
		data = data[:len(data)+n]
		if err == io.EOF {
			return data, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

func drain(body io.ReadCloser) {
	timer := time.AfterFunc(maxDrainTime, func() { _ = body.Close() })
	defer timer.Stop()
	_, _ = io.CopyN(io.Discard, body, maxDrainBytes) // a failure only costs the connection
}

var decoders = map[string]func([]byte) (io.ReadCloser, error){
	"gzip": openGzip, "x-gzip": openGzip, "deflate": openDeflate, "br": openBrotli, "zstd": openZstd,
}

var gzipReaders = sync.Pool{New: func() any { return new(gzipReader) }}

type gzipReader struct{ gzip.Reader }

func openGzip(data []byte) (io.ReadCloser, error) {
	r := gzipReaders.Get().(*gzipReader)
	return r, r.Reset(bytes.NewReader(data))
}

// Read ignores padding after a complete member, as browsers do.
func (r *gzipReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if errors.Is(err, gzip.ErrHeader) {
		err = io.EOF
	}
	return n, err
}

func (r *gzipReader) Close() error {
	gzipReaders.Put(r)
	return nil
}

// openDeflate also accepts a stream without the zlib wrapper, which some servers send.
func openDeflate(data []byte) (io.ReadCloser, error) {
	r, err := zlib.NewReader(bytes.NewReader(data))
	if errors.Is(err, zlib.ErrHeader) {
		return flate.NewReader(bytes.NewReader(data)), nil
	}
	return r, err
}

func openBrotli(data []byte) (io.ReadCloser, error) {
	return io.NopCloser(brotli.NewReader(bytes.NewReader(data))), nil
}

func openZstd(data []byte) (io.ReadCloser, error) {
	r, err := zstd.NewReader(bytes.NewReader(data), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
	if err != nil {
		return nil, err
	}
	return r.IOReadCloser(), nil
}
