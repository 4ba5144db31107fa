package embedded

import (
	"bytes"
	"io"
	"sync"
)

// spool is a pipe whose writer never waits.
type spool struct {
	mu     sync.Mutex
	more   sync.Cond
	bytes  bytes.Buffer // guarded by mu
	closed bool         // guarded by mu
}

func newSpool() *spool {
	s := &spool{}
	s.more.L = &s.mu
	return s
}

func (s *spool) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return 0, io.ErrClosedPipe
	}
	s.more.Signal()
	return s.bytes.Write(p)
}

// Read waits for what was written; what was is read even after Close.
func (s *spool) Read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.bytes.Len() == 0 {
		if s.closed {
			return 0, io.EOF
		}
		s.more.Wait()
	}
	n, err := s.bytes.Read(p)
	if s.bytes.Len() == 0 && s.bytes.Cap() > keepSpool {
		s.bytes = bytes.Buffer{}
	}
	return n, err
}

// keepSpool is how much room an empty spool keeps.
const keepSpool = 1 << 20

func (s *spool) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.more.Broadcast()
}
