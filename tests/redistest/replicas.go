package redistest

import "testing"

// RequireReplica makes a server without replicas answer writes with NOREPLICAS. It skips the test
// before Redis 7, where scripts are exempt. CONFIG SET min-replicas-to-write 0 ends that state.
func (s *Server) RequireReplica(t testing.TB) {
	t.Helper()
	if older(t, 7, 0) {
		t.Skip(Version(t), "does not apply min-replicas-to-write to scripts")
	}
	s.Do(t, "CONFIG", "SET", "min-replicas-to-write", "1")
}
