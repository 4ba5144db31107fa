package neighbours

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/figures"
	"github.com/cocache/cocache/tests/capture"
	"github.com/cocache/cocache/tests/redistest"
)

// soon is far above what a machine under load needs.
const soon = 30 * time.Second

// service is a process of the binary with a Redis of its own.
type service struct {
	*testing.T
	redis  *redistest.Server
	addr   map[string]string // by protocol
	log    *capture.Buffer
	client *http.Client
	pid    int
}

// serve starts one with these namespaces, given as YAML.
func serve(t *testing.T, namespaces string) *service {
	t.Helper()
	s := &service{T: t, redis: redistest.Start(t), log: &capture.Buffer{},
		client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1000}}}
	port := func() string { return "127.0.0.1:" + strconv.Itoa(redistest.FreePort(t)) }
	s.addr = map[string]string{"HTTP": port(), "RESP": port()}
	file := filepath.Join(t.TempDir(), "config.yaml")
	text := fmt.Sprintf("version: 1\nlisten: { http: { address: %q }, resp: { address: %q } }\nredis: { addresses: [%q], heartbeat: 1m }\nshutdown: { delay: 0s }\nnamespaces:\n%s",
		s.addr["HTTP"], s.addr["RESP"], s.redis.Addr, namespaces)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s.start(file)
	s.redis.Do(t, "CONFIG", "RESETSTAT") // connecting sends EXISTS too, which lookedUp counts
	return s
}

func (s *service) start(file string) {
	cmd := exec.Command(filepath.Join(binaries, "cocache-run"), file)
	cmd.Stdout, cmd.Stderr = s.log, s.log
	if err := cmd.Start(); err != nil {
		s.Fatal(err)
	}
	s.pid = cmd.Process.Pid
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	s.Cleanup(func() {
		s.client.CloseIdleConnections()
		cmd.Process.Signal(os.Interrupt) // fails only when it has exited
		select {
		case err := <-exited:
			if err != nil {
				s.Errorf("the service ended with %v", err)
			}
		case <-time.After(soon):
			cmd.Process.Kill()
			<-exited
			s.Error("the service did not end")
		}
		if s.Failed() {
			s.Logf("log:\n%.5000s", s.log)
		}
	})
	s.until("the service is ready", func() error {
		select {
		case err := <-exited:
			exited <- err
			s.Fatalf("the service exited: %v\n%s", err, s.log)
		default:
		}
		resp, err := s.client.Get("http://" + s.addr["HTTP"] + "/readyz")
		if err == nil {
			resp.Body.Close()
			if resp.StatusCode != http.StatusOK {
				err = errors.New(resp.Status)
			}
		}
		return err
	})
}

// until asks again and again, and fails the test with the last error.
func (s *service) until(what string, try func() error) {
	s.Helper()
	for deadline := time.Now().Add(soon); ; time.Sleep(5 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			s.Fatalf("not in time: %s: %v", what, err)
		}
	}
}

// answer is what a read came to.
type answer struct {
	status int
	code   string // of a problem
	from   string // Cache-Status
	body   string
}

func (a answer) String() string { return fmt.Sprintf("%d %s %.200s", a.status, a.code, a.body) }

// read asks for a key; a client that leaves has status 0.
func (s *service) read(req *http.Request) answer {
	resp, err := s.client.Do(req)
	if err != nil {
		if req.Context().Err() == nil {
			s.Error(err)
		}
		return answer{}
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil && req.Context().Err() == nil {
		s.Error(err)
	}
	a := answer{status: resp.StatusCode, from: resp.Header.Get("Cache-Status"), body: string(text)}
	var problem struct{ Code string }
	if a.status != http.StatusOK && json.Unmarshal(text, &problem) == nil {
		a.code = problem.Code
	}
	return a
}

// get reads a key for somebody who waits.
func (s *service) get(namespace, key string) answer { return s.read(s.request(namespace, key)) }

func (s *service) request(namespace, key string) *http.Request {
	req, err := http.NewRequest(http.MethodGet, "http://"+s.addr["HTTP"]+"/v1/namespaces/"+namespace+"/keys/"+url.PathEscape(key), nil)
	if err != nil {
		s.Fatal(err)
	}
	return req
}

// figures are what the service has counted for a namespace.
func (s *service) figures(namespace string) (f figures.Figures) {
	s.Helper()
	resp, err := s.client.Get("http://" + s.addr["HTTP"] + "/v1/namespaces/" + namespace + "/stats")
	if err != nil {
		s.Fatal(err)
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(&f); err != nil {
		s.Fatal(err)
	}
	return f
}

func sum(counts map[string]uint64) (all uint64) {
	for _, n := range counts {
		all += n
	}
	return all
}

// lookedUp is how often a read has looked in Redis for an entry that is not there.
func (s *service) lookedUp() int {
	s.Helper()
	_, rest, _ := strings.Cut(s.redis.Do(s.T, "INFO", "commandstats"), "cmdstat_exists:calls=")
	calls, _, _ := strings.Cut(rest, ",")
	n, err := strconv.Atoi(calls)
	if err != nil {
		s.Fatal(err)
	}
	return n
}
