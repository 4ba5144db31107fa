// Package embedded is a Redis server inside this process, reached through memory: for a single
// instance that needs no other server, and for tests. It runs the same scripts as any other.
// It shares nothing with other processes, and what it holds is gone when it closes.
package embedded

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/alicebob/miniredis/v2"
)

// Server is safe for concurrent use.
type Server struct {
	redis  *miniredis.Miniredis
	closed atomic.Bool
	ended  chan struct{} // closed by Close
	steps  sync.WaitGroup

	limiter *limiter // nil without a Limit
}

// New makes a server whose keys expire with the clock.
func New() *Server {
	server := miniredis.NewMiniRedis()
	server.ClockTTL(true)
	return &Server{redis: server, ended: make(chan struct{})}
}

// InSteps lets keys expire up to a step early or late. To be exact, the server looks
// at all keys at every command, which takes too long with some thousands; here it
// does so ten times a second, and less often when that takes long.
func (s *Server) InSteps() {
	const least, share = 100 * time.Millisecond, 20
	s.redis.ClockTTL(false)
	s.steps.Go(func() {
		timer := time.NewTimer(least)
		defer timer.Stop()
		for last := time.Now(); ; {
			select {
			case <-timer.C:
			case <-s.ended:
				return
			}
			now := time.Now()
			s.expire(now.Sub(last))
			last = now
			timer.Reset(max(least, share*time.Since(now)))
		}
	})
}

func (s *Server) expire(elapsed time.Duration) {
	if s.limiter != nil {
		s.limiter.expire(elapsed)
		return
	}
	s.redis.FastForward(elapsed)
}

// Dial connects to the server; use it as l1.Options.Dial. A pipe has no buffer, as a
// socket has, and a client that sends a long pipeline before it reads an answer
// would wait for a server that waits for its answer to be read; so what is sent is
// spooled.
func (s *Server) Dial(context.Context) (net.Conn, error) {
	if s.closed.Load() { // the server itself would start again
		return nil, net.ErrClosed
	}
	server, err := s.redis.Dial()
	if err != nil {
		return nil, err
	}
	client, near := net.Pipe()
	sent := newSpool()
	go func() { io.Copy(sent, near); sent.Close() }()
	go func() { io.Copy(server, sent); server.Close() }()
	go func() { io.Copy(near, server); near.Close(); server.Close(); sent.Close() }() // or it would answer nobody for ever
	return client, nil
}

// Refuse answers every command with an error, such as "LOADING …", to try what its clients do then; "" ends that.
func (s *Server) Refuse(text string) {
	if text == "" && s.limiter != nil { // errors and the limit share one hook
		s.limiter.server.SetPreHook(s.limiter.intercept)
		return
	}
	s.redis.SetError(text)
}

// Close ends the server and every connection to it.
func (s *Server) Close() {
	if !s.closed.Swap(true) {
		close(s.ended)
	}
	s.steps.Wait()
	s.redis.Close()
}
