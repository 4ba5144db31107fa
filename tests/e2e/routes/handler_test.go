package routes_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// handlerBehind returns a namespace whose fetch handler passes its path to an origin, and returns the response.
func handlerBehind(t *testing.T, origin http.HandlerFunc) string {
	server := httptest.NewServer(origin)
	t.Cleanup(server.Close)
	script := fmt.Sprintf(`export default { fetch: (request) => fetch(%q + new URL(request.url).pathname) }`, server.URL)
	return fmt.Sprintf("namespaces: { app: { tags: true, lease-ttl: 20s, loader: { js: { inline: '%s', isolation: trusted }, limits: { timeout: 20s },"+
		" allow: { http: %q, networks: 127.0.0.0/8 } } } }\n", script, server.URL)
}

func TestHandlersPrivateResponseReachesOneClient(t *testing.T) {
	t.Parallel()
	const clients = 8
	var loads atomic.Int32
	in := start(t, listeners+embedded+"routes: [{ path: /, namespace: app }, { path: /caller, namespace: app, loader-headers: [X-User] }]\n"+
		handlerBehind(t, func(w http.ResponseWriter, _ *http.Request) {
			n := loads.Add(1)
			if n%clients == 1 {
				time.Sleep(300 * time.Millisecond) // so that the others join; one that is late loads anyway
			}
			w.Header().Set("Cache-Control", "private")
			_, _ = fmt.Fprint(w, n)
		}))
	var seen sync.Map
	for _, path := range []string{"/nonce", "/caller"} {
		var all sync.WaitGroup
		for range clients {
			all.Go(func() {
				body := in.expect("GET "+path, http.StatusOK, "").Body
				if _, shared := seen.LoadOrStore(body, true); shared {
					t.Errorf("%s: two clients got the response %s", path, body)
				}
			})
		}
		all.Wait()
	}
}

func TestRouteParameterCannotReachAnotherPathOfAHandler(t *testing.T) {
	t.Parallel()
	in := start(t, listeners+embedded+`routes: [{ path: "/u/{id}", key: "/users/{id}", namespace: app }]`+"\n"+
		handlerBehind(t, func(w http.ResponseWriter, r *http.Request) { _, _ = fmt.Fprint(w, r.RequestURI) }))
	in.expect("GET /u/a%20b?ignored=%2F", http.StatusOK, "/users/a%20b")
	for _, id := range []string{"7%2Fsecrets", "7%3fadmin=1", "7%252Fsecrets", "7%23", "7%5Csecrets"} {
		in.expect("GET /u/"+id, http.StatusBadRequest, "")
	}
}
