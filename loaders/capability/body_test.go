package capability

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"context"
	"errors"
	"io"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
)

func compress(t *testing.T, formats string, data []byte) []byte {
	t.Helper()
	for format := range strings.FieldsSeq(formats) {
		var out bytes.Buffer
		var w io.WriteCloser
		switch format {
		case "gzip":
			w = gzip.NewWriter(&out)
		case "zlib":
			w = zlib.NewWriter(&out)
		case "flate":
			w, _ = flate.NewWriter(&out, flate.BestSpeed)
		case "br":
			w = brotli.NewWriter(&out)
		case "zstd":
			w, _ = zstd.NewWriter(&out)
		}
		if _, err := w.Write(data); err != nil || w.Close() != nil {
			t.Fatalf("compress with %s: %v", format, err)
		}
		data = out.Bytes()
	}
	return data
}

func TestContentCodings(t *testing.T) {
	srv := target(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Content-Encoding", r.Header.Get("Accept-Encoding"))
		_, _ = w.Write(body)
	})
	text := bytes.Repeat([]byte("0123456789"), 100)
	f := localFetcher(t, FetchConfig{MaxBytes: int64(len(text))}, srv)
	serve := func(coding string, body []byte) FetchRequest {
		return FetchRequest{Method: "POST", URL: srv.URL, Header: http.Header{"Accept-Encoding": {coding}}, Body: body}
	}
	for coding, formats := range map[string]string{
		"gzip": "gzip", "X-Gzip": "gzip", "deflate": "zlib", "Deflate": "flate", "br": "br", "zstd": "zstd", "gzip, identity, br": "gzip br",
	} {
		t.Run(coding, func(t *testing.T) {
			encoded := compress(t, formats, text)
			if r := mustFetch(t, f, serve(coding, encoded)); !bytes.Equal(r.Body, text) || r.Header.Get("Content-Encoding") != "" {
				t.Errorf("body %q, header %v", r.Body, r.Header)
			}
			if r := mustFetch(t, f, serve(coding, nil)); len(r.Body) != 0 {
				t.Errorf("empty body decoded to %q", r.Body)
			}
			_ = mustFail(t, f, serve(coding, compress(t, formats, make([]byte, len(text)+1))), "too large")
			if err := mustFail(t, f, serve(coding, encoded[:len(encoded)-3]), "decode"); !errors.As(err, new(*NetworkError)) {
				t.Errorf("truncated body: %T, want a NetworkError", err)
			}
		})
	}
	for coding, body := range map[string][]byte{"utf-8": text, "gzip": append(compress(t, "gzip", text), make([]byte, 20)...)} {
		if r := mustFetch(t, f, serve(coding, body)); !bytes.Equal(r.Body, text) {
			t.Errorf("%s: body %q", coding, r.Body)
		}
	}
	emptyMembers := bytes.Repeat(compress(t, "gzip", nil), 1000)
	_ = mustFail(t, f, serve("gzip", emptyMembers), "too large")
	_ = mustFail(t, f, serve("gzip, br", compress(t, "br", emptyMembers)), "too large")
	_ = mustFail(t, f, serve(strings.Repeat("gzip,", 6), text), "the limit is 5")
}

// cancelingReader ends its request before it ends the body, as a race with the origin can.
type cancelingReader struct{ cancel context.CancelFunc }

func (r cancelingReader) Read(p []byte) (int, error) {
	r.cancel()
	return copy(p, "part"), io.EOF
}

func TestBodyThatEndsAfterItsRequestIsIncomplete(t *testing.T) {
	f := newFetcher(t, FetchConfig{Origins: []string{"https://origin.test"}})
	for name, read := range map[string]func(context.Context, io.Reader) ([]byte, error){
		"fetch": func(ctx context.Context, r io.Reader) ([]byte, error) {
			return f.Begin().readAll(ctx, r, bodySize{}, false)
		},
		"proxy": func(ctx context.Context, r io.Reader) ([]byte, error) {
			return io.ReadAll(&countedBody{ReadCloser: io.NopCloser(r), ctx: ctx, counts: &f.counts})
		},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		if body, err := read(ctx, cancelingReader{cancel}); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: got %q, %v", name, body, err)
		}
	}
}

// recordedMemory grants every reservation.
type recordedMemory struct{ total int64 }

func (m *recordedMemory) Reserve(_ context.Context, size int64) error {
	m.total += size
	return nil
}

func TestLargeBodyOfKnownSizeGetsOneReservedBuffer(t *testing.T) {
	const size = 3 << 20
	f := newFetcher(t, FetchConfig{MaxBytes: 4 << 20})
	text, exact := bytes.Repeat([]byte("abc"), size/3), bodySize{bytes: size, isExact: true}
	var memory recordedMemory
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	body, err := f.BeginReserving(&memory).readAll(t.Context(), bytes.NewReader(text), exact, false)
	runtime.ReadMemStats(&after)
	if err != nil || !bytes.Equal(body, text) || memory.total != size {
		t.Errorf("read %d bytes and reserved %d, with the error %v", len(body), memory.total, err)
	}
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > size*3/2 {
		t.Errorf("allocated %d bytes for %d", allocated, size)
	}

	// An origin announces bodies that it does not send.
	memory.total = 0
	budget := f.BeginReserving(&memory)
	for _, tt := range []struct{ sent, reserved int64 }{{100, 100}, {100 << 10, size}, {100 << 10, 100 << 10}} {
		earlier := memory.total
		broken := io.MultiReader(bytes.NewReader(text[:tt.sent]), iotest.ErrReader(io.ErrUnexpectedEOF))
		if _, err := budget.readAll(t.Context(), broken, exact, false); err != io.ErrUnexpectedEOF || memory.total-earlier != tt.reserved {
			t.Errorf("%d bytes have reserved %d, with the error %v; want %d", tt.sent, memory.total-earlier, err, tt.reserved)
		}
	}
}
