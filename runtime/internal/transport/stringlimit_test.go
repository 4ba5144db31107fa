package transport

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/redistest"
)

func TestHiddenStringLimitIsRequestedOnce(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	server.Do(t, "ACL", "SETUSER", "default", "-config")
	c := open(t, server, Options{})
	conn, err := c.Usable(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := conn.CheckStringSize(t.Context(), 2*LowestStringLimit); err != nil {
			t.Fatal(err)
		}
		known := c.stringLimit.Load()
		known.readAt = known.readAt.Add(-stringLimitMaxAge)
	}
	if log := server.Do(t, "ACL", "LOG"); !strings.Contains(log, "count\r\n:1\r\n") {
		t.Errorf("want one denied command, got %q", log)
	}
}
