package httpcache_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/namespaces/httpcache"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/net/http1"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/tests/support/capture"
)

// world has one Redis and one origin in virtual time, and any number of instances.
type world struct {
	*testing.T
	redis       *embedded.Server
	policy      policy.Policy
	config      httploader.Config
	group       *cache.Group // of the next instances; may be nil
	room        int64        // of the next instances' quota; 0 for none
	failures    atomic.Int32 // that instances have logged
	log         capture.Buffer
	unreachable atomic.Bool // the origin refuses connections

	mu       sync.Mutex
	answer   func(*http.Request) *http.Response // guarded by mu; nil from it breaks the connection
	requests []*http.Request                    // guarded by mu
	gate     chan struct{}                      // guarded by mu
}

func bubble(t *testing.T, test func(w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, redis: embedded.New(), policy: policy.Policy{Codec: policy.Raw, Tags: true, TTLJitter: policy.NoJitter},
			config: httploader.Config{HeuristicTTL: 10 * time.Minute, PassTTL: 10 * time.Second, Keep: 10 * time.Minute, Timeout: 30 * time.Second, MaxValueBytes: 1 << 20}}
		w.config.Log = slog.New(slog.NewTextHandler(&w.log, nil))
		t.Cleanup(w.redis.Close)
		test(w)
	})
}

func headerOf(lines []string) http.Header {
	h := http.Header{}
	for _, line := range lines {
		name, value, _ := strings.Cut(line, ": ")
		h.Add(name, value)
	}
	return h
}

func response(status int, body string, headers ...string) *http.Response {
	return &http.Response{StatusCode: status, Header: headerOf(headers), ContentLength: int64(len(body)), Body: io.NopCloser(strings.NewReader(body))}
}

func (w *world) originIs(answer func(*http.Request) *http.Response) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answer = answer
}

// originSends makes the origin send the same response to everybody.
func (w *world) originSends(status int, body string, headers ...string) {
	w.originIs(func(*http.Request) *http.Response { return response(status, body, headers...) })
}

// originEchoes makes the body the prefix and a request header.
func (w *world) originEchoes(prefix, name string, headers ...string) {
	w.originIs(func(r *http.Request) *http.Response { return response(200, prefix+r.Header.Get(name), headers...) })
}

// hold delays the origin's responses, after they have been computed, until release is called.
func (w *world) hold() (release func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	gate := make(chan struct{})
	w.gate = gate
	return func() { close(gate) }
}

