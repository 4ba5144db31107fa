// Package harness starts cocache-run, nginx, Varnish, an origin and wrk for the benchmarks that
// compare the service with HTTP caches. Every server stops at the end of its test.
package harness

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/redistest"
)

// Server is a cache under test.
type Server struct {
	Address string
	PID     int
	Startup time.Duration // until it was ready
	Stop    func()        // may be called more than once

	RESP, Admin, Proxy string // set if the server has that listener
	CacheDirectory     string // set for nginx

	encrypted bool
	keyAPI    string // the address of the HTTP API, if Address is a route's
}

// URL returns the URL of a path on the server.
func (s *Server) URL(path string) string {
	if s.encrypted {
		return "https://" + s.Address + path
	}
	return "http://" + s.Address + path
}

// Suspend keeps a server from using the CPU for the rest of the test. Stopping it would make the kernel
// free its memory, which can delay other programs.
func (s *Server) Suspend(t *testing.T) {
	Check(t, syscall.Kill(s.PID, syscall.SIGSTOP))
	t.Cleanup(func() { Check(t, syscall.Kill(s.PID, syscall.SIGCONT)) })
}

// KeyPath returns the path of a key. The benchmarks request the same paths from every cache.
func KeyPath(namespace, key string) string { return "/v1/namespaces/" + namespace + "/keys/" + key }

// start runs a command and waits until /readyz at address returns 200.
func start(t *testing.T, address, program string, args ...string) *Server {
	t.Helper()
	return startServer(t, &Server{Address: address}, program, args...)
}

func startServer(t *testing.T, s *Server, program string, args ...string) *Server {
	t.Helper()
	var log bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.Stderr = &log, &log
	cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+t.TempDir()) // instead of the user's home directory
	began := time.Now()
	Check(t, cmd.Start())
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	s.PID, s.Stop = cmd.Process.Pid, sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // it may have exited already
		<-exited                                //nolint:errcheck // the signal may be its status
	})
	t.Cleanup(s.Stop)
	for {
		_, err := Get(s.URL("/readyz"), "")
		if s.Startup = time.Since(began); err == nil {
			return s
		}
		if len(exited) > 0 || s.Startup > 5*time.Minute {
			s.Stop()
			t.Fatalf("%s did not become ready: %v\n%s", program, err, &log)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// transport keeps the connections of concurrent callers open.
var (
	transport = &http.Transport{MaxIdleConnsPerHost: 64, TLSClientConfig: &tls.Config{RootCAs: x509.NewCertPool()}}
	client    = &http.Client{Transport: transport}
)

// Get returns the body of a 200 response. It sends the bearer token unless that is empty.
func Get(url, token string) (string, error) {
	request, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s", response.Status, body)
	}
	return string(body), err
}

func freeAddress(t *testing.T) string { return fmt.Sprint("127.0.0.1:", redistest.FreePort(t)) }

// WriteFile writes a file in a new temporary directory and returns its path.
func WriteFile(t *testing.T, name, content string) string {
	path := filepath.Join(t.TempDir(), name)
	Check(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func output(t *testing.T, program string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", program, err, out, &stderr)
	}
	return string(out)
}

// Check ends the test if there is an error.
func Check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
