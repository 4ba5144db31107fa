package embedded

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/alicebob/miniredis/v2/proto"
)

// connection sends plain commands, and returns their encoded replies.
type connection struct {
	*testing.T
	conn    net.Conn
	replies *bufio.Reader
}

func connect(t *testing.T, dial func(context.Context) (net.Conn, error)) connection {
	t.Helper()
	conn, err := dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return connection{t, conn, bufio.NewReader(conn)}
}

func (c connection) send(command ...string) {
	c.Helper()
	if err := proto.Write(c.conn, command); err != nil {
		c.Fatal(err)
	}
}

func (c connection) receive() string {
	c.Helper()
	reply, err := proto.Read(c.replies)
	if err != nil {
		c.Fatal(err)
	}
	return reply
}

func (c connection) do(command ...string) string {
	c.Helper()
	c.send(command...)
	reply := c.receive()
	if c.replies.Buffered() > 0 {
		c.Fatalf("%.80q has more than the reply %.80q", command, reply)
	}
	return reply
}

// want checks that the reply contains a text. The words of the command are separated by spaces.
func (c connection) want(command, text string) {
	c.Helper()
	if reply := c.do(strings.Fields(command)...); !strings.Contains(reply, text) {
		c.Errorf("%.80s: got %.200q, want %q", command, reply, text)
	}
}

func startLimited(t *testing.T, maxBytes int64) *Server {
	server, err := NewLimited(Limit{MaxBytes: maxBytes})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return server
}

// onBothServers runs a test in a bubble, with and without a limit.
func onBothServers(t *testing.T, test func(*testing.T, *Server)) {
	for _, limited := range []bool{false, true} {
		t.Run(fmt.Sprint("limited=", limited), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if limited {
					test(t, startLimited(t, 1<<30))
					return
				}
				server := New()
				t.Cleanup(server.Close)
				test(t, server)
			})
		})
	}
}
