//go:build linux

package isolation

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

	"github.com/cocache/cocache/tests/servicetest"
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

// makeNoise prints an empty line when it has made enough attempts, and their outcomes when its input ends.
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
	_, _ = io.Copy(io.Discard, os.Stdin)
	mu.Lock()
	return json.NewEncoder(os.Stdout).Encode(outcomes)
}

// startNoise starts a scenario's flood. enough is closed when that has made its attempts.
func startNoise(t *testing.T, s scenario, c client) (enough <-chan struct{}, stop func() map[string]int) {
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
	reached, report := make(chan struct{}), make(chan string, 1)
	go func() {
		lines := bufio.NewScanner(output)
		for lines.Scan() && lines.Text() == "" {
			close(reached)
		}
		text := lines.Text()
		_ = cmd.Wait() // without a report, the test fails
		report <- text
	}()
	return reached, func() map[string]int {
		_ = input.Close()
		return servicetest.Decode[map[string]int](t, <-report)
	}
}
