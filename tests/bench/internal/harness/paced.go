//go:build linux

package harness

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Paced sends requests at a fixed rate, whether or not the server keeps up. Each latency counts from
// the request's scheduled time, so a stall also counts for the requests that it delayed. wrk instead
// waits for each response before it sends the next request, and hides those.
type Paced struct {
	Connections int
	Rate        float64 // requests per second
	Duration    time.Duration
	Header      http.Header
	// Next returns the path of a request, and the body that it must get.
	Next func() (path, body string)
	// Observe is told the latency of each request. It may be nil.
	Observe func(path string, latency time.Duration)
}

// Latencies are sorted.
type Latencies []time.Duration

// Quantile returns the latency below which the given share of requests stayed.
func (l Latencies) Quantile(share float64) time.Duration { return l[int(share*float64(len(l)-1))] }

// notPolled is a descriptor that ppoll skips.
const notPolled = -1

// pacedConn has at most one request in progress.
type pacedConn struct {
	fd       int
	due      time.Time
	path     string
	body     string
	received []byte
}

// Run checks that each response is a 200 with the right body. It uses one thread
// and ppoll, because Go's timers are only exact to a millisecond. It polls only the connections that
// await a response: the server may share the cores, and polling all would take a tenth of two.
func (p Paced) Run(t *testing.T, s *Server) Latencies {
	t.Helper()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	Check(t, unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0))

	var header bytes.Buffer
	Check(t, p.Header.Write(&header))
	var request []byte
	fds, conns := make([]unix.PollFd, p.Connections), make([]pacedConn, p.Connections)
	var idle []int
	for i := range fds {
		conns[i].fd = dial(t, s.Address)
		fds[i] = unix.PollFd{Fd: notPolled, Events: unix.POLLIN}
		idle = append(idle, i)
		defer func() { _ = unix.Close(conns[i].fd) }()
	}

	total, buffer, start := int(p.Rate*p.Duration.Seconds()), make([]byte, 64<<10), time.Now()
	due := func(n int) time.Time { return start.Add(time.Duration(float64(n) / p.Rate * float64(time.Second))) }
	latencies := make(Latencies, 0, total)
	for sent := 0; len(latencies) < total; {
		for ; sent < total && len(idle) > 0 && time.Until(due(sent)) <= 0; sent, idle = sent+1, idle[1:] {
			c := &conns[idle[0]]
			c.path, c.body = p.Next()
			c.due = due(sent)
			fds[idle[0]].Fd = int32(c.fd)
			request = fmt.Appendf(request[:0], "GET %s HTTP/1.1\r\nHost: %s\r\n%s\r\n", c.path, s.Address, header.Bytes())
			if _, err := unix.Write(c.fd, request); err != nil {
				t.Fatal(err)
			}
		}
		wait := time.Second
		if sent < total && len(idle) > 0 {
			wait = max(time.Until(due(sent)), 0)
		}
		if _, err := unix.Ppoll(fds, new(unix.NsecToTimespec(int64(wait))), nil); errors.Is(err, unix.EINTR) {
			continue
		} else if err != nil || time.Since(start) > p.Duration+time.Minute {
			t.Fatalf("%d of %d responses after %s: %v", len(latencies), total, time.Since(start), err)
		}
		for i := range fds {
			if fds[i].Revents == 0 {
				continue
			}
			n, err := unix.Read(int(fds[i].Fd), buffer)
			if n <= 0 {
				t.Fatalf("the server closed a connection: %v", err)
			}
			c := &conns[i]
			c.received = append(c.received, buffer[:n]...)
			head, content, _ := bytes.Cut(c.received, []byte("\r\n\r\n"))
			if len(content) < len(c.body) {
				continue
			}
			if !bytes.HasPrefix(head, []byte("HTTP/1.1 200")) || string(content) != c.body {
				t.Fatalf("unexpected response:\n%s", c.received)
			}
			latencies, idle, c.received = append(latencies, time.Since(c.due)), append(idle, i), c.received[:0]
			fds[i].Fd = notPolled
			if p.Observe != nil {
				p.Observe(c.path, latencies[len(latencies)-1])
			}
		}
	}
	slices.Sort(latencies)
	return latencies
}

// dial returns a connected socket that Go's poller does not watch.
func dial(t *testing.T, address string) int {
	to, err := net.ResolveTCPAddr("tcp4", address)
	Check(t, err)
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	Check(t, err)
	Check(t, unix.Connect(fd, &unix.SockaddrInet4{Port: to.Port, Addr: [4]byte(to.IP.To4())}))
	return fd
}
