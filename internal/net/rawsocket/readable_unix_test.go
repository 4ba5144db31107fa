//go:build unix

package rawsocket

import "testing"

func TestIdleCheckDoesNotAllocate(t *testing.T) {
	socket, _ := pair(t)
	readable := ReadableFunc(socket)
	allocations := testing.AllocsPerRun(100, func() {
		if readable() {
			t.Error("an idle socket is readable")
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations per check", allocations)
	}
}
