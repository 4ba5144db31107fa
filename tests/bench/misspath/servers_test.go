//go:build linux

package misspath

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/prereq"
	"github.com/cocache/cocache/tests/redistest"
)

// document is the 1 KiB of JSON that the origin returns for every key.
var document = `{"text":"` + strings.Repeat("x", 1013) + `"}`

type origin struct {
	url      string
	requests atomic.Int64
}

func startOrigin(t *testing.T, delay time.Duration) *origin {
	o := &origin{}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		o.requests.Add(1)
		time.Sleep(delay)
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "max-age=600")
		_, _ = io.WriteString(w, document) // clients disconnect at the end of a run
	}))
	t.Cleanup(s.Close)
	o.url = s.URL
	return o
}

// server is a cache under test.
type server struct {
	url     string
	pid     int
	startup time.Duration // until it was ready
	stop    func()
}

// startServer runs a command and waits until /readyz at address returns 200.
func startServer(t *testing.T, address, program string, args ...string) *server {
	t.Helper()
	var log bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.Stderr = &log, &log
	began := time.Now()
	check(t, cmd.Start())
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	s := &server{url: "http://" + address, pid: cmd.Process.Pid, stop: sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // it may have exited already
		<-exited
	})}
	t.Cleanup(s.stop)
	for {
		_, err := get(s.url + "/readyz")
		if s.startup = time.Since(began); err == nil {
			return s
		}
		if len(exited) > 0 || s.startup > 5*time.Minute {
			s.stop()
			t.Fatalf("%s did not become ready: %v\n%s", program, err, &log)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// startCocache serves the namespaces with default settings and a Redis server of its own.
func startCocache(t *testing.T, binary, namespaces string) *server {
	address := freeAddress(t)
	config := fmt.Sprintf("version: 1\nlisten: { http: { address: %q } }\nredis: { addresses: [%q] }\nnamespaces:\n%s",
		address, redistest.Start(t).Addr, namespaces)
	return startServer(t, address, binary, writeFile(t, "config.yaml", config))
}

func startVarnish(t *testing.T, o *origin) *server {
	address := freeAddress(t)
	return startServer(t, address, prereq.Program(t, "varnishd", "install the package varnish"),
		"-j", "none", "-F", "-a", address, "-b", strings.TrimPrefix(o.url, "http://"), "-n", t.TempDir())
}

const nginxConfig = `daemon off;
user root; # ignored for other users; root's workers could otherwise not enter the directory
worker_processes auto;
pid nginx.pid;
events { worker_connections 768; }
http {
  access_log off;
  client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
  proxy_cache_path cache keys_zone=cache:64m;
  upstream origin { server %s; keepalive 256; }
  server {
    listen %s;
    location / { proxy_pass http://origin; proxy_cache cache; proxy_http_version 1.1; proxy_set_header Connection ""; }
  }
}`

func startNginx(t *testing.T, o *origin) *server {
	address := freeAddress(t)
	config := writeFile(t, "nginx.conf", fmt.Sprintf(nginxConfig, strings.TrimPrefix(o.url, "http://"), address))
	return startServer(t, address, prereq.Program(t, "nginx", "install the package nginx"), "-e", "stderr", "-p", filepath.Dir(config), "-c", config)
}

// usage is what a server and its child processes use.
type usage struct {
	processes int
	mebibytes float64 // proportional set size, which counts shared pages once
	cpu       time.Duration
}

func (s *server) usage() (u usage) {
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	pid := strconv.Itoa(s.pid)
	for _, file := range files {
		stat, _ := os.ReadFile(file) // empty if the process has exited
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(fields) < 15 || fields[1] != pid && file != "/proc/"+pid+"/stat" {
			continue
		}
		u.processes++
		for _, field := range fields[11:15] { // utime, stime, cutime, cstime
			ticks, _ := strconv.Atoi(field)
			u.cpu += time.Duration(ticks) * 10 * time.Millisecond
		}
		rollup, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "smaps_rollup"))
		if _, rest, ok := strings.Cut(string(rollup), "\nPss:"); ok {
			kibibytes, _ := strconv.ParseFloat(strings.Fields(rest)[0], 64)
			u.mebibytes += kibibytes / 1024
		}
	}
	return u
}

func (s *server) keyURL(namespace, key string) string {
	return s.url + "/v1/namespaces/" + namespace + "/keys/" + key
}

// timeRead reads a key, checks its value and returns the latency.
func (s *server) timeRead(t *testing.T, namespace, key, want string) time.Duration {
	t.Helper()
	began := time.Now()
	if got, err := get(s.keyURL(namespace, key)); err != nil || got != want {
		t.Fatalf("read %s/%s = %q, %v; want %q", namespace, key, got, err, want)
	}
	return time.Since(began)
}

func get(url string) (string, error) {
	response, err := http.Get(url)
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

func freeAddress(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	check(t, listener.Close())
	return listener.Addr().String()
}

func writeFile(t *testing.T, name, content string) string {
	path := filepath.Join(t.TempDir(), name)
	check(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func output(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
	return string(out)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
