package redistest

import (
	"bufio"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
)

// Proxy forwards connections to the server and returns its own address. If the server is down,
// it accepts connections and closes them.
//
// reject, if not nil, sees each command with its arguments and returns an error reply for it, or
// "" to let it through. Arguments that contain line breaks are not split correctly.
func (s *Server) Proxy(t testing.TB, reject func(command []string) string) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { s.forward(client, reject) })
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
	})
	return listener.Addr().String()
}

// forward relays one connection until either side closes it.
func (s *Server) forward(client net.Conn, reject func([]string) string) {
	server, err := net.Dial("tcp", s.Addr)
	if err != nil {
		_ = client.Close()
		return
	}
	var replies sync.WaitGroup
	defer replies.Wait()
	defer func() { _ = server.Close() }()
	replies.Go(func() {
		_, _ = io.Copy(client, server)
		_ = client.Close()
	})
	for commands := bufio.NewReader(client); ; {
		raw, err := readReply(commands)
		if err != nil {
			return
		}
		if reject != nil {
			var command []string
			for i, lines := 2, strings.Split(raw, "\r\n"); i < len(lines); i += 2 {
				command = append(command, lines[i])
			}
			if reply := reject(command); reply != "" { // the server echoes it, which keeps replies in order
				raw = `EVAL "return {err=ARGV[1]}" 0 "` + reply + "\"\r\n"
			}
		}
		if _, err := io.WriteString(server, raw); err != nil {
			return
		}
	}
}
