package routes_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// The origin answers no poll before the page has been served.
func TestLongPollsBesideAMiss(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		setting     string
		polls, page int
	}{
		"by default":   {"loads: { timeout: 5m }, ", 500, http.StatusOK}, // the first poll lasts until all have started
		"with a limit": {"loads: { max-concurrent: 2, queue-wait: 10ms }, ", 2, http.StatusServiceUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			arrived, answer := make(chan struct{}, c.polls), make(chan struct{})
			site := inFrontOf(t, func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/poll" {
					arrived <- struct{}{}
					<-answer
				} else {
					w.Header().Set("Cache-Control", "max-age=60")
				}
			})
			in := start(t, listeners+embedded+"routes: [{ path: /, namespace: site }]\n"+strings.Replace(site, "loader:", c.setting+"loader:", 1))
			var polls sync.WaitGroup
			defer polls.Wait()
			defer close(answer)
			for n := range c.polls {
				ended := make(chan struct{})
				polls.Go(func() {
					defer close(ended)
					if r, err := servicetest.Try(in.proxy, fmt.Sprint("GET /poll?session=", n), ""); err != nil || r.Status != http.StatusOK {
						t.Errorf("poll %d: %d %s, %v", n, r.Status, r.Body, err)
					}
				})
				select {
				case <-arrived:
				case <-ended:
					return
				}
			}
			in.expect("GET /page", c.page, "")
		})
	}
}
