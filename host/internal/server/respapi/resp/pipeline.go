package resp

// This file serves connections on which commands come one after the other, without
// waiting for answers, and answers them in their order.
//
// It owns connections from the first byte to the last: how long a command may take to
// arrive and an answer to be taken, what goes on beside what, and an end that loses no
// answer. What a command means is its Session's. One goroutine serves one connection, so
// none waits for another; it starts others only for commands that have to wait
// themselves, and waits for all of them.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/notice"
)

// Answer writes what a command came to.
type Answer func(*Writer)

// Step is how far a command got when it was begun. The zero Step has written its answer, or
// its Session does so before any other, and no later than in Rest, Hold or ProtocolError.
type Step struct {
	Later  bool          // it waits for those before it, and is begun again then
	Answer Answer        // to be written in its turn
	Run    func() Answer // to be carried out beside others; it must not use the Session
	Weight int           // of Run: at least 1
}

// Session is what a connection's commands mean. One goroutine uses it.
type Session interface {
	// Renew is called before the first command after every wait. release is called once
	// when the commands that were begun until the next wait are answered.
	Renew() (release func())
	// Rest is called before every wait: what Renew found is not to be held on to.
	Rest()
	// Begin begins a command, whose words are valid until it returns, and their bytes until Rest.
	// before is the weight of those under way; only when it is 0 may the answer be written at once.
	Begin(words [][]byte, before int) Step
	// Hold is a Parser's. What it says against a command is the connection's last answer.
	Hold(words [][]byte, bytes int64) error
	// ProtocolError is told of malformed input, before the client gets the error and the connection closes.
	ProtocolError(err error)
	// End is called once when the connection has ended.
	End()
}

// Options of a Server, all of them needed.
type Options struct {
	Open           func(*Conn) Session
	ArrivalTimeout time.Duration // of a command, from its first byte to its last
	SendTimeout    time.Duration // of a client to make room for more answers
	Logger         *slog.Logger
}

// Server serves connections until Shutdown.
type Server struct {
	options Options
	began   time.Time
	latest  atomic.Int64 // ID of a connection
	notice  notice.Notice

	life context.Context // of every connection
	cut  context.CancelFunc

	draining  atomic.Bool // set under mu
	mu        sync.Mutex
	listeners []net.Listener     // guarded by mu
	open      map[*Conn]struct{} // guarded by mu
	running   sync.WaitGroup     // connections; Add under mu while not draining
}

// NewServer makes a server that serves nothing yet.
func NewServer(o Options) *Server {
	s := &Server{options: o, began: time.Now(), open: map[*Conn]struct{}{}}
	s.life, s.cut = context.WithCancel(context.Background())
	return s
}

// Serve takes connections until Shutdown, when it returns nil, or until the listener
// fails. It closes the listener in any case.
func (s *Server) Serve(l net.Listener) error {
	defer l.Close()
	if !s.listen(l) {
		return nil
	}
	for pause := time.Duration(0); ; {
		client, err := l.Accept()
		switch {
		case err == nil:
			pause = 0
			s.take(client)
		case s.stopped():
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accept connection: %w", err)
		default: // such as too many open files: it passes
			if s.notice.Due() {
				s.options.Logger.Warn("failed to accept a connection", "error", err)
			}
			pause = min(max(2*pause, 5*time.Millisecond), time.Second)
			time.Sleep(pause)
		}
	}
}

// listen remembers a listener for Shutdown to close.
func (s *Server) listen(l net.Listener) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listeners = append(s.listeners, l)
	return !s.draining.Load()
}

// take serves a client on a goroutine of its own.
func (s *Server) take(client net.Conn) {
	c := newConn(s, client)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.draining.Load() {
		c.leave()
		client.Close()
		return
	}
	s.open[c] = struct{}{}
	s.running.Go(func() {
		defer s.forget(c)
		c.serve()
	})
}

func (s *Server) forget(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, c)
}

// nextID is a new connection's: as in Redis the later has the bigger one. It goes by the
// clock, since a count would tell every client how many others come.
func (s *Server) nextID() int64 {
	for {
		latest := s.latest.Load()
		id := max(latest+1, time.Since(s.began).Microseconds())
		if s.latest.CompareAndSwap(latest, id) {
			return id
		}
	}
}

// Draining reports that Shutdown has begun.
func (s *Server) Draining() bool { return s.draining.Load() }

// Shutdown waits until the commands under way are answered and ends connections that have
// none. Those that are left when ctx ends are cut.
func (s *Server) Shutdown(ctx context.Context) error {
	s.drain()
	ended := make(chan struct{})
	go func() { s.running.Wait(); close(ended) }()
	defer s.cut()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
	}
	s.cut()
	s.each(func(c *Conn) { c.net.Close() })
	<-ended
	return fmt.Errorf("drain connections: commands are still in progress: %w", ctx.Err())
}

// drain takes no more connections, and wakes those that wait for a client.
func (s *Server) drain() {
	s.mu.Lock()
	// The listeners close first, so that a dismissed client's next connection is refused and not reset.
	for _, l := range s.listeners {
		l.Close() // Serve has closed those that fail
	}
	s.draining.Store(true)
	s.mu.Unlock()
	s.each(func(c *Conn) { c.net.SetReadDeadline(time.Unix(1, 0)) })
}

// stopped reports whether drain was called. It takes mu because drain closes the listeners before it sets draining.
func (s *Server) stopped() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.draining.Load()
}

func (s *Server) each(do func(*Conn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.open {
		do(c)
	}
}