// Forward implements httploader.Transport.
func (w *world) Forward(ctx context.Context, r *http.Request, target string) (*http.Response, error) {
	if w.unreachable.Load() {
		return nil, http1.NotSent(syscall.ECONNREFUSED)
	}
	r.RequestURI = target
	w.mu.Lock()
	w.requests = append(w.requests, r)
	answer, gate := w.answer, w.gate
	w.mu.Unlock()
	resp := answer(r.WithContext(ctx))
	if gate != nil {
		select {
		case <-gate:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if resp == nil {
		return nil, io.ErrUnexpectedEOF
	}
	return resp, nil
}

// Close implements httploader.Transport.
func (w *world) Close() error { return nil }

// expectRequests returns the origin's requests since the last call, once everything has settled.
func (w *world) expectRequests(n int) []*http.Request {
	w.Helper()
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	requests := w.requests
	if w.requests = nil; len(requests) != n {
		w.Fatalf("the origin got %d requests, want %d", len(requests), n)
	}
	return requests
}

// instance is one process with one route.
type instance struct {
	*httpcache.Proxy
	w       *world
	cache   *cache.Cache
	l1      *stagedL1
	ns      *directory.Namespace
	passes  *httpcache.Passes
	options httploader.Options
	trusted bool
	want    cache.Want
	stalled chan struct{}     // for the next clients
	pause   func(written int) // likewise
	upload  io.Reader         // likewise
}

// stagedL1 can run a function just before the next bookmark, which follows the read and precedes the load,
// one before each fill, and one before the next put.
type stagedL1 struct {
	*l1.Namespace
	beforeBookmark func()
	beforeFill     func()
	beforePut      func()
}

func (s *stagedL1) PutAll(ctx context.Context, puts []l1.KeyFill) []error {
	if do := s.beforePut; do != nil {
		s.beforePut = nil
		do()
	}
	return s.Namespace.PutAll(ctx, puts)
}

func (s *stagedL1) Fill(ctx context.Context, key string, token entry.Token, f l1.Fill) (l1.Filled, error) {
	if s.beforeFill != nil {
		s.beforeFill()
	}
	return s.Namespace.Fill(ctx, key, token, f)
}

func (s *stagedL1) Bookmark(ctx context.Context) (l1.Bookmark, error) {
	if do := s.beforeBookmark; do != nil {
		s.beforeBookmark = nil
		do()
	}
	return s.Namespace.Bookmark(ctx)
}

func (w *world) instance() *instance { return w.open(httploader.New(testOrigin, w, w.config), nil) }

const testOrigin = "http://origin.test"

// reloaded returns the version that takes the place of i, with that origin and the world's config.
func (i *instance) reloaded(origin string) *instance {
	return i.w.open(httploader.New(origin, i.w, i.w.config), i)
}

// client implements httpcache.Client.
type client struct {
	*httptest.ResponseRecorder
	ctx     context.Context
	holder  *buffers.Holder
	trusted bool
	done    chan struct{}
	leave   func()

	stalled  chan struct{}     // if set, the response waits until it is closed
	pause    func(written int) // if set, runs before each write of the body but the first
	informed []string          // the status and Link of each informational response
	aborted  bool

	request     *http.Request
	namespace   *directory.Namespace
	invalidates []string
	endStream   func() // as the listener calls it when a tenant is deleted
}

func (c *client) WriteHeader(status int) {
	if status < http.StatusOK {
		c.informed = append(c.informed, fmt.Sprint(status, " ", c.Header().Get("Link")))
		return
	}
	if c.stalled != nil {
		<-c.stalled
	}
	c.ResponseRecorder.WriteHeader(status)
}

func (c *client) Write(p []byte) (int, error) {
	if c.pause != nil && c.Body.Len() > 0 { // ReverseProxy's first flush would wait for a mutex, which stops virtual time
		c.pause(c.Body.Len())
	}
	return c.ResponseRecorder.Write(p)
}

// fixedTags implements httploader.Tagger for tags without parameters.
type fixedTags []string

func (t fixedTags) TagsOf(string) []string { return t }
func (fixedTags) Sources() string          { return "" }

func (c *client) InvalidatedTags() []string { return c.invalidates }
func (c *client) WatchStream(end func()) (stop func()) {
	c.endStream = end
	return func() {}
}

func (*client) RouteName() string              { return "/" }
func (*client) OtherPaths() []string           { return nil }
func (*client) BrokeOff()                      {}
func (*client) Detached()                      {}
func (*client) NotCached(httploader.Reason)    {}
func (c *client) FromTrustedProxy() bool       { return c.trusted }
func (c *client) Holder() *buffers.Holder      { return c.holder }
func (c *client) LoadContext() context.Context { return c.ctx }
func (*client) Admit() error                   { return nil }
func (*client) AdmitForward() error            { return nil }

// start sends a request such as "GET /a", and returns when it has finished or is waiting.
func (i *instance) start(request string, headers ...string) *client {
	method, target, _ := strings.Cut(request, " ")
	ctx, leave := context.WithCancel(context.Background())
	c := &client{ResponseRecorder: httptest.NewRecorder(), ctx: ctx, trusted: i.trusted, done: make(chan struct{}), leave: leave, stalled: i.stalled, pause: i.pause}
	r := httptest.NewRequestWithContext(ctx, method, target, i.upload)
	if r.Header = headerOf(headers); r.Header["Host"] != nil {
		r.Host = r.Header.Get("Host")
		delete(r.Header, "Host")
	}
	route := httploader.NewRoute(i.options, fixedTags(i.options.Tags))
	c.invalidates = i.options.Invalidates
	c.holder = buffers.NewHolder(i.w.config.Buffers, nil, nil)
	want := i.want
	go func() {
		defer close(c.done)
		defer c.holder.End()
		defer leave()
		defer func() {
			if p := recover(); p == http.ErrAbortHandler {
				c.aborted = true
			} else if p != nil {
				panic(p)
			}
		}()
		if p := i.serve(c, r, target, route, want); p != nil {
			c.WriteHeader(p.Status)
		}
	}()
	synctest.Wait()
	return c
}

func (w *world) expect(c *client, status int, body string) http.Header {
	w.Helper()
	<-c.done
	if c.Code != status || c.Body.String() != body {
		w.Fatalf("got %d %.100q with %v, want %d %.100q", c.Code, c.Body, c.Header(), status, body)
	}
	return c.Header()
}

// get expects a status of 200.
func (i *instance) get(target, body string, headers ...string) http.Header {
	i.w.Helper()
	return i.w.expect(i.start("GET "+target, headers...), 200, body)
}

func (i *instance) invalidate(key string) {
	i.w.Helper()
	if err := i.cache.Invalidate(context.Background(), key); err != nil {
		i.w.Error(err)
	}
}

func (i *instance) invalidateTag(tag string) {
	i.w.Helper()
	if err := i.cache.InvalidateTags(context.Background(), []string{tag})[0].Err; err != nil {
		i.w.Error(err)
	}
}

// keys returns those of the namespace's entries in Redis.
func (i *instance) keys() (keys []string) {
	i.w.Helper()
	err := i.l1.EachKey(context.Background(), func(some []string) error {
		keys = append(keys, some...)
		return nil
	})
	if err != nil {
		i.w.Fatal(err)
	}
	return keys
}

const cacheable = "Cache-Control: max-age=60"
