package httploader

import (
	"context"
	"io"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/recovery"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// StreamDelay is how long the leading client waits for the rest of a body before it gets what has arrived.
	StreamDelay = 50 * time.Millisecond
	// JoinDelay is the same for the other clients of a load.
	JoinDelay = 250 * time.Millisecond

	firstCapacity = 4 << 10 // for a body of unknown length
)

// spool copies a response's body into the value that a load will store. It reads as fast as the
// origin sends, and clients may follow at their own pace.
//
// The load can give the copy up at any time. It then hands the body and the followers over to a
// download. The origin's response is closed when the load and all followers are done.
type spool struct {
	origin  *Response
	client  http.Response // origin's, as it was before its body was read
	share   buffers.Share
	start   int           // of the body in the value
	limit   int           // of the value's length
	end     int           // the value's length when it is complete, or -1 if that is unknown
	settled chan struct{} // closed when copy has returned
	gzipped bool          // see Response.isGzipped

	mu         sync.Mutex
	arrived    sync.Cond // followers wait for it
	value      []byte    // the head and the body so far; only copy appends
	counted    int       // the part of value's memory that share has given
	err        error     // of the origin's body; io.EOF if it is complete
	reason     Reason    // why the copy was given up
	isDegraded bool      // see predict
	isCopying  bool      // copy may still append to value
	loading    bool      // the load has not yet called release
	followers  map[*follower]struct{}
}

// startSpool begins to append resp's body to head. If there is no room, it returns only the reason.
func (l *Loader) startSpool(resp *Response, head []byte) (*spool, Reason) {
	s := &spool{origin: resp, client: *resp.Response, share: l.config.Buffers, start: len(head), limit: int(l.config.MaxValueBytes), end: -1,
		settled: make(chan struct{}), value: head, loading: true, isCopying: true,
		followers: map[*follower]struct{}{}, gzipped: resp.isGzipped()}
	s.arrived.L = &s.mu
	s.client.Trailer = maps.Clone(resp.Trailer)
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

// readOrigin runs without the lock. A panic in the code that parses and masks the body ends only this response.
func (s *spool) readOrigin(into []byte) (int, error) {
	return recovery.Result("read of a response", func() (int, error) { return s.origin.Body.Read(into) })
}

// holdLocked sets the memory that the spool may use. It reports false if the budget has no room for more.
func (s *spool) holdLocked(bytes int) bool {
	counted := max(bytes-buffers.Uncounted, 0)
	if counted > s.counted && !s.share.Take(int64(counted-s.counted), buffers.Ordinary) {
		return false
	}
	if counted < s.counted {
		s.share.Release(int64(s.counted - counted))
	}
	s.counted = counted
	return true
}

// growLocked makes room for a value of that size, and for one more byte to find its end.
func (s *spool) growLocked(size int) bool {
	if !s.holdLocked(size) {
		return false
	}
	s.value = append(make([]byte, 0, size+1), s.value...)
	return true
}

func (s *spool) copy() {
	defer close(s.settled)
	s.mu.Lock()
	defer s.mu.Unlock()
	for ; s.err == nil && s.reason == Cacheable; s.arrived.Broadcast() {
		value := s.value
		free := value[len(value):cap(value)]
		s.mu.Unlock()
		n, err := s.readOrigin(free)
		reason := Cacheable
		if err == io.EOF && s.gzipped {
			reason, err = checkGzip(&s.client, value[s.start:len(value)+n], int64(s.limit))
		}
		s.mu.Lock()
		s.value, s.err = s.value[:len(s.value)+n], err
		switch {
		case s.reason != Cacheable:
		case reason != Cacheable:
			s.reason = reason
		case len(s.value) > s.limit:
			s.reason = ReasonTooLarge
		case err == nil && n == len(free) && !s.growLocked(min(2*len(s.value), s.limit)):
			s.reason = ReasonBufferLimit
		}
	}
	s.isCopying = false
}

// settles reports whether the copy ends within that time.
func (s *spool) settles(within time.Duration) bool {
	select {
	case <-s.settled: // which saves the timer
		return true
	default:
	}
	timer := time.NewTimer(within)
	defer timer.Stop()
	select {
	case <-s.settled:
		return true
	case <-timer.C:
		return false
	}
}

// await returns the whole value, or else the reason or the error that ended the copy. It calls slow
// after StreamDelay and slower after JoinDelay, and gives up after half of the time that ctx has left.
func (s *spool) await(ctx context.Context, slow, slower func()) (value []byte, _ Reason, _ error) {
	patience := time.Duration(1<<63 - 1)
	if deadline, ok := ctx.Deadline(); ok {
		patience = time.Until(deadline) / 2
	}
	if !s.settles(StreamDelay) {
		slow()
		if !s.settles(min(patience, JoinDelay-StreamDelay)) && patience > JoinDelay {
			slower()
			s.settles(patience - JoinDelay)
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
		return s.value, Cacheable, nil
	}
	return nil, Cacheable, s.err
}

// isLikelyToFit reports whether the body has a known length, or has so far arrived slowly.
func (s *spool) isLikelyToFit() bool { return s.end >= 0 || s.size() < s.limit/8 }

// size returns the length of the value so far.
func (s *spool) size() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.value)
}

// predict sets Response.IsDegraded for the followers that come later. Only the load may call it.
func (s *spool) predict(control loader.Control, tags []string) {
	mayStore := control.MayStore(s.client.StatusCode, tags, int64(max(s.end, s.size())))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isDegraded = !mayStore
}

// release ends the load's use of the spool.
func (s *spool) release() {
	s.mu.Lock()
	wasLoading := s.loading
	s.loading = false
	s.leaveAndUnlock(wasLoading)
}

// leaveAndUnlock wakes those who may have waited for a user to leave, and cleans up after the last one.
func (s *spool) leaveAndUnlock(wasUser bool) {
	isLast := wasUser && !s.isUsedLocked()
	s.arrived.Broadcast()
	s.mu.Unlock()
	if !isLast {
		return
	}
	s.origin.Close()
	<-s.settled
	s.mu.Lock()
	defer s.mu.Unlock()
	s.value = nil
	s.holdLocked(0)
}

func (s *spool) isUsedLocked() bool { return s.loading || len(s.followers) > 0 }
