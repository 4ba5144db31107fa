package httpcache_test

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"
)

var recoverySeeds = flag.Uint64("recovery-seeds", 2, "the number of seeds for each case of TestOriginRecoversFromEveryDisturbance")

// The origin can answer twice as many requests as a working cache sends, and a sixth of all.
const (
	lifetime       = 4 * time.Second
	recoveryURLs   = 8
	originCapacity = 4 // requests per second
	clientRate     = 24
)

// disturbance changes the response that the origin would have sent. nil breaks the connection.
type disturbance func(*http.Response) *http.Response

func withStatus(status int, headers ...string) disturbance {
	return func(*http.Response) *http.Response { return response(status, "no", headers...) }
}

func withHeader(name, value string) disturbance {
	return func(r *http.Response) *http.Response {
		r.Header.Set(name, value)
		return r
	}
}

var disturbances = map[string]disturbance{
	"408":            withStatus(408),
	"429":            withStatus(429, "Retry-After: 1"),
	"private 429":    withStatus(429, "Set-Cookie: id=1"),
	"503":            withStatus(503, noStore),
	"403":            withStatus(403),
	"302":            withStatus(302, "Location: /maintenance"),
	"no-store":       withHeader("Cache-Control", "no-store"),
	"private":        withHeader("Cache-Control", "private"),
	"no-cache":       withHeader("Cache-Control", "no-cache"),
	"expired":        withHeader("Age", "600"),
	"cookie":         withHeader("Set-Cookie", "id=1"),
	"vary":           withHeader("Vary", "*"),
	"malformed tags": withHeader("Cache-Groups", `"`),
	"cut":            func(*http.Response) *http.Response { return nil },
	"cut body": func(r *http.Response) *http.Response {
		r.Body = io.NopCloser(iotest.ErrReader(errors.New("connection reset")))
		return r
	},
	"slow and private": func(r *http.Response) *http.Response {
		time.Sleep(2 * time.Second)
		return withHeader("Cache-Control", "private")(r)
	},
}

// limitedOrigin answers 429 beyond its capacity.
type limitedOrigin struct {
	headers []string

	mu        sync.Mutex
	tokens    float64
	refilled  time.Time
	disturbed disturbance // may be nil
	requests  int
}

func (o *limitedOrigin) answer(r *http.Request) *http.Response {
	o.mu.Lock()
	o.requests++
	o.tokens = min(o.tokens+time.Since(o.refilled).Seconds()*originCapacity, recoveryURLs)
	o.refilled = time.Now()
	admitted, disturb := o.tokens >= 1, o.disturbed
	if admitted {
		o.tokens--
	}
	o.mu.Unlock()
	resp := response(200, "page", o.headers...)
	if r.Header["If-None-Match"] != nil {
		resp = response(304, "", o.headers...)
	}
	switch {
	case !admitted:
		return response(429, "busy")
	case disturb != nil:
		return disturb(resp)
	}
	return resp
}

// disturb also returns the number of requests since its last call.
func (o *limitedOrigin) disturb(d disturbance) (requests int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.disturbed = d
	requests, o.requests = o.requests, 0
	return requests
}

func TestOriginRecoversFromEveryDisturbance(t *testing.T) {
	seeds := *recoverySeeds
	if testing.Short() {
		seeds = 1
	}
	for producer, open := range producers {
		for name, disturb := range disturbances {
			for seed := range seeds {
				t.Run(fmt.Sprint(producer, " ", name, " ", seed), func(t *testing.T) {
					bubble(t, func(w *world) { testRecovery(w, open, disturb, seed) })
				})
			}
		}
	}
}

func testRecovery(w *world, open func(*world) *instance, disturb disturbance, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // it must be repeatable
	origin := &limitedOrigin{headers: []string{fmt.Sprint("Cache-Control: max-age=", lifetime.Seconds())}}
	if seed%2 == 1 {
		origin.headers = append(origin.headers, `Etag: "1"`)
	}
	if seed%4 >= 2 {
		w.policy.StaleIfError, w.config.StaleIfError = time.Hour, time.Hour
	}
	w.policy.TTL, w.policy.AbsentTTL = lifetime, lifetime
	w.originIs(origin.answer)
	a := open(w)
	read := func(d time.Duration) (clients []*client) {
		for range int(d.Seconds() * clientRate) {
			clients = append(clients, a.start(fmt.Sprint("GET /", random.IntN(recoveryURLs))))
			time.Sleep(time.Second / clientRate)
		}
		return clients
	}

	read(lifetime)
	origin.disturb(disturb)
	read(lifetime + time.Duration(random.IntN(3))*time.Second)
	origin.disturb(nil)
	read(2 * lifetime)
	origin.disturb(nil)
	var failures []string
	for _, c := range read(lifetime) {
		if <-c.done; c.Code != 200 || c.Body.String() != "page" {
			failures = append(failures, fmt.Sprint(c.Code))
		}
	}
	if requests := origin.disturb(nil); failures != nil || requests > recoveryURLs {
		w.Errorf("two lifetimes later, the origin got %d requests for %d URLs in one lifetime, and reads failed with [%s]",
			requests, recoveryURLs, strings.Join(failures, " "))
	}
}
