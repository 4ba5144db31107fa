package harness

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/prereq"
)

// summaryScript prints wrk's results in a form that needs no unit conversion.
const summaryScript = `
function done(summary, latency)
  local e = summary.errors
  io.write(string.format("summary %d %d %d %d %d %d\n", summary.requests, e.status,
    e.connect + e.read + e.write + e.timeout, summary.bytes, summary.duration, latency:percentile(99)))
end`

// Wrk describes a run of wrk with one thread.
type Wrk struct {
	Connections int
	Seconds     int
	Token       string        // optional bearer token
	Script      string        // optional Lua code
	Timeout     time.Duration // of a request; wrk's default is 2 s
}

// WrkResult is the outcome of a run.
type WrkResult struct {
	Successes int64
	Errors    int64   // error responses, socket errors and timeouts
	Bytes     int64   // received, including headers
	Rate      float64 // successes per second
	P99       time.Duration
}

// Run requests the URL repeatedly.
func (w Wrk) Run(t *testing.T, url string) WrkResult {
	t.Helper()
	return w.Start(t, url)()
}

// Start is Run in the background. The function that it returns waits for the result.
func (w Wrk) Start(t *testing.T, url string) func() WrkResult {
	t.Helper()
	args := []string{"-t1", "-c" + strconv.Itoa(w.Connections), "-d" + strconv.Itoa(w.Seconds), "-s", WriteFile(t, "wrk.lua", w.Script+summaryScript)}
	if w.Token != "" {
		args = append(args, "-H", "Authorization: Bearer "+w.Token)
	}
	if w.Timeout > 0 {
		args = append(args, "--timeout", w.Timeout.String())
	}
	var out strings.Builder
	cmd := exec.CommandContext(t.Context(), prereq.Program(t, "wrk", "install the package wrk"), append(args, url)...)
	cmd.Stdout, cmd.Stderr = &out, &out
	Check(t, cmd.Start())
	return func() WrkResult {
		t.Helper()
		if err := cmd.Wait(); err != nil {
			t.Fatalf("wrk: %v\n%s", err, &out)
		}
		return parseWrk(t, out.String())
	}
}

func parseWrk(t *testing.T, out string) WrkResult {
	t.Helper()
	_, summary, _ := strings.Cut(out, "summary ")
	var responses, failed, socketErrors, received, microseconds, p99 int64
	if _, err := fmt.Sscan(summary, &responses, &failed, &socketErrors, &received, &microseconds, &p99); err != nil {
		t.Fatalf("parse the output of wrk: %v\n%s", err, out)
	}
	successes := responses - failed
	return WrkResult{successes, failed + socketErrors, received, 1e6 * float64(successes) / float64(microseconds), time.Duration(p99) * time.Microsecond}
}
