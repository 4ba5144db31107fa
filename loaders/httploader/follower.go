package httploader

// This file is the clients' side of a spool.

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"net/http"
	"time"
)

const (
	relayBytes    = 32 << 10 // of one read after the copy was given up
	pieceOverhead = 64

	// MaxHoldUp is how much longer, in total, a follower may keep others waiting than the fastest one
	// has. It is relative, because clients of the same speed take turns at being behind.
	MaxHoldUp = 5 * time.Second
	// recheckDelay is how often a relay that is held up asks the budget again, which wakes nobody.
	recheckDelay = 50 * time.Millisecond
)

// ErrCutOff ends the body of a client that has exceeded MaxHoldUp.
var ErrCutOff = errors.New("the client was too slow for the others that share its response")

// piece is a part of a body. The first is the copy, and the others are relayed. The spool's mutex guards it.
type piece struct {
	data      []byte
	cost      int // its part of spool.held
	followers int // that are reading it
	next      *piece
}

// relay reads the rest of a body whose copy was given up, at the pace of the fastest follower. It
// keeps what slower followers still need, up to twice the limit of a value, and then waits for them
// for up to MaxHoldUp.
func (s *spool) relay() {
	s.mu.Lock()
	defer s.mu.Unlock()
	var buffer []byte
	for s.err == nil {
		s.last.next = new(piece) // followers that have read everything wait in it
		s.last = s.last.next
		s.arrived.Broadcast()
		if !s.awaitDemandLocked() {
			return
		}
		s.mu.Unlock()
		if buffer == nil {
			buffer = make([]byte, relayBytes)
		}
		n, err := s.readOrigin(buffer)
		s.mu.Lock()
		if n > relayBytes/2 {
			s.last.data, buffer, s.spare = buffer[:n], s.spare, nil
		} else {
			s.last.data = bytes.Clone(buffer[:n])
		}
		s.last.cost, s.err = cap(s.last.data)+pieceOverhead, err
		s.holdLocked(s.held - (relayBytes + pieceOverhead - s.last.cost))
	}
	s.arrived.Broadcast()
}

// awaitDemandLocked reserves memory for the next piece once a follower wants it. It reports false if all have left.
func (s *spool) awaitDemandLocked() bool {
	for s.isUsedLocked() {
		for !s.loading && s.first != s.last && s.first.followers == 0 {
			done := s.first
			s.holdLocked(s.held - done.cost)
			if cap(done.data) == relayBytes {
				s.spare = done.data[:relayBytes]
			}
			s.first, done.data, done.next = done.next, nil, nil
		}
		hasRoom := s.first == s.last || s.held/2 < s.limit
		switch {
		case s.last.followers == 0:
			s.consumed.Wait()
		case hasRoom && s.holdLocked(s.held+relayBytes+pieceOverhead):
			return true
		case !s.cutOffLaggardsLocked():
			s.awaitLaggardsLocked()
		}
	}
	return false
}

// awaitLaggardsLocked waits briefly for room, and charges that time to all followers that were behind.
// Those that stall together are thus cut off together.
func (s *spool) awaitLaggardsLocked() {
	for f := range s.followers {
		f.behind = f.piece != s.last // one that catches up ends the wait, so this cannot be told afterwards
	}
	began := time.Now()
	recheck := time.AfterFunc(recheckDelay, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.consumed.Signal()
	})
	s.consumed.Wait()
	recheck.Stop()
	waited := time.Since(began)
	for f := range s.followers {
		if f.behind {
			f.heldUp += waited
		}
	}
}

// cutOffLaggardsLocked drops the followers of the oldest piece that have exceeded MaxHoldUp, and
// reports whether there were any. If so, it has unlocked the spool in between.
func (s *spool) cutOffLaggardsLocked() bool {
	before, least := len(s.followers), time.Duration(math.MaxInt64)
	for f := range s.followers {
		least = min(least, f.heldUp)
	}
	for f := range s.followers {
		if f.piece == s.first && f.heldUp-least >= MaxHoldUp {
			f.leaveLocked(ErrCutOff)
		}
	}
	if len(s.followers) == before {
		return false
	}
	s.mu.Unlock()
	defer s.mu.Lock()
	s.loader.warnOfCutOff()
	return true
}

func (l *Loader) warnOfCutOff() {
	if l.config.Log != nil && l.cutOffs.Due() {
		l.config.Log.Warn("cut off a slow client, because it kept others waiting for a shared response that could not be stored; "+
			"a higher limits.max-value-bytes or limits.max-buffer-bytes lets clients fall further behind", "waited", MaxHoldUp.String())
	}
}

// follower is the body of one client's response.
type follower struct {
	spool    *spool
	response http.Response
	piece    *piece        // guarded by spool.mu; nil once it has left
	offset   int           // guarded by spool.mu; in piece
	heldUp   time.Duration // guarded by spool.mu; how long others have waited for it
	behind   bool          // guarded by spool.mu; when the relay last began to wait
	err      error         // guarded by spool.mu; why it has left
}

// follow returns a response for the leading client. It must precede release.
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
	f := &follower{spool: s, response: s.client, piece: &s.value, offset: s.start}
	f.response.Header, f.response.Body = s.client.Header.Clone(), f
	s.value.followers++
	s.followers[f] = struct{}{}
	return &Response{Response: &f.response, IsDegraded: s.isDegraded, sent: s.origin.sent, received: s.origin.received,
		cancel: func(error) { _ = f.Close() }, unlink: func() bool { return false }}
}

func (f *follower) Read(p []byte) (int, error) {
	s := f.spool
	s.mu.Lock()
	defer s.mu.Unlock()
	for f.piece != nil {
		available := len(f.piece.data)
		if s.loading && s.reason == Cacheable && available == s.end {
			available-- // so that a client that has the whole response finds it cached
		}
		switch {
		case f.offset < available:
			n := copy(p, f.piece.data[f.offset:available])
			f.offset += n
			return n, nil
		case f.piece.next != nil:
			f.piece.followers--
			f.piece, f.offset = f.piece.next, 0
			f.piece.followers++
			s.consumed.Signal()
		case s.err == nil || f.offset < len(f.piece.data):
			s.arrived.Wait()
		default:
			if s.err == io.EOF {
				f.response.Trailer = s.origin.Trailer
			}
			return 0, s.err
		}
	}
	return 0, f.err
}

func (f *follower) Close() error {
	s := f.spool
	s.mu.Lock()
	wasOpen := f.piece != nil
	if wasOpen {
		f.leaveLocked(context.Canceled)
	}
	s.leaveAndUnlock(wasOpen)
	return nil
}

func (f *follower) leaveLocked(why error) {
	f.piece.followers--
	f.piece, f.err = nil, why
	delete(f.spool.followers, f)
}
