package web_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/admin/web"
	"github.com/cocache/cocache/host/figures"
	"github.com/cocache/cocache/host/problem"
)

// epoch is when the page is opened, by its clock and the service's.
var epoch = time.Date(2026, time.November, 2, 9, 41, 0, 0, time.UTC)

// service answers as the admin plane does, with figures that move between two answers.
type service struct {
	*httptest.Server

	mu     sync.Mutex // guards what follows
	passed time.Duration
	asked  int // how often for all namespaces, answered or not
	spaces []*space
	token  string // that is asked for; "": none
	away   bool   // connections end without an answer
	down   bool   // Redis is
	reload *admin.Reload
	posts  []string
	looks  bool // the token is for looking only

	replication *admin.Replication
}

func serve(t *testing.T, spaces []*space) *service {
	s := &service{spaces: spaces}
	mux := http.NewServeMux()
	mux.Handle("/", web.Handler())
	mux.Handle("GET /test/", http.StripPrefix("/test/", http.FileServer(http.Dir("testdata"))))
	mux.HandleFunc("GET /admin/v1/status", s.answer(s.status))
	mux.HandleFunc("GET /admin/v1/namespaces", s.answer(s.namespaces))
	mux.HandleFunc("GET /admin/v1/namespaces/{name}", s.answer(s.namespace))
	mux.HandleFunc("GET /admin/v1/namespaces/{name}/loader", s.answer(s.loader))
	mux.HandleFunc("POST /admin/v1/namespaces/{name}/{action}", s.answer(s.act))
	s.Server = httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s
}

// with changes the service between two answers.
func (s *service) with(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// questions is how often the page has asked.
func (s *service) questions() (n int) {
	s.with(func() { n = s.asked })
	return n
}

// answer writes what of says, or a problem.
func (s *service) answer(of func(r *http.Request) any) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.away {
			panic(http.ErrAbortHandler)
		}
		if s.token != "" && r.Header.Get("Authorization") != "Bearer "+s.token {
			problem.Unauthorized().Write(w, r, problem.Request{})
			return
		}
		if s.looks && r.Method == http.MethodPost {
			problem.Forbidden("admin").Write(w, r, problem.Request{})
			return
		}
		body := of(r)
		if body == nil {
			problem.NoNamespace().Write(w, r, problem.Request{})
			return
		}
		if body == http.NoBody {
			w.WriteHeader(http.StatusNoContent)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(body)
	}
}

func (s *service) status(*http.Request) any {
	now := admin.Status{Version: "v0.9.0", Started: epoch.Add(-76 * time.Hour), Life: admin.Serving,
		Readiness: admin.Readiness{Status: admin.Ready}, Redis: admin.Redis{Up: !s.down}, Subscription: admin.Subscription{Up: !s.down},
		Configuration: admin.Configuration{Generation: 7, Since: epoch.Add(-3 * time.Hour), LastReload: s.reload}}
	now.Replication = s.replication
	if s.down {
		now.Readiness = admin.Readiness{Status: admin.Degraded, Reason: "Redis does not answer"}
	}
	return now
}

// namespaces lets pass for each what the page waits between two questions.
func (s *service) namespaces(*http.Request) any {
	took := 2 * time.Second
	if s.asked++; s.asked <= 2 {
		took = time.Second
	}
	s.passed += took
	for _, space := range s.spaces {
		space.pass(s.passed, took)
	}
	all := admin.Listing{Namespaces: make([]admin.NamespaceState, len(s.spaces))}
	for i, space := range s.spaces {
		all.Namespaces[i] = space.NamespaceState
	}
	return all
}

func (s *service) find(r *http.Request) *space {
	for _, space := range s.spaces {
		if space.Name == r.PathValue("name") {
			return space
		}
	}
	return nil
}

type object = map[string]any

func (s *service) namespace(r *http.Request) any {
	space := s.find(r)
	if space == nil {
		return nil
	}
	one := space.NamespaceState
	one.Policy = object{
		"ttl": "10m", "max-ttl": "forever", "absent-ttl": "30s", "ttl-jitter": "10%", "refresh-window": "off", "stale-ttl": "30s",
		"local":     object{"enabled": "true", "max-age": "5m", "max-entries": "10000", "max-bytes": "64MiB", "degraded-max-age": "10s"},
		"lease-ttl": "10s", "lease-wait": "3s", "lease-poll": object{"min": "2ms", "max": "50ms"},
		"loads": object{"timeout": "30s", "max-concurrent": "8", "max-queued": "256", "queue-wait": "1s", "batch-window": "off"},
	}
	if space.Type == "join" {
		one.Policy = object{"left": "users", "right": "carts", "on": object{"pointer": "/cart"}}
	}
	return one
}

func (s *service) loader(r *http.Request) any {
	space := s.find(r)
	if space == nil || space.Loader == nil {
		return nil
	}
	return admin.LoaderState{LoaderHealth: *space.Loader, Digest: strings.Repeat("3f9a", 16), Loader: figures.Loader{
		Instances: 8, MemoryBytes: 41 << 20, Restarts: 3, Crashes: 1, LimitHits: map[string]uint64{"timeout": 3, "max-memory": 0},
		Fetches: map[string]uint64{"ok": space.Figures.Loads.Outcomes["value"], "error": 2, "denied": 0}}}
}

func (s *service) act(r *http.Request) any {
	s.posts = append(s.posts, fmt.Sprint(r.PathValue("name"), " ", r.PathValue("action")))
	if r.PathValue("action") == "clear-local" {
		return http.NoBody
	}
	return admin.Invalidated{Invalidated: 12034}
}
