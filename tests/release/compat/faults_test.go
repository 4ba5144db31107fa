package compat_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestRemainingErrorCodes provokes the codes that take timing or damaged data, in every build.
// It lasts a minute, because the timeout of an upload cannot be configured.
func TestRemainingErrorCodes(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T){"current": func(t *testing.T) { testRemainingErrorCodes(t, servicetest.Build(t)) }}
	for _, release := range released.All() {
		tests[release.String()] = func(t *testing.T) { testRemainingErrorCodes(t, release.Binary(t)) }
	}
	together(t, tests)
}

func testRemainingErrorCodes(t *testing.T, binary string) {
	server := redistest.Start(t)
	shell := servicetest.Shell{Env: []string{"REDIS=" + server.Addr}}
	i := instance{Service: shell.Serve(t, binary, "testdata/faults.yaml"), t: t, binary: binary}

	// Two uploads that send no body take all of limits.max-inflight-bytes.
	stalled := stallUpload(t, i.HTTP)
	stallUpload(t, i.HTTP)
	i.expect(
		exchange{"PUT uploads/keys/k", "1", "", 503, `"overloaded"`},
		exchange{"GET retry/keys/k", "", "", 503, `"loader-retry"`},
		exchange{"GET slow/keys/k", "", "", 504, `"load-timeout"`},
	)
	checkDamagedValues(i, server)
	checkStartingAndDraining(t, binary)
	wantProblem(t, readResponse(t, stalled), 408, "request-timeout")
}

func wantProblem(t *testing.T, r servicetest.Response, status int, code string) {
	t.Helper()
	if r.Status != status || decode[struct{ Code string }](t, r).Code != code {
		t.Errorf("response = %d %s, want %d with the code %s", r.Status, r.Body, status, code)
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

func checkDamagedValues(i instance, server *redistest.Server) {
	const headerSize = "174" // the value follows it in a cache, whose entries have no digest
	i.expect(write("PUT store/keys/longer", "1", ""), write("PUT cache/keys/not-json", "1", ""))
	server.Do(i.t, "APPEND", "cocache:{}store:longer", "1")
	server.Do(i.t, "SETRANGE", "cocache:{}cache:not-json", headerSize, "{")
	i.expect(
		exchange{"GET store/keys/longer", "", "", 500, `"value-corrupt"`},
		exchange{"POST cache/batch/get", `{"keys":["not-json"]}`, "", 200, `"status":500,"code":"internal"`},
	)
}

// checkStartingAndDraining holds a start and a reload with a loader that takes minutes to open.
func checkStartingAndDraining(t *testing.T, binary string) {
	const (
		quick = `{ version: 1, listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }, namespaces: { n: { type: cache } } }`
		// Top-level code runs when the loader is opened.
		loader = `, loader: { js: { inline: "await new Promise((f) => setTimeout(f, 280000)); export const load = () => 1" }, limits: { timeout: 290s } }`
	)
	slow := strings.Replace(quick, "type: cache", "type: cache, loads: { timeout: 5m }"+loader, 1)
	dir := t.TempDir()

	starting := servicetest.Shell{}.Launch(t, binary, servicetest.WriteFile(t, dir, "slow.yaml", slow))
	instance{Service: starting.Service, t: t, binary: binary}.await(exchange{"GET n/keys/k", "", "", 503, `"starting"`})
	starting.Kill()

	// One of two reloads is refused, which shows that the other is in progress.
	draining := servicetest.Shell{}.Start(t, binary, servicetest.WriteFile(t, dir, "config.yaml", quick))
	servicetest.WriteFile(t, dir, "config.yaml", slow)
	responses := make(chan servicetest.Response, 2)
	for range cap(responses) {
		go func() {
			r, err := servicetest.Try(draining.Admin, "POST /admin/v1/reload", "")
			if err != nil {
				r.Body = err.Error()
			}
			responses <- r
		}()
	}
	wantProblem(t, <-responses, 409, "reload-in-progress")
	draining.Signal(t, syscall.SIGTERM)
	wantProblem(t, <-responses, 503, "draining")
	draining.Wait()
}
