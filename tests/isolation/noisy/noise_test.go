//go:build linux

package noisy

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// noiseVariable makes the test binary the noisy tenant's client. In the test's own process, it would
// delay the quiet tenant's client.
const noiseVariable = "COCACHE_TEST_NOISE"

// order tells that process what to do.
type order struct {
	Scenario int
	Attempts int
	Client   client
}

// flood is how a noisy tenant uses a resource.
type flood struct {
	clients  int           // concurrent ones
	pause    time.Duration // of each between two attempts
	attempts int           // that make ten times the limit; the flood continues until the test ends it
	// admitted, if it is set, is the only outcome that counts as an attempt. A client that gets another
	// one stops, so the others keep a queue full.
	admitted string
	// attempt returns an outcome. n is unique.
	attempt func(ctx context.Context, c client, n int) string
}

// send is an attempt that sends one request, in which # stands for the attempt's number.
func send(request, body string, headers ...string) func(context.Context, client, int) string {
	return func(_ context.Context, c client, n int) string {
		number := fmt.Sprint(n)
		return outcome(c.do(strings.ReplaceAll(request, "#", number), strings.ReplaceAll(body, "#", number), headers...))
	}
}

const held = "held"

// hold sends the start of an HTTP exchange, and keeps the connection until ctx ends unless it is refused.
func hold(ctx context.Context, address, text string) string {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return outcome(servicetest.Response{}, err)
	}
	_, _ = io.WriteString(conn, text) // the read reports a failure
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err == nil && response.StatusCode < http.StatusBadRequest {
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		return held
	}
	defer func() { _ = conn.Close() }()
	if err != nil {
		return outcome(servicetest.Response{}, err)
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	return outcome(servicetest.Response{Status: response.StatusCode, Body: string(body)}, err)
}

// makeNoise prints an empty line when it has made enough attempts, their number for each line of its
// input, and their outcomes when that ends.
func makeNoise(text string) error {
	var o order
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		return err
	}
	f := scenarios[o.Scenario].flood
	o.Client.transport = &http.Transport{MaxIdleConnsPerHost: f.clients}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	var (
		begun, ended atomic.Int64
		mu           sync.Mutex
		outcomes     = map[string]int{}
	)
	for range f.clients {
		go func() { // ends with the process, because an attempt can take long
			for ; ; time.Sleep(f.pause) {
				result := f.attempt(ctx, o.Client, int(begun.Add(1)))
				refused := f.admitted != "" && result != f.admitted
				mu.Lock()
				outcomes[result]++
				if !refused && ended.Add(1) == int64(o.Attempts) {
					fmt.Println()
				}
				mu.Unlock()
				if refused {
					return
				}
			}
		}()
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		fmt.Println(ended.Load())
	}
	mu.Lock()
	return json.NewEncoder(os.Stdout).Encode(outcomes)
}

// noise is a running flood.
type noise struct {
	t      *testing.T
	enough chan struct{} // closed when it has made its attempts
	input  io.WriteCloser
	lines  chan string // of its output, but for the empty one
}

// rate returns the attempts per second during a function.
func (n *noise) rate(during func()) float64 {
	count := func() float64 {
		_, _ = fmt.Fprintln(n.input) // without an answer, the test fails
		return servicetest.Decode[float64](n.t, <-n.lines)
	}
	before, began := count(), time.Now()
	during()
	return (count() - before) / time.Since(began).Seconds()
}

// stop returns the outcomes.
func (n *noise) stop() map[string]int {
	_ = n.input.Close()
	return servicetest.Decode[map[string]int](n.t, <-n.lines)
}

// startNoise starts a scenario's flood.
func startNoise(t *testing.T, s scenario, c client) *noise {
	text, err := json.Marshal(order{slices.IndexFunc(scenarios, func(other scenario) bool { return other.name() == s.name() }), s.flood.attempts, c})
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	if measuring() { // a real client has a machine of its own
		cmd = exec.CommandContext(t.Context(), "chrt", "--idle", "0", os.Args[0])
	}
	cmd.Env, cmd.Stderr = append(os.Environ(), noiseVariable+"="+string(text)), os.Stderr
	input, _ := cmd.StdinPipe() // Start reports these errors
	output, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	n := &noise{t: t, enough: make(chan struct{}), input: input, lines: make(chan string, 1)}
	go func() {
		defer close(n.lines)
		for lines := bufio.NewScanner(output); lines.Scan(); {
			if lines.Text() == "" {
				close(n.enough)
			} else {
				n.lines <- lines.Text()
			}
		}
		_ = cmd.Wait() // without a report, the test fails
	}()
	return n
}
