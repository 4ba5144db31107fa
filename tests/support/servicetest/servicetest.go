// Package servicetest builds and runs cocache-run binaries for black-box tests. [Shell] starts one process.
// [Fleet] has instances with restarts, reloads, tokens and regions.
package servicetest

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/capture"
	"github.com/cocache/cocache/tests/support/redistest"
)

// timeout bounds every wait. It only has to catch a hang on a busy machine.
const timeout = time.Minute

// Shell runs commands in a directory, with additional environment variables.
type Shell struct {
	Dir string
	Env []string
}

func (s Shell) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir = s.Dir
	cmd.Env = append(cmd.Environ(), s.Env...)
	return cmd
}

// Run returns the standard output of a command, and fails the test if the command fails.
func (s Shell) Run(t testing.TB, name string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := s.command(name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

// Service holds the listen addresses of a running instance.
type Service struct{ HTTP, RESP, Admin, Proxy string }

// Serve starts an instance, waits until it is ready, and stops it when the test
// ends. The config file must listen on ${HTTP}, and may use ${RESP}, ${ADMIN} and ${PROXY}.
func (s Shell) Serve(t testing.TB, binary, config string) Service {
	t.Helper()
	return s.Start(t, binary, config).Service
}

// Process is a running instance.
type Process struct {
	Service
	process *os.Process
	exited  chan struct{}
	killed  atomic.Bool
	code    int // set before exited is closed
	stopped sync.Once
	log     capture.Buffer
}

// Log returns what the instance has logged so far.
func (p *Process) Log() string { return p.log.String() }

// PID returns the process ID.
func (p *Process) PID() int { return p.process.Pid }

// Signal sends a signal to the process.
func (p *Process) Signal(t testing.TB, signal os.Signal) {
	t.Helper()
	if err := p.process.Signal(signal); err != nil {
		t.Fatal(err)
	}
}

// Wait blocks until the instance has exited, and returns its exit code.
func (p *Process) Wait() int {
	<-p.exited
	return p.code
}

// ExitUndelivered is the exit code of an instance that has saved its queued invalidations.
const ExitUndelivered = 69

// Kill crashes the instance and waits until it has exited.
func (p *Process) Kill() {
	p.killed.Store(true)
	_ = p.process.Kill() // fails only if it has exited
	<-p.exited
}

// stop shuts the instance down and waits until it has exited. It signals only once, because a second signal aborts.
func (p *Process) stop() {
	p.stopped.Do(func() {
		_ = p.process.Signal(syscall.SIGTERM) // fails only if it has exited
		defer time.AfterFunc(timeout, func() { _ = p.process.Kill() }).Stop()
		<-p.exited
	})
}

// Start is [Shell.Serve] for tests that need the process.
func (s Shell) Start(t testing.TB, binary, config string) *Process {
	t.Helper()
	p := s.Launch(t, binary, config)
	p.AwaitReady(t)
	return p
}

// AwaitReady waits until the instance reports that it is ready.
func (p *Process) AwaitReady(t testing.TB) {
	t.Helper()
	Eventually(t, "the service is ready", func() bool {
		select {
		case <-p.exited:
			t.Fatal("the service exited during startup")
		default:
		}
		response, err := Try(p.HTTP, "GET /readyz", "")
		return err == nil && response.Status == http.StatusOK && strings.Contains(response.Body, `"ready"`)
	})
}

var stateHomes sync.Map // of directories, by the name of their test

// stateHome keeps instances out of the user's home directory. Those of one test and its subtests share it, so that
// a restart finds its files.
func stateHome(t testing.TB) string {
	for name := t.Name(); name != "."; name = filepath.Dir(name) {
		if dir, ok := stateHomes.Load(name); ok {
			return dir.(string)
		}
	}
	dir, _ := stateHomes.LoadOrStore(t.Name(), t.TempDir())
	t.Cleanup(func() { stateHomes.Delete(t.Name()) })
	return dir.(string)
}

// Launch is [Shell.Start] without waiting until the instance listens or is ready.
func (s Shell) Launch(t testing.TB, binary, config string) *Process {
	t.Helper()
	service := freeAddresses(t)
	exited := make(chan struct{})
	p := &Process{Service: service, exited: exited}
	s.Env = append([]string{"XDG_STATE_HOME=" + stateHome(t)}, s.Env...)
	cmd := s.command(binary, config)
	cmd.Env = append(cmd.Env, "HTTP="+service.HTTP, "RESP="+service.RESP, "ADMIN="+service.Admin, "PROXY="+service.Proxy)
	cmd.Stderr = &p.log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p.process = cmd.Process
	go func() {
		defer close(exited)
		err := cmd.Wait()
		p.code = cmd.ProcessState.ExitCode()
		hasSaved := p.code == ExitUndelivered && strings.Contains(p.Log(), "queued invalidations are saved")
		if err != nil && !p.killed.Load() && !hasSaved {
			t.Errorf("%s: %v", cmd, err)
		}
	}()
	t.Cleanup(func() {
		p.stop()
		ExpectNoPanic(t, p.Log())
		if strings.Contains(p.Log(), "WARNING: DATA RACE") { // an instance that was killed has no exit status that says so
			t.Errorf("%s has a data race", cmd)
		}
		if t.Failed() {
			t.Logf("log of %s:\n%s", cmd, p.Log())
		}
	})
	return p
}

var recoveredPanic = regexp.MustCompile(`.*((request|command|loader) panicked|http2?: panic serving).*`)

// ExpectNoPanic fails the test if a service has logged a panic. The service recovers from those,
// so its clients may not notice one.
func ExpectNoPanic(t testing.TB, log string) {
	t.Helper()
	if line := recoveredPanic.FindString(log); line != "" {
		t.Errorf("the service recovered from a panic: %s", line)
	}
}

func freeAddresses(t testing.TB) Service {
	free := func() string { return "127.0.0.1:" + strconv.Itoa(redistest.FreePort(t)) }
	return Service{free(), free(), free(), free()}
}

// Response is an HTTP response that has been read to its end.
type Response struct {
	Status int
	Header http.Header
	Body   string
}

// Do is [Try] for requests that must get a response.
func Do(t testing.TB, address, request, body string, headers ...string) Response {
	t.Helper()
	response, err := Try(address, request, body, headers...)
	if err != nil {
		t.Fatal(err)
	}
	return response
}

// Try sends a request such as "GET /readyz". Headers have the form
// "Name: value". The content type of a body defaults to JSON.
func Try(address, request, body string, headers ...string) (Response, error) {
	return TryOn(nil, address, request, body, headers...)
}

// TryOn is [Try] on the persistent connections of a transport. With nil, the connection is closed.
func TryOn(transport http.RoundTripper, address, request, body string, headers ...string) (Response, error) {
	return TryWith(&http.Client{Transport: transport, Timeout: timeout}, address, request, body, headers...)
}

// TryWith is [TryOn] with the transport and the timeout of a client.
func TryWith(client *http.Client, address, request, body string, headers ...string) (Response, error) {
	method, path, _ := strings.Cut(request, " ")
	req, err := http.NewRequest(method, "http://"+address+path, strings.NewReader(body))
	if err != nil {
		return Response{}, err
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for _, header := range headers {
		if name, value, ok := strings.Cut(header, ": "); ok {
			req.Header.Set(name, value)
		}
	}
	req.Host, req.Close = req.Header.Get("Host"), client.Transport == nil
	response, err := client.Do(req)
	if err != nil {
		return Response{}, err
	}
	defer func() { _ = response.Body.Close() }()
	content, err := io.ReadAll(response.Body)
	return Response{response.StatusCode, response.Header, string(content)}, err
}

// Eventually polls until a condition holds.
func Eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(timeout); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out after %s waiting until %s", timeout, what)
		}
	}
}

// ReadFile returns the content of a file.
func ReadFile(t testing.TB, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// WriteFile creates or replaces the file dir/name and returns its path.
func WriteFile(t testing.TB, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}
