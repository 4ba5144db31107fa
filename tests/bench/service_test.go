package bench

import (
	"bufio"
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/host"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/telemetry/tracing"
	"github.com/cocache/cocache/tests/redistest"
)

const serviceConfig = `
version: 1
listen: { http: { address: "127.0.0.1:0" }, resp: { address: "127.0.0.1:0" } }
namespaces: { bench: { type: cache } }
`

// served is the one item of a service, and where it is.
var (
	served     = makeItem(0, 100)
	servedPath = "/v1/namespaces/bench/keys/" + served.key
)

// serve runs a service in this process, which has a copy of its item.
func serve(t testing.TB, tracer *tracing.Tracer) *host.Host {
	h := serveConfig(t, tracer, serviceConfig)
	store(t, &redistest.Server{Addr: h.Addr("resp")})
	return h
}

// serveConfig runs an empty service in this process.
func serveConfig(t testing.TB, tracer *tracing.Tracer, text string) *host.Host {
	cfg, err := config.Load("-", strings.NewReader(text), os.LookupEnv)
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(background)
	t.Cleanup(end)
	h, err := host.Open(ctx, cfg, host.Options{Logger: quiet, Tracer: tracer})
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- h.Run(ctx) }()
	closeAtEnd(t, h.Close)
	closeAtEnd(t, func() error { end(); return <-ended })
	return h
}

// store gives the item to whoever speaks the protocol of Redis, and reads it back.
func store(t testing.TB, s *redistest.Server) {
	s.Await(t, "+OK", "SET", "bench:"+served.key, served.value)
	s.Await(t, served.value, "GET", "bench:"+served.key)
}

// connections ask over HTTP, one request after the other on each.
const connections = 16

// httpHit: the peer is net/http with a handler that only writes what ours has answered.
func httpHit(t testing.TB) []side {
	ours := serve(t, nil).Addr("http")
	answer, err := http.Get("http://" + ours + servedPath)
	if err != nil || !strings.HasPrefix(answer.Header.Get("Cache-Status"), "cocache-l2; hit") {
		t.Fatal(answer, err)
	}
	answer.Body.Close()
	answer.Header.Del("Date")
	bare := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		maps.Copy(w.Header(), answer.Header)
		io.WriteString(w, served.value)
	}))
	t.Cleanup(bare.Close)
	return []side{{"cocache", target{}, asking(t, ours)}, {"net/http alone", target{speed: 1}, asking(t, bare.Listener.Addr().String())}}
}

// tracedHit: spans go to a collector that drops them.
func tracedHit(t testing.TB) []side {
	var exported atomic.Int64
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body) // half of them count, too
		exported.Add(n)
	}))
	t.Cleanup(func() {
		if collector.Close(); exported.Load() == 0 {
			t.Error("nothing was traced")
		}
	})
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", collector.URL)
	t.Setenv("OTEL_TRACES_SAMPLER", "traceidratio")
	sampled := func(share string) func(w, n int) error {
		t.Setenv("OTEL_TRACES_SAMPLER_ARG", share)
		tracer := tracing.Open(background, tracing.Options{Logger: quiet})
		t.Cleanup(func() { tracer.Close(background) })
		return asking(t, serve(t, tracer).Addr("http"))
	}
	return []side{
		{"none", target{}, asking(t, serve(t, nil).Addr("http"))},
		{"of one in a hundred", target{}, sampled("0.01")},
		{"of all", target{}, sampled("1")},
	}
}

// asking is a client that costs next to nothing and makes no garbage: net/http's would be
// most of what is measured.
func asking(t testing.TB, address string, headerLines ...string) func(w, n int) error {
	var conns [connections]net.Conn
	var readers [connections]*bufio.Reader
	for i := range conns {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		closeAtEnd(t, conn.Close)
		conns[i], readers[i] = conn, bufio.NewReader(conn)
	}
	request := []byte("GET " + servedPath + " HTTP/1.1\r\nHost: localhost\r\n" + strings.Join(headerLines, "") + "\r\n")
	return func(w, n int) (err error) {
		for i := 0; i < n && err == nil; i++ {
			if _, err = conns[w].Write(request); err == nil {
				err = readAnswer(readers[w])
			}
		}
		return err
	}
}

func readAnswer(r *bufio.Reader) error {
	for {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return err
		}
		if string(line) == "\r\n" {
			break
		}
	}
	if body, err := r.Peek(len(served.value)); string(body) != served.value {
		return fmt.Errorf("the answer is %q, %w", body, err)
	}
	_, err := r.Discard(len(served.value))
	return err
}

const respName = "RESP hit in L2"

// reportRESP has redis-benchmark ask ours and a Redis for the same value.
func reportRESP(t *testing.T, w *bytes.Buffer) {
	ours, redis := serve(t, nil).Addr("resp"), redistest.Start(t)
	store(t, redis)
	for _, c := range []struct {
		pipeline, requests int
		speed              float64
	}{{1, 10_000, 0.9}, {16, 160_000, 1}} {
		r := row{name: fmt.Sprint(respName, ", 50 connections, pipeline ", c.pipeline), workers: 1}
		var rate float64 // of the latest run, by its own account, which leaves out its start
		against := func(address string) func(_, n int) error {
			return func(_, n int) (err error) {
				rate, err = redisBenchmark(address, c.pipeline, n)
				return err
			}
		}
		sides := []side{
			{"cocache", target{}, against(ours)},
			{"redis-server, in another process", target{speed: c.speed}, against(redis.Addr)},
			{"a server in Go that only answers", target{}, against(parrot(t))},
		}
		r.report(w, sides, func(s side) sample {
			got := r.run(t, s, c.requests)
			got.time = 1e9 / rate
			return got
		})
	}
}

// parrot answers the item to every command, without reading more of it than its first byte.
func parrot(t testing.TB) (address string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	closeAtEnd(t, listener.Close)
	one := fmt.Appendf(nil, "$%d\r\n%s\r\n", len(served.value), served.value)
	many := bytes.Repeat(one, 1024)
	talk := func(conn net.Conn) {
		defer conn.Close()
		for in := make([]byte, 1024); ; {
			n, err := conn.Read(in)
			if err != nil || bytes.Contains(in[:n], []byte("CONFIG")) { // which redis-benchmark does without
				return
			}
			conn.Write(many[:len(one)*bytes.Count(in[:n], []byte("*"))]) // or the next read fails
		}
	}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go talk(conn)
		}
	}()
	return listener.Addr().String()
}

// redisBenchmark answers requests a second; the program fails at the first that is refused.
func redisBenchmark(address string, pipeline, requests int) (float64, error) {
	_, port, _ := strings.Cut(address, ":")
	out, err := exec.Command("redis-benchmark", "-p", port, "-P", strconv.Itoa(pipeline), "-n", strconv.Itoa(requests), "--csv",
		"GET", "bench:"+served.key).Output()
	if err != nil {
		return 0, fmt.Errorf("redis-benchmark: %w", err)
	}
	table, err := csv.NewReader(bytes.NewReader(out)).ReadAll()
	if err != nil || len(table) != 2 {
		return 0, fmt.Errorf("redis-benchmark says %q: %w", out, err)
	}
	return strconv.ParseFloat(table[1][1], 64)
}
