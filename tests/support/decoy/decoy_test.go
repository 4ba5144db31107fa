package decoy_test

import (
	"errors"
	"net"
	"syscall"
	"testing"

	"github.com/cocache/cocache/tests/support/decoy"
)

// recorder counts failures instead of reporting them.
type recorder struct {
	testing.TB
	failures int
}

func (r *recorder) Errorf(string, ...any) { r.failures++ }

func TestOnlyAConnectionFailsTheTest(t *testing.T) {
	for network, start := range map[string]func(testing.TB) string{"tcp": decoy.Address, "unix": decoy.Socket} {
		var untouched, reached recorder
		t.Run(network, func(t *testing.T) {
			untouched.TB, reached.TB = t, t
			start(&untouched)
			conn, err := net.Dial(network, start(&reached))
			if err != nil {
				t.Fatal(err)
			}
			_ = conn.Close()
		})
		if untouched.failures != 0 || reached.failures != 1 {
			t.Errorf("%s: %d failures without a connection and %d with one, want 0 and 1", network, untouched.failures, reached.failures)
		}
	}
}

func TestRefusing(t *testing.T) {
	if _, err := net.Dial("tcp", decoy.Refusing(t)); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("error = %v, want the connection refused", err)
	}
}
