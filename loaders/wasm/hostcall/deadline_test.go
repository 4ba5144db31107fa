package hostcall

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/capability"
)

// slowOrigin answers after 1.5 s, and keeps the reason if a request ends earlier.
type slowOrigin struct{ cause error }

func (o *slowOrigin) RoundTrip(r *http.Request) (*http.Response, error) {
	if !wait.Sleep(r.Context(), 1500*time.Millisecond) {
		o.cause = context.Cause(r.Context())
		return nil, o.cause
	}
	return &http.Response{StatusCode: http.StatusOK, Request: r, Body: http.NoBody}, nil
}

func TestRequestEndsWithItsCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		origin := new(slowOrigin)
		fetcher, err := capability.NewFetcher(capability.FetchConfig{Stub: origin})
		if err != nil {
			t.Fatal(err)
		}
		c := NewHost(Host{Timeout: time.Second, Capabilities: capability.Set{Fetch: fetcher}}).Begin(t.Context())
		request := capability.FetchRequest{URL: "http://origin.test"}
		id := c.startFetch(request, 0)
		_ = c.AwaitShared(func(context.Context) error { time.Sleep(time.Second); return nil })
		if h, failure := c.wait(uint32(id)); h == nil {
			t.Errorf("the request failed with %d, although the call has got more time", failure)
		}

		c.startFetch(request, 0)
		c.sendInBackground() // as the guest's next pause does
		time.Sleep(time.Second)
		c.End()
		if !errors.Is(origin.cause, context.DeadlineExceeded) {
			t.Errorf("the request of a call that timed out has ended with %v", origin.cause)
		}
	})
}
