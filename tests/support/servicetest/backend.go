package servicetest

import (
	"fmt"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
)

// Backend is what a fleet stores its data in.
type Backend struct {
	Servers []*redistest.Server // empty with the embedded store
	// Settings are the fields of the redis section, without its braces.
	Settings string
}

// StartBackend starts the servers for a value of redis.mode: embedded, standalone or cluster. The
// service gets only the rights that the manual lists. The test must be two directories below tests/.
func StartBackend(t testing.TB, mode string) Backend {
	t.Helper()
	b := Backend{Settings: "mode: " + mode + ", command-timeout: 20s"}
	switch mode {
	case "embedded":
		return b
	case "standalone":
		b.Servers = []*redistest.Server{redistest.Start(t)}
	case "cluster":
		b.Servers = redistest.StartMasters(t, 3, 0).Servers
	default:
		t.Fatalf("unknown mode %q", mode)
	}
	Restrict(t, b.Servers...)
	b.Settings += fmt.Sprintf(", addresses: [%q], username: cocache, password: secret", b.Servers[0].Addr)
	return b
}

// Restrict creates the user cocache with the password secret and the rights that the manual lists.
func Restrict(t testing.TB, servers ...*redistest.Server) {
	t.Helper()
	for _, server := range servers {
		server.Do(t, append([]string{"ACL", "SETUSER", "cocache", "on", ">secret"}, redistest.Rights(t, "../../../docs/reference/redis.md")...)...)
	}
}
