package capability

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

func TestOriginConnectionsAreLimitedPerTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var open atomic.Int32
		o := &fakeOrigin{accepted: make(chan net.Conn)}
		srv := &httptest.Server{Listener: o, Config: &http.Server{
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				delay, _ := time.ParseDuration(r.URL.RawQuery)
				time.Sleep(delay)
				_, _ = io.WriteString(w, "ok")
			}),
			ConnState: func(_ net.Conn, state http.ConnState) {
				open.Add(map[http.ConnState]int32{http.StateNew: 1, http.StateClosed: -1}[state])
			}}}
		srv.Start()
		defer srv.Close()
		namespace := func(tenant string) *Fetcher {
			f := localFetcher(t, FetchConfig{Tenant: Tenant{Name: tenant, OriginConnections: 4}}, srv)
			f.pool.dial = o.dial
			return f
		}
		var loads sync.WaitGroup
		var refused atomic.Int32
		burst := func(f *Fetcher, count int, delay string) {
			for range count {
				loads.Go(func() {
					_, err := f.Begin().Do(t.Context(), FetchRequest{URL: srv.URL + "/?" + delay})
					if e, ok := errors.AsType[*loader.Error](err); ok && e.Limit == "limits.origin-connections" && e.Value == "4" {
						refused.Add(1)
					} else if err != nil {
						t.Error(err)
					}
				})
			}
			synctest.Wait()
		}

		for range 10 { // each namespace finds the idle connections of the one before
			burst(namespace("noisy"), 8, "50ms")
			loads.Wait()
			synctest.Wait()
			if open.Load() > 4 || refused.Load() > 0 {
				t.Fatalf("%d connections are open, and %d requests were refused", open.Load(), refused.Load())
			}
		}
		for range 10 {
			burst(namespace("noisy"), 4, "5s")
		}
		burst(namespace("quiet"), 4, "5s")
		loads.Wait()
		if refused.Load() != 36 {
			t.Errorf("%d of the noisy tenant's 40 slow requests were refused, want 36", refused.Load())
		}
		time.Sleep(2 * idleTimeout)
	})
	if len(originAccounts.byName) > 0 {
		t.Errorf("accounts remain: %v", originAccounts.byName)
	}
}

// The pool of simple requests finds closed connections only if it can see below every wrapper.
func TestConnectionThatTheOriginClosedIsReleased(t *testing.T) {
	srv := httptest.NewServer(http.NotFoundHandler())
	defer srv.Close()
	tenant := Tenant{Name: "closed", OriginConnections: 1}
	if _, err := localFetcher(t, FetchConfig{Tenant: tenant}, srv).Begin().Do(t.Context(), FetchRequest{URL: srv.URL}); err != nil {
		t.Fatal(err)
	}
	srv.CloseClientConnections()
	for start, open := time.Now(), 1; open > 0; time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > idleTimeout/2 {
			t.Fatal("the connection still counts toward the tenant's limit")
		}
		tenant.updateAccount(func(a *originAccount) { open = a.open })
	}
}

func TestQueuedGETsLeaveConnectionsToOtherRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dropped atomic.Bool
		o := &fakeOrigin{accepted: make(chan net.Conn)}
		srv := &httptest.Server{Listener: o, Config: &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			time.Sleep(7 * time.Millisecond)
			if r.URL.Path == "/retried" && !dropped.Swap(true) {
				panic(http.ErrAbortHandler)
			}
		})}}
		srv.Start()
		defer srv.Close()
		config := FetchConfig{Tenant: Tenant{Name: "busy", OriginConnections: 4}}
		busy, other := localFetcher(t, config, srv), localFetcher(t, config, srv)
		busy.pool.dial, other.pool.dial = o.dial, o.dial
		send := func(f *Fetcher, method, path string) {
			if _, err := f.Begin().Do(t.Context(), FetchRequest{Method: method, URL: srv.URL + path}); err != nil {
				t.Errorf("%s %s: %v", method, path, err)
			}
		}
		var flood sync.WaitGroup
		var done atomic.Bool
		for range 32 {
			flood.Go(func() {
				for !done.Load() {
					send(busy, http.MethodGet, "/")
				}
			})
		}
		for _, r := range []struct {
			fetcher      *Fetcher
			method, path string
		}{{busy, "OPTIONS", "/"}, {busy, "POST", "/"}, {busy, "GET", "/retried"}, {other, "GET", "/other"}} {
			time.Sleep(100 * time.Millisecond)
			send(r.fetcher, r.method, r.path)
		}
		done.Store(true)
		flood.Wait()
		time.Sleep(2 * idleTimeout)
	})
}
