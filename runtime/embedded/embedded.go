// Package embedded is a Redis server inside this process, reached through memory: for a single
// instance that needs no other server, and for tests. It runs the same scripts as any other.
// It shares nothing with other processes, and what it holds is gone when it closes.
package embedded

import (
	"context"
	"io"
	"net"
	"sync"
	"time"

	"github.com/alicebob/miniredis/v2"
)

// Server is safe for concurrent use.
//
// It supports the commands of miniredis. Those that cocache sends take the same time with any number
// of keys, except SCAN. Transactions, other databases and scripts that use more than Lua's string,
// table and math functions take time in proportion to the number of keys. After the first WATCH,
// so do commands that read or set a TTL.
type Server struct {
	redis    *miniredis.Miniredis
	executor *executor
	ended    chan struct{} // closed by Close
	steps    sync.WaitGroup

	mu     sync.Mutex
	closed bool // guarded by mu
}

// New makes a server whose keys expire with the clock.
func New() *Server { return newServer(nil) }

func newServer(limit *Limit) *Server {
	redis := miniredis.NewMiniRedis()
	return &Server{redis: redis, executor: newExecutor(redis, limit), ended: make(chan struct{})}
}

// InSteps frees the memory of expired keys in the background, a few dozen keys at a time. Without it,
// only writes free that memory. Either way, no command sees an expired key.
func (s *Server) InSteps() {
	s.steps.Go(func() {
		for s.sleep(time.Second) {
			s.executor.maintain(func() bool { return s.sleep(time.Millisecond) })
		}
	})
}

// sleep returns false if the server is closed.
func (s *Server) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-s.ended:
		return false
	}
}

// Dial connects to the server; use it as l1.Options.Dial. A pipe has no buffer, as a
// socket has, and a client that sends a long pipeline before it reads an answer
// would wait for a server that waits for its answer to be read; so what is sent is
// spooled.
func (s *Server) Dial(context.Context) (net.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, net.ErrClosed
	}
	client, server := net.Pipe()
	sent := newSpool()
	s.redis.Server().ServeConn(pipeEnd{Conn: server, in: sent, out: server, sent: sent})
	return pipeEnd{Conn: client, in: client, out: sent, sent: sent}, nil
}

// pipeEnd is one end of a connection whose commands go through a spool, and whose replies through a pipe.
type pipeEnd struct {
	net.Conn
	in   io.Reader
	out  io.Writer
	sent *spool
}

func (c pipeEnd) Read(p []byte) (int, error)  { return c.in.Read(p) }
func (c pipeEnd) Write(p []byte) (int, error) { return c.out.Write(p) }

func (c pipeEnd) Close() error {
	c.sent.Close()
	return c.Conn.Close()
}

// Refuse answers every command with an error, such as "LOADING …", to try what its clients do then; "" ends that.
// It spares UNSUBSCRIBE and unknown commands, as Redis does.
func (s *Server) Refuse(text string) { s.executor.refusal.Store(text) }

// Close ends the server and every connection to it.
func (s *Server) Close() {
	s.mu.Lock()
	if !s.closed {
		s.closed = true
		close(s.ended)
	}
	s.mu.Unlock()
	s.steps.Wait()
	s.redis.Close()
}
