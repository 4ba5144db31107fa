package capability

// net/http parses a response's head into a map while it arrives, and tiny fields take twenty times their size there.
// An origin could make each connection hold megabytes by not finishing its head. So large heads take turns,
// and one that has arrived must not have too many fields.

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"sync"
)

const (
	// smallHead is how many bytes of a head are read without a turn.
	smallHead = 16 << 10
	// maxLargeHeads is how many heads of one pool may be read beyond that at once.
	maxLargeHeads = 4
	// maxResponseFields counts the header lines and the announced trailers of a response.
	maxResponseFields = 1000
)

func checkFields(resp *http.Response) error {
	count := len(resp.Trailer)
	for _, values := range resp.Header {
		count += len(values)
	}
	if count > maxResponseFields {
		return fmt.Errorf("the response has %d header fields, but the limit is %d", count, maxResponseFields)
	}
	return nil
}

// headTurns has an element for each large head that is being read.
type headTurns chan struct{}

// Begin starts to count a connection's bytes as the head for the request of ctx, and returns the number of that
// head. It ignores HTTP/2 over TLS.
func (turns headTurns) Begin(ctx context.Context, conn net.Conn) (number uint64) {
	secure, isTLS := conn.(*tls.Conn)
	h := headOf(conn)
	if h == nil || isTLS && secure.ConnectionState().NegotiatedProtocol == "h2" {
		return 0
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.reset()
	h.ctx, h.turns = ctx, turns
	return h.number
}

// End follows Begin when the head has arrived or the request has failed. Another request may have the connection by then.
func (headTurns) End(conn net.Conn, number uint64) {
	if h := headOf(conn); h != nil && number != 0 {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.number == number {
			h.reset()
		}
	}
}

// pendingHead is the head that a connection is reading.
type pendingHead struct {
	mu      sync.Mutex      // guards the following fields
	ctx     context.Context // of the request; nil unless it waits for a head
	number  uint64          // changes whenever a head begins or ends
	turns   headTurns
	bytes   int
	hasTurn bool
}

func headOf(conn net.Conn) *pendingHead {
	switch c := conn.(type) {
	case *countedConn:
		return &c.head
	case interface{ NetConn() net.Conn }:
		return headOf(c.NetConn())
	}
	return nil
}

func (h *pendingHead) reset() {
	if h.hasTurn {
		<-h.turns
	}
	h.ctx = nil
	h.number++
	h.bytes, h.hasTurn = 0, false
}

func (h *pendingHead) add(bytes int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.bytes += bytes
}

// awaitTurn precedes each read.
func (h *pendingHead) awaitTurn() error {
	h.mu.Lock()
	ctx, turns := h.ctx, h.turns
	number := h.number
	needsTurn := ctx != nil && h.bytes >= smallHead && !h.hasTurn
	h.mu.Unlock()
	if !needsTurn {
		return nil
	}
	select {
	case turns <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hasTurn = h.number == number
	if !h.hasTurn { // the request has failed meanwhile
		<-turns
	}
	return nil
}
