package js

import "time"

// SetTimeout changes the timeout of an idle loader. A test can then give an endless call little
// time, without requiring the top level and the other calls to be fast.
func SetTimeout(l Loader, timeout time.Duration) {
	s, ok := l.(*single)
	if !ok {
		s = l.(*batch).single
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.spec.Timeout, s.gate.timeout = timeout, timeout
}
