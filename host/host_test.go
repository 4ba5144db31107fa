package host_test

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/cocache/cocache/host"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/tests/support/capture"
)

// worker is the command line that makes this binary run scripts.
var worker = []string{os.Args[0], "js-worker"}

func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], worker[1:]) {
		if err := loading.ServeWorker(); err != nil {
			log.Fatal(err)
		}
		return
	}
	state, err := os.MkdirTemp("", "cocache-state") // instead of the user's home directory
	if err != nil || os.Setenv("XDG_STATE_HOME", state) != nil {
		log.Fatal("cannot create a state directory: ", err)
	}
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		_ = os.RemoveAll(state)
		os.Exit(code)
	}))
}

// service is a host that serves for one test.
type service struct {
	t    *testing.T
	host *host.Host
	addr string
	log  *capture.Buffer
	text atomic.Pointer[string] // of the configuration
}

// write changes the configuration, which a reload reads.
func (s *service) write(namespaces string) {
	text := "version: 1\nlisten: { http: { address: '127.0.0.1:0' } }\nredis: { mode: embedded }\nnamespaces:\n" + namespaces
	s.text.Store(&text)
}

func (s *service) read() (*config.Config, error) {
	// A busy machine can exceed the default timeout even with the embedded store.
	text := strings.Replace(*s.text.Load(), "{ mode: embedded }", "{ mode: embedded, command-timeout: 20s }", 1)
	return config.Load("test.yaml", strings.NewReader(text), nil)
}

// untilLoading waits until n loads run.
func (s *service) untilLoading(n int) {
	s.t.Helper()
	for deadline := time.Now().Add(soon); ; time.Sleep(time.Millisecond) {
		resp, err := http.Get("http://" + s.addr + "/metrics")
		if err != nil {
			s.t.Fatal(err)
		}
		text, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil {
			s.t.Fatal(err)
		}
		loading := 0
		for _, line := range strings.Split(string(text), "\n") {
			if strings.HasPrefix(line, "cocache_loads_in_flight{") && strings.HasSuffix(line, " 1") {
				loading++
			}
		}
		if loading == n {
			return
		}
		if time.Now().After(deadline) {
			s.t.Fatalf("%d loads run, want %d", loading, n)
		}
	}
}

// serve runs a service with these namespaces, given as YAML, and nothing else
// in its configuration.
func serve(t *testing.T, namespaces string) *service {
	t.Helper()
	s := &service{t: t, log: &capture.Buffer{}}
	s.write(namespaces)
	s.start(s.read)
	return s
}

// start runs the service until the test ends.
func (s *service) start(read func() (*config.Config, error)) {
	t := s.t
	t.Helper()
	cfg, err := read()
	if err != nil {
		t.Fatal(err)
	}
	s.run(s.open(cfg, read))
}

// open opens the service; who does has to close it.
func (s *service) open(cfg *config.Config, read func() (*config.Config, error)) *host.Host {
	s.t.Helper()
	h, err := host.Open(s.t.Context(), cfg, host.Options{Logger: slog.New(slog.NewTextHandler(s.log, nil)), Worker: worker, Read: read})
	if err != nil {
		s.t.Fatal(err)
	}
	return h
}

// run runs an open service until the test ends, and closes it.
func (s *service) run(h *host.Host) {
	t := s.t
	s.host, s.addr = h, h.Addr("http")
	ctx, end := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- h.Run(ctx) }()
	t.Cleanup(func() {
		http.DefaultClient.CloseIdleConnections()
		end()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	})
}

// answer is what a read was answered, and how soon.
type answer struct {
	status int
	header http.Header
	body   string
	took   time.Duration
}

// get reads a key; lines are headers, "Name: value".
func (s *service) get(namespace, key string, lines ...string) answer {
	s.t.Helper()
	began := time.Now()
	req, err := http.NewRequest(http.MethodGet, "http://"+s.addr+"/v1/namespaces/"+namespace+"/keys/"+key, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, line := range lines {
		name, value, _ := strings.Cut(line, ": ")
		req.Header.Add(name, value)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		s.t.Error(err)
		return answer{}
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		s.t.Error(err)
	}
	return answer{resp.StatusCode, resp.Header, string(body), time.Since(began)}
}

// detail is a problem's text.
func (a answer) detail() string {
	var p struct{ Detail string }
	if json.Unmarshal([]byte(a.body), &p) != nil {
		return ""
	}
	return p.Detail
}
