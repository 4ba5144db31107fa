package httpcache

import (
	"context"
	"maps"
	"net/http"

	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/internal/httpvalue"
)

// leader answers a client while the load that it leads is still running. The client's own goroutine
// is then waiting for that load, and writes nothing.
type leader struct {
	*exchange
	stay func() bool // keeps the read going after the client has left; may be nil

	streaming chan struct{} // nil until Stream; closed when the response has ended
	streamed  httploader.Reason
	err       error
	panicked  any
}

// Inform implements httploader.Leader.
func (l *leader) Inform(status int, header http.Header) {
	h := l.w.Header()
	final := h.Clone()
	clear(h)
	maps.Copy(h, header)
	l.w.WriteHeader(status)
	clear(h)
	maps.Copy(h, final)
}

// Stream implements httploader.Leader.
func (l *leader) Stream(resp *httploader.Response) {
	if l.stay != nil {
		l.stay()
	}
	l.streaming, l.streamed = make(chan struct{}), resp.Reason
	go func() {
		defer close(l.streaming)
		defer func() { l.panicked = recover() }()
		l.err = l.relayResponse(l.r.Context(), "uri-miss", resp)
		if l.err == nil {
			_ = http.NewResponseController(l.w).Flush() // the handler returns only after the load
		}
	}()
}

// stayAfterAnswer returns a context that ends with ctx, unless Stream has been called before. The
// load of a partial request goes on to fetch the whole response, and its client may leave meanwhile.
func (l *leader) stayAfterAnswer(ctx context.Context) (_ context.Context, stop func()) {
	read, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	l.stay = context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })
	return read, func() {
		l.stay()
		cancel(nil)
	}
}

// isStreaming reports whether Stream has been called. Call it after Fill.Finish. l may be nil.
func (l *leader) isStreaming() bool { return l != nil && l.streaming != nil }

// reason returns why the streamed response was not stored, given the result of its load.
func (l *leader) reason(m *match) httploader.Reason {
	if entry, _ := httploader.EntryOf(m.found.Value, m.found.ContentType); l.streamed == httploader.Cacheable && entry.Kind != httpvalue.Complete {
		return entry.PassReason()
	}
	return l.streamed
}

// wait returns when the streamed response has ended. It repeats the panic that aborts a response.
func (l *leader) wait() error {
	<-l.streaming
	if l.panicked != nil {
		panic(l.panicked)
	}
	return l.err
}
