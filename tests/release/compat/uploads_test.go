package compat_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestStalledUploads provokes two error codes that take time. It lasts a minute, because the timeout of an upload
// cannot be configured.
func TestStalledUploads(t *testing.T) {
	t.Parallel()
	const config = `version: 1
listen: { http: { address: "${HTTP}" } }
redis: { mode: embedded }
limits: { max-value-bytes: 8KiB, max-batch-bytes: 16KiB, max-inflight-bytes: 16KiB }
namespaces: { uploads: { type: store } }
`
	binary := servicetest.Build(t)
	i := instance{servicetest.Shell{}.Serve(t, binary, servicetest.WriteFile(t, t.TempDir(), "config.yaml", config)), t, binary}

	// Two uploads that send no body take all of limits.max-inflight-bytes.
	stalled := stallUpload(t, i.HTTP)
	stallUpload(t, i.HTTP)
	i.expect(exchange{"PUT uploads/keys/k", "1", "", 503, `"overloaded"`})
	if r := readResponse(t, stalled); r.Status != http.StatusRequestTimeout || !strings.Contains(r.Body, `"request-timeout"`) {
		t.Errorf("response = %d %s, want 408 with the code request-timeout", r.Status, r.Body)
	}
}

// stallUpload announces a body of 8 KiB, and returns once the service waits for it.
func stallUpload(t *testing.T, address string) *bufio.Reader {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(5 * time.Minute)) // fails only if it is closed
	_, err = fmt.Fprintf(conn, "PUT /v1/namespaces/uploads/keys/k HTTP/1.1\r\nHost: %s\r\n"+
		"Content-Type: application/json\r\nContent-Length: 8192\r\nExpect: 100-continue\r\n\r\n", address)
	if err != nil {
		t.Fatal(err)
	}
	responses := bufio.NewReader(conn)
	if r := readResponse(t, responses); r.Status != http.StatusContinue {
		t.Fatalf("the upload got %d %s", r.Status, r.Body)
	}
	return responses
}

func readResponse(t *testing.T, responses *bufio.Reader) servicetest.Response {
	t.Helper()
	r, err := http.ReadResponse(responses, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return servicetest.Response{Status: r.StatusCode, Body: string(body)}
}
