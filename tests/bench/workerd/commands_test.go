//go:build linux

package workerd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/support/redistest"
)

// exchange is what a client sends at once, and the reply that it must get.
type exchange struct{ request, reply []byte }

func (e *exchange) add(reply string, command ...string) *exchange {
	e.request = fmt.Appendf(e.request, "*%d\r\n", len(command))
	for _, argument := range command {
		e.request = append(e.request, bulk(argument)...)
	}
	e.reply = append(e.reply, reply...)
	return e
}

func bulk(text string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text) }

func (e *exchange) run(conn net.Conn) error {
	if _, err := conn.Write(e.request); err != nil {
		return err
	}
	got := make([]byte, len(e.reply))
	if _, err := io.ReadFull(conn, got); err != nil || !bytes.Equal(got, e.reply) {
		return errors.Join(err, fmt.Errorf("%.60q got %.200q, want %.60q", e.request, got, e.reply))
	}
	return nil
}

// commandWorkload is a row of the Redis protocol. Each connection repeats its exchanges in order.
type commandWorkload struct {
	name        string
	namespace   string // the fields of the namespace "bench"
	connections int
	target      float64
	prepare     *exchange
	exchanges   func(connection int) []*exchange
}

func commandWorkloads() []commandWorkload {
	const ok = "+OK\r\n"
	small, large := harness.Document("", 100), harness.Document("", 100_000)
	key := func(connection, i int) string { return fmt.Sprint("bench:", connection, "-", i) }
	sets := func(connection, count int, value string) *exchange {
		e := &exchange{}
		for i := range count {
			e.add(ok, "SET", key(connection, i), value)
		}
		return e
	}
	mget, members := []string{"MGET"}, &exchange{}
	for i := range 100 {
		mget = append(mget, key(0, i))
	}
	for batch := range 9 {
		command := []string{"SADD", "bench:set"}
		for i := range 1000 {
			command = append(command, fmt.Sprintf("%d-%034d", batch, i))
		}
		members.add(":1000\r\n", command...)
	}
	return []commandWorkload{
		{"`SET` of 100 KB", "type: cache", 8, 1.0 / 14, &exchange{}, func(connection int) []*exchange {
			return []*exchange{sets(connection, 1, large)}
		}},
		{"16 pipelined `SET`s of 100 B", "type: cache", 32, 1.0 / 18, &exchange{}, func(connection int) []*exchange {
			return []*exchange{sets(connection, 16, small)}
		}},
		{"`MGET` of 100 keys that only Redis has", "local: { enabled: false }", 8, 1.0 / 13, sets(0, 100, small), func(int) []*exchange {
			return []*exchange{new(exchange).add("*100\r\n"+strings.Repeat(bulk(small), 100), mget...)}
		}},
		{"`SADD` or `SREM`, and then `SISMEMBER`, among 9,000 members", "type: set-store", 8, 1.0 / 20, members, func(connection int) []*exchange {
			step := func(command, reply string) *exchange {
				return new(exchange).add(reply, command, "bench:set", fmt.Sprint("member-", connection))
			}
			return []*exchange{step("SADD", ":1\r\n"), step("SISMEMBER", ":1\r\n"), step("SREM", ":1\r\n"), step("SISMEMBER", ":0\r\n")}
		}},
	}
}

// commands compares the Redis protocol with a Redis server.
func (j *job) commands(t *testing.T) {
	j.report.WriteString("\n## The Redis protocol\n\n| Commands | Connections | cocache | Redis |\n|---|---|---|---|\n")
	for _, w := range commandWorkloads() {
		t.Run(w.name, func(t *testing.T) {
			behind, alone := redistest.Start(t), redistest.Start(t)
			server := harness.StartAllListeners(t, j.binary, behind.Addr, "namespaces: { bench: { "+w.namespace+" } }\n")
			sides := []side{
				{"cocache", server.RESP, []*harness.Server{server, {PID: behind.PID()}}},
				{"Redis", alone.Addr, []*harness.Server{{PID: alone.PID()}}},
			}
			for _, s := range sides {
				harness.Check(t, repeatUntil(time.Now(), s.address, []*exchange{w.prepare}, new(atomic.Int64)))
			}
			costs := inTurns(sides, func(s side) float64 { return w.cpuPerExchange(t, s) })
			ratios := divide(costs["Redis"], costs["cocache"])
			fmt.Fprintf(&j.report, "| %s | %d | %.0f µs | %.3f × (1/%.0f) |\n", w.name, w.connections,
				harness.Median(costs["cocache"]), harness.Median(ratios), 1/harness.Median(ratios))
			j.target(w.name, ratios, w.target)
		})
	}
}

// cpuPerExchange returns microseconds.
func (w commandWorkload) cpuPerExchange(t *testing.T, s side) float64 {
	var done atomic.Int64
	var clients sync.WaitGroup
	errs := make([]error, w.connections)
	before, end := s.cpu(), time.Now().Add(time.Second)
	for connection := range errs {
		clients.Go(func() { errs[connection] = repeatUntil(end, s.address, w.exchanges(connection), &done) })
	}
	clients.Wait()
	harness.Check(t, errors.Join(errs...))
	return float64((s.cpu() - before).Microseconds()) / float64(done.Load())
}

// repeatUntil runs all exchanges at least once, on a new connection.
func repeatUntil(end time.Time, address string, exchanges []*exchange, done *atomic.Int64) (err error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if err := conn.SetDeadline(end.Add(30 * time.Second)); err != nil {
		return err
	}
	for {
		for _, e := range exchanges {
			if err := e.run(conn); err != nil {
				return err
			}
			done.Add(1)
		}
		if !time.Now().Before(end) {
			return nil
		}
	}
}
