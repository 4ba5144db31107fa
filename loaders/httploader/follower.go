package httploader

// This file is the clients' side of a spool, and their change to a download.

import (
	"context"
	"io"
	"maps"
	"net/http"
	"slices"

	"github.com/cocache/cocache/loaders/httploader/download"
)

// follower is the body of one client's response.
type follower struct {
	spool    *spool
	response http.Response

	// Guarded by spool.mu.
	offset   int              // in the spool's value
	rest     *download.Reader // takes the spool's place after handOver
	isClosed bool
}

// follow returns a response for the leading client. It must precede handOver and release.
func (s *spool) follow() *Response {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.followLocked()
}

// join returns a response for another client, or nil if the copy has ended.
func (s *spool) join() *Response {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil || s.reason != Cacheable {
		return nil
	}
	return s.followLocked()
}

func (s *spool) followLocked() *Response {
	f := &follower{spool: s, response: s.client, offset: s.start}
	f.response.Header, f.response.Body = s.client.Header.Clone(), f
	s.followers[f] = struct{}{}
	return &Response{Response: &f.response, IsDegraded: s.isDegraded, sent: s.origin.sent, received: s.origin.received,
		cancel: func(error) { _ = f.Close() }, unlink: func() bool { return false }}
}

func (f *follower) Read(p []byte) (int, error) {
	n, rest, err := f.readCopy(p)
	if rest != nil {
		n, err = rest.Read(p)
	}
	if err == io.EOF {
		s := f.spool
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.err == io.EOF { // otherwise a later response has completed the body
			f.response.Trailer = s.origin.Trailer
		}
	}
	return n, err
}

// readCopy waits for more of the spool's value, or returns the reader that has replaced that.
func (f *follower) readCopy(p []byte) (n int, rest *download.Reader, err error) {
	s := f.spool
	s.mu.Lock()
	defer s.mu.Unlock()
	for ; !f.isClosed && f.rest == nil; s.arrived.Wait() {
		available := len(s.value)
		if s.loading && available == s.end {
			available-- // so that a client that has the whole response finds it cached
		}
		if f.offset < available {
			n := copy(p, s.value[f.offset:available])
			f.offset += n
			return n, nil, nil
		}
		if s.err != nil && f.offset == len(s.value) {
			return 0, nil, s.err
		}
	}
	if f.isClosed {
		return 0, nil, context.Canceled
	}
	return 0, f.rest, nil
}

func (f *follower) Close() error {
	s := f.spool
	s.mu.Lock()
	_, wasFollowing := s.followers[f]
	delete(s.followers, f)
	f.isClosed = true
	rest := f.rest
	s.leaveAndUnlock(wasFollowing)
	if rest != nil {
		return rest.Close()
	}
	return nil
}

// handOver gives up the spool for a download. adopt gets the whole body and the followers' offsets in it,
// and returns their readers. It must not use the body before it returns. With onlyIfFollowed, a body that has no followers is closed.
func (s *spool) handOver(onlyIfFollowed bool, adopt func(body download.Source, offsets []int64) []*download.Reader) {
	s.mu.Lock()
	defer s.mu.Unlock()
	followers := slices.Collect(maps.Keys(s.followers))
	if onlyIfFollowed && len(followers) == 0 {
		return
	}
	offsets := make([]int64, len(followers))
	for i, f := range followers {
		offsets[i] = int64(f.offset - s.start)
	}
	whole := &spooledBody{follower: follower{spool: s, offset: s.start}}
	s.followers = map[*follower]struct{}{&whole.follower: {}}
	for i, rest := range adopt(download.Source{ReadCloser: whole, Buffered: int64(len(s.value) - s.start)}, offsets) {
		followers[i].rest = rest
	}
	s.arrived.Broadcast()
}

func (s *spool) isFollowed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.followers) > 0
}

// spooledBody is what a spool has copied, followed by the rest of the origin's body.
type spooledBody struct {
	follower
	isPastCopy bool
}

func (b *spooledBody) Read(p []byte) (n int, err error) {
	s := b.spool
	if !b.isPastCopy {
		if n = b.take(p); n > 0 {
			return n, nil
		}
		<-s.settled // its last read may have been pending
		if n = b.take(p); n > 0 {
			return n, nil
		}
	}
	if s.err != nil { // only this goroutine changes it now
		return 0, s.err
	}
	if n, err = s.origin.Body.Read(p); err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.err = err
	}
	return n, err
}

// take reads from the copy, and frees it after its last byte.
func (b *spooledBody) take(p []byte) int {
	s := b.spool
	s.mu.Lock()
	defer s.mu.Unlock()
	n := copy(p, s.value[min(b.offset, len(s.value)):]) // Close may have freed it
	b.offset += n
	if b.offset >= len(s.value) && !s.isCopying {
		b.isPastCopy = true
		s.value = nil
		s.holdLocked(0)
	}
	return n
}
