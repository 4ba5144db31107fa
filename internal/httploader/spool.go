package httploader

import (
	"context"
	"io"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/buffers"
)

const (
	// UncountedBytes of a response are like the other buffers of its connection, and count toward no budget.
	UncountedBytes = 64 << 10
	// StreamDelay is how long a client waits for the rest of a body before it gets what has arrived.
	StreamDelay = 50 * time.Millisecond

	firstCapacity = 4 << 10 // for a body of unknown length
)

// spool copies a response's body into the value that a load will store. It reads as fast as the
// origin sends, and the leading client may follow at its own pace.
//
// The load can give the copy up at any time. The client then gets what was copied, and after that
// the rest from the origin. The origin's response is closed when the load and the client are both done.
type spool struct {
	origin  *Response
	client  http.Response // origin's, as it was before its body was read
	share   buffers.Share
	limit   int           // of len(data)
	end     int           // len(data) when it is complete, or -1 if that is unknown
	stopped chan struct{} // closed when copy has returned

	mu       sync.Mutex
	changed  sync.Cond
	data     []byte // the value's head, and the body so far; only copy appends
	counted  int64  // toward share
	copying  bool
	err      error  // of the origin's body; io.EOF if it is complete
	reason   Reason // why the copy was given up
	loading  bool   // the load has not yet called release
	followed bool   // the client has not yet called Close
	next     int    // the client's offset in data
}

// startSpool begins to append resp's body to head. If there is no room, it returns only the reason.
func (l *Loader) startSpool(resp *Response, head []byte) (*spool, Reason) {
	s := &spool{origin: resp, client: *resp.Response, share: l.config.Buffers, limit: int(l.config.MaxValueBytes), end: -1,
		stopped: make(chan struct{}), data: head, copying: true, loading: true, next: len(head)}
	s.changed.L = &s.mu
	s.client.Body, s.client.Trailer = s, maps.Clone(resp.Trailer)
	capacity := min(len(head)+firstCapacity, s.limit)
	if resp.ContentLength > l.config.MaxValueBytes-int64(len(head)) || len(head) > s.limit {
		return nil, ReasonTooLarge
	} else if resp.ContentLength >= 0 {
		s.end = len(head) + int(resp.ContentLength)
		capacity = s.end
	}
	if !s.growLocked(capacity) {
		return nil, ReasonBufferLimit
	}
	go s.copy()
	return s, Cacheable
}

// growLocked makes room for a value of that size, and for one more byte to find its end.
func (s *spool) growLocked(size int) bool {
	if more := int64(size-UncountedBytes) - s.counted; more > 0 {
		if !s.share.TryTake(more) {
			return false
		}
		s.counted += more
	}
	s.data = append(make([]byte, 0, size+1), s.data...)
	return true
}

func (s *spool) copy() {
	defer close(s.stopped)
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.err == nil && s.reason == Cacheable {
		free := s.data[len(s.data):cap(s.data)]
		s.mu.Unlock()
		n, err := s.origin.Body.Read(free)
		s.mu.Lock()
		s.data, s.err = s.data[:len(s.data)+n], err
		switch {
		case s.reason != Cacheable:
		case len(s.data) > s.limit:
			s.reason = ReasonTooLarge
		case err == nil && n == len(free) && !s.growLocked(min(2*len(s.data), s.limit)):
			s.reason = ReasonBufferLimit
		}
		s.changed.Broadcast()
	}
	s.copying = false
}

// await returns the whole value, or else the reason or the error that ended the copy. It calls slow
// if the body takes longer than StreamDelay, and gives up after half of the time that ctx has left.
func (s *spool) await(ctx context.Context, slow func()) (value []byte, _ Reason, _ error) {
	timer := time.NewTimer(StreamDelay)
	defer timer.Stop()
	var giveUp <-chan time.Time
	for waiting := true; waiting; {
		select {
		case <-s.stopped:
			waiting = false
		case <-giveUp:
			waiting = false
		case <-timer.C:
			slow()
			if deadline, ok := ctx.Deadline(); ok {
				giveUp = time.After(time.Until(deadline) / 2)
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reason == Cacheable && s.err == nil {
		s.reason = ReasonTooSlow
	}
	switch {
	case s.reason != Cacheable:
		return nil, s.reason, nil
	case s.err == io.EOF:
		return s.data, Cacheable, nil
	}
	return nil, Cacheable, s.err
}

// follow returns the response for the client. It may be called once, before release.
func (s *spool) follow() *Response {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.followed = true
	return &Response{Response: &s.client, sent: s.origin.sent, received: s.origin.received,
		cancel: func(error) { _ = s.Close() }, unlink: func() bool { return false }}
}

// Read gives the client the body.
func (s *spool) Read(p []byte) (n int, err error) {
	n, err = s.readCopy(p)
	if n == 0 && err == nil {
		n, err = s.origin.Body.Read(p)
	}
	if err == io.EOF {
		s.client.Trailer = s.origin.Trailer
	}
	return n, err
}

// readCopy returns neither bytes nor an error once the rest of the body has to come from the origin.
func (s *spool) readCopy(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ; s.followed; s.changed.Wait() {
		available := len(s.data)
		if s.loading && available == s.end {
			available-- // so that a client that has the whole response finds it cached
		}
		if s.next < available {
			n := copy(p, s.data[s.next:available])
			s.next += n
			return n, nil
		}
		if !s.copying && s.next >= len(s.data) {
			if s.reason != Cacheable {
				s.freeLocked()
			}
			return 0, s.err
		}
	}
	return 0, context.Canceled
}

// Close ends the client's use of the spool.
func (s *spool) Close() error {
	s.leave(&s.followed)
	return nil
}

// release ends the load's use of the spool.
func (s *spool) release() { s.leave(&s.loading) }

func (s *spool) leave(user *bool) {
	s.mu.Lock()
	wasUser := *user
	*user = false
	isLast := wasUser && !s.loading && !s.followed
	s.changed.Broadcast()
	s.mu.Unlock()
	if !isLast {
		return
	}
	s.origin.Close()
	<-s.stopped
	s.mu.Lock()
	defer s.mu.Unlock()
	s.freeLocked()
}

func (s *spool) freeLocked() {
	if s.counted > 0 {
		s.share.Release(s.counted)
	}
	s.data, s.counted = nil, 0
}
