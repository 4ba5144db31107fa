package applications_test

import (
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestSocketIO(t *testing.T) {
	t.Parallel()
	prereq.NodeModules(t, ".")
	compare(t, func(s *site) {
		s.start(prereq.Node(s), testdata(s, "socketio-server.js"), s.origin)
		s.proxy("--timeout", "2m")
		clients := s.start(prereq.Node(s), testdata(s, "socketio-clients.js"), s.url, "300")
		ask := func(request string) string { return servicetest.Do(s, s.origin, request, "").Body }
		awaitPolls := func() {
			servicetest.Eventually(s, "300 clients poll, and one has upgraded", func() bool {
				return clients.String() != "" || ask("GET /state") == "301 connected, 300 polls, 1 upgraded"
			})
			if failures := clients.String(); failures != "" {
				s.Fatalf("clients have failed: %.1000s", failures)
			}
		}

		awaitPolls()
		s.expectCached("page beside the polls", "/page", s.browser().reload("/page"), "a cacheable page")
		s.expect("broadcast", ask("POST /roll-call"), "301 different answers")
		awaitPolls()
		s.expectNoHits("/socket.io/")
	})
}
