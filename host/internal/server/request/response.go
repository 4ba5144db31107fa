package request

import (
	"bufio"
	"net"
	"net/http"
	"os"
	"slices"

	"github.com/cocache/cocache/host/internal/region"
	"github.com/cocache/cocache/internal/net/sendfile"
	"github.com/cocache/cocache/runtime/regionlog"
)

// Status returns the status of the response, or 0 if it has not begun.
func (f *Frame) Status() int { return int(f.status) }

// Header implements http.ResponseWriter.
func (f *Frame) Header() http.Header { return f.w.Header() }

// SetHeader sets a header whose name is in canonical form. It keeps the value in backing, so it
// allocates only when that is full. Pass the same short array in every call for a request.
func (f *Frame) SetHeader(backing []string, name, value string) {
	values := append(backing[f.backed:f.backed], value)
	f.backed = uint8(min(int(f.backed)+1, len(backing)))
	f.Header()[name] = slices.Clip(values)
}

// SharesHeaders reports whether the response's header refers to the backing of SetHeader.
func (f *Frame) SharesHeaders() bool { return f.backed > 0 }

// WriteHeader implements http.ResponseWriter. It has no effect once the response has begun.
func (f *Frame) WriteHeader(status int) {
	if f.status != 0 {
		return
	}
	if status >= http.StatusOK {
		f.SetPosition()
		f.status = int16(status)
	}
	f.w.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (f *Frame) Write(p []byte) (int, error) {
	f.WriteHeader(http.StatusOK)
	if f.held != nil {
		return f.held.client.Write(f.w, p)
	}
	return f.w.Write(p)
}

// SendFile implements [sendfile.Sender].
func (f *Frame) SendFile(file *os.File, n int64) (int64, error) {
	f.WriteHeader(http.StatusOK)
	if f.held != nil {
		return f.held.client.SendFile(f.w, file, n)
	}
	return sendfile.To(f.w, file, n)
}

// Hijack serves http.ResponseController, for upgrades. The request is counted at once.
func (f *Frame) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffered, err := http.NewResponseController(f.w).Hijack()
	if err == nil {
		f.status = http.StatusSwitchingProtocols
		f.Count()
	}
	return conn, buffered, err
}

// Unwrap returns the server's writer, for http.ResponseController and http.MaxBytesReader.
func (f *Frame) Unwrap() http.ResponseWriter { return f.w }

// TrackWrites makes the response carry the position of the writes that use the request's context.
func (f *Frame) TrackWrites() {
	ctx, receipt := regionlog.WithReceipt(f.Request.Context())
	f.Request, f.receipt = f.Request.WithContext(ctx), receipt
}

// WriteQueued reports whether the record of a tracked write for other regions is still queued.
func (f *Frame) WriteQueued() bool { return f.receipt != nil && f.receipt.Queued() }

// SetPosition adds the position of the tracked writes to the headers. WriteHeader calls it, so
// only a handler that first reads the headers has to.
func (f *Frame) SetPosition() {
	if f.receipt == nil {
		return
	}
	if position, ok := f.receipt.Position(); ok {
		f.Header()[region.PositionHeader] = []string{position.String()}
	}
}
