package httpcache

import (
	"maps"
	"net/http"

	"github.com/cocache/cocache/loaders/httploader"
)

// receiver answers a client while the load that it leads or has joined is still running. The client's own goroutine
// is then waiting for that load, and writes nothing.
type receiver struct {
	*exchange
	leave func() // ends the read

	streaming chan struct{} // nil until Stream; closed when the response has ended
	err       error
	panicked  any
}

// Inform implements httploader.Receiver.
func (c *receiver) Inform(status int, header http.Header) {
	h := c.w.Header()
	final := h.Clone()
	clear(h)
	maps.Copy(h, header)
	c.w.WriteHeader(status)
	clear(h)
	maps.Copy(h, final)
}

// Stream implements httploader.Receiver.
func (c *receiver) Stream(resp *httploader.Response) {
	c.streaming = make(chan struct{})
	go func() {
		defer close(c.streaming)
		defer func() {
			c.panicked = recover()
			if c.panicked != nil && (c.relayed == nil || c.relayed.broken == nil) {
				c.leave() // the listener has ended the stream, so this client no longer keeps the load going
			}
		}()
		c.err = c.relayResponse(c.r.Context(), "uri-miss", resp)
		if c.err == nil {
			_ = http.NewResponseController(c.w).Flush() // the handler returns only after the load
		}
	}()
}

// isStreaming reports whether Stream has been called. Call it after Fill.Finish. c may be nil.
func (c *receiver) isStreaming() bool { return c != nil && c.streaming != nil }

// streamReason returns why the streamed response was not stored, given the result of its load.
func (m *match) streamReason() httploader.Reason {
	if entry, _ := httploader.EntryOf(m.found.Value, m.found.ContentType); !entry.Kind.IsResponse() {
		return entry.PassReason()
	}
	return httploader.Cacheable
}

// wait returns when the streamed response has ended. It repeats the panic that aborts a response.
func (c *receiver) wait() error {
	<-c.streaming
	if c.panicked != nil {
		panic(c.panicked)
	}
	return c.err
}
