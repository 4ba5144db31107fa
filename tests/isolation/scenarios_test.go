//go:build linux

package isolation

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/servicetest"
)

const (
	peerToken = "the other region's token"
	oneCache  = "namespaces: { n: {} }"
	// share is the most connections that one tenant can hold.
	share = maxConnections / 2
)

// sixteen returns as many namespaces as an empty plan allows, named n0 to n15.
func sixteen(fields string) string {
	definition := "namespaces:\n"
	for n := range 16 {
		definition += fmt.Sprintf("  n%d: { %s }\n", n, fields)
	}
	return definition
}

// inTurn is like send, for a request to the next of sixteen namespaces, for which @ stands.
func inTurn(request, body string, headers ...string) func(context.Context, client, int) string {
	return func(ctx context.Context, c client, n int) string {
		return send(strings.Replace(request, "@", fmt.Sprint("n", n%16), 1), body, headers...)(ctx, c, n)
	}
}

// stalledUpload announces a value of that size, and never sends it.
func stalledUpload(size int) func(context.Context, client, int) string {
	return func(ctx context.Context, c client, n int) string {
		return hold(ctx, c.HTTP, fmt.Sprintf("PUT /v1/namespaces/n%d/keys/k HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n"+
			"Content-Type: application/json\r\nExpect: 100-continue\r\nContent-Length: %d\r\n\r\n", n%16, c.Token, size))
	}
}

// withRoutes gives both tenants a route to an origin, whose path /events never ends.
func withRoutes(t *testing.T, s *scenario) {
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/events") {
			w.Header().Set("Content-Type", "text/event-stream")
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		}
	}))
	t.Cleanup(func() { origin.CloseClientConnections(); origin.Close() })
	site := fmt.Sprintf("  site: { loader: { http: { origin: %q } } }\nroutes: [{ host: %%s.example.com, path: /, namespace: site }]\n", origin.URL)
	s.setup.plan = fmt.Sprintf(`allow: { http: [%q], hosts: ["{tenant}.example.com"] }`, origin.URL)
	s.noisy, s.quiet = "namespaces:\n"+fmt.Sprintf(site, "noisy"), fmt.Sprintf(site, "quiet")
	s.quietRound = func(q *quiet) {
		if got := outcome(servicetest.Try(q.Proxy, fmt.Sprint("GET /page/", q.rounds), "", "Host: quiet.example.com")); got != ok {
			q.t.Fatalf("the quiet tenant's route: %s", got)
		}
	}
}

var scenarios = []scenario{
	{resource: "Keys", variant: "without a limit", what: "Hits on 16 connections, without a pause", noisy: `namespaces: { n: { loader: { js: { inline: "export default k => k" } } } }`,
		flood: flood{clients: 16, attempts: 5000, attempt: send("GET n/keys/k", "")}, outcomes: []string{ok}},
	{resource: "Keys", variant: "with a limit", what: "The same in 16 namespaces, under `limits.keys-per-second: 100`", setup: setup{plan: "limits: { keys-per-second: 100 }"}, noisy: sixteen(""),
		flood: flood{clients: 16, attempts: 1000, attempt: inTurn("GET @/keys/k", "")}, outcomes: []string{"rate-limited", "key-not-found"}},
	{resource: "Admin requests", what: "Listings of 16 namespaces on 16 connections", noisy: sixteen(""),
		flood: flood{clients: 16, attempts: 2000, attempt: send("GET /admin/v1/namespaces", "")}, outcomes: []string{"rate-limited", ok}},
	{resource: "Connections", variant: "HTTP", what: "Uploads that stall", noisy: sixteen(""),
		flood: flood{clients: 4, pause: 4 * time.Millisecond, attempts: 10 * share, attempt: stalledUpload(100)}, outcomes: []string{"overloaded", held}},
	{resource: "Connections", variant: "Redis protocol", what: "Connections that stay idle", noisy: oneCache,
		flood: flood{clients: 4, pause: 4 * time.Millisecond, attempts: 10 * share, attempt: func(ctx context.Context, c client, _ int) string {
			conn, reply := c.command("PING")
			if reply == "+PONG" {
				context.AfterFunc(ctx, func() { _ = conn.Close() })
				return held
			}
			if conn != nil {
				_ = conn.Close()
			}
			return strings.TrimPrefix(strings.Join(strings.Fields(reply + " -")[:2], " "), "-LIMITED ")
		}}, outcomes: []string{"overloaded", held}},
	{resource: "Connections", variant: "proxy", what: "Event streams of visitors", prepare: withRoutes,
		flood: flood{clients: 4, pause: 4 * time.Millisecond, attempts: 10 * share, attempt: func(ctx context.Context, c client, n int) string {
			return hold(ctx, c.Proxy, fmt.Sprintf("GET /events/%d HTTP/1.1\r\nHost: noisy.example.com\r\n\r\n", n))
		}}, outcomes: []string{"overloaded", held}},
	{resource: "Request bodies", what: "Stalled uploads of 8 MiB to 16 namespaces", noisy: sixteen(""),
		flood: flood{clients: 4, pause: 4 * time.Millisecond, attempts: 10 * 32, attempt: stalledUpload(8 << 20)}, outcomes: []string{"overloaded", held}},
}
