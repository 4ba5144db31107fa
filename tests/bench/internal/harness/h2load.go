package harness

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

// H2load describes a run of h2load with one thread and a browser's headers.
type H2load struct{ Connections, Streams, Seconds int }

var h2loadSummary = regexp.MustCompile(`(?s)Application protocol: h2c?\n.*finished in [^,]+, ([\d.]+) req/s.* 0 failed, 0 errored, 0 timeout.* 0 3xx, 0 4xx, 0 5xx`)

// Run requests the URL repeatedly over HTTP/2, and returns the responses per second. The handshakes
// happen before the measurement.
func (h H2load) Run(t *testing.T, url string) float64 {
	t.Helper()
	args := []string{"-c", strconv.Itoa(h.Connections), "-m", strconv.Itoa(h.Streams), "-D", strconv.Itoa(h.Seconds), "--warm-up-time=200ms"}
	for name, values := range BrowserHeader {
		args = append(args, "-H", fmt.Sprintf("%s: %s", strings.ToLower(name), values[0]))
	}
	out := output(t, prereq.Program(t, "h2load", "install the package nghttp2-client"), append(args, url)...)
	summary := h2loadSummary.FindStringSubmatch(out)
	if summary == nil {
		t.Fatalf("h2load did not get only successful HTTP/2 responses:\n%s", out)
	}
	rate, err := strconv.ParseFloat(summary[1], 64)
	Check(t, err)
	return rate
}
