package hostcall

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/loaders/capability"
)

// countingOrigin answers with the request's path.
type countingOrigin struct{ requests atomic.Int32 }

func (o *countingOrigin) RoundTrip(r *http.Request) (*http.Response, error) {
	o.requests.Add(1)
	return &http.Response{StatusCode: http.StatusOK, Request: r, Body: io.NopCloser(strings.NewReader(r.URL.Path)), ContentLength: -1}, nil
}

func beginWithOrigin(t *testing.T, origin http.RoundTripper) *Call {
	fetcher, err := capability.NewFetcher(capability.FetchConfig{Stub: origin})
	if err != nil {
		t.Fatal(err)
	}
	c := NewHost(Host{Timeout: time.Second, Capabilities: capability.Set{Fetch: fetcher}}).Begin(t.Context())
	t.Cleanup(c.End)
	return c
}

func TestGuestThatGoesOnHasItsRequestSent(t *testing.T) {
	for name, goOn := range map[string]func(*Call){
		"host call": func(c *Call) { body(func(*Call, api.Memory, []uint64) {}).Call(c, memoryless{}, nil) },
		"pause":     func(c *Call) { gatePause().body.Call(c, memoryless{}, make([]uint64, 2)) },
		"request":   func(c *Call) { c.startFetch(capability.FetchRequest{URL: "http://origin.test"}, 0) },
		"sleep":     func(c *Call) { c.sleep(time.Millisecond, "a timer") },
		"memory":    func(c *Call) { _ = c.AwaitShared(func(context.Context) error { return nil }) },
	} {
		synctest.Test(t, func(t *testing.T) {
			origin := new(countingOrigin)
			c := beginWithOrigin(t, origin)
			c.startFetch(capability.FetchRequest{URL: "http://origin.test"}, 0)
			goOn(c)
			synctest.Wait()
			if got := origin.requests.Load(); got != 1 {
				t.Errorf("%s: the origin has got %d requests", name, got)
			}
		})
	}
}

// memoryless is a module for host functions that use no memory.
type memoryless struct{ api.Module }

func (memoryless) Memory() api.Memory { return nil }

func TestAwaitedRequestStopsTheGuestAtTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, began := beginWithOrigin(t, new(slowOrigin)), time.Now()
		defer func() {
			stop, took := recover(), time.Since(began)
			if over := c.Over(); stop != errOver || took != time.Second || !strings.Contains(over.Error(), "waiting for fetch") {
				t.Errorf("the guest has ended after %v with %v and %v", took, stop, over)
			}
		}()
		c.wait(uint32(c.startFetch(capability.FetchRequest{URL: "http://origin.test"}, 0)))
	})
}

func TestResponsesBufferHoldsOnlyOneResult(t *testing.T) {
	c := beginWithOrigin(t, new(countingOrigin))
	h, _ := c.wait(uint32(c.startFetch(capability.FetchRequest{URL: "http://origin.test/a"}, 0)))
	buffer := h.rest[:cap(h.rest)]
	first, second := strings.Repeat("1", len(buffer)), strings.Repeat("2", len(buffer))
	if c.Copy([]byte(first)); string(h.rest) != "/a" {
		t.Errorf("a result has overwritten a response that was not read: %q", h.rest)
	}
	c.handles.dropData(h)
	small, a, b := c.Copy([]byte("3")), c.Copy([]byte(first)), c.Copy([]byte(second))
	if string(small) != "3" || string(a) != first || string(b) != second {
		t.Errorf("the results are %q, %q and %q", small, a, b)
	}
	if &a[0] != &buffer[0] {
		t.Error("the first result that fits has not taken the response's buffer")
	}
}
