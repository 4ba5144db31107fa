package caller

import (
	"slices"
	"sync"
	"sync/atomic"
)

// Fetches records the HTTP requests of one call of a fetch handler. It is safe for concurrent use.
type Fetches struct {
	// RefusedOwnHost reports that a request to the handler's own host name was not allowed.
	RefusedOwnHost atomic.Bool
	// GotRedirect reports that the handler has received a redirect, which was not followed.
	GotRedirect atomic.Bool
	// HasWritten reports that a request had another method than GET and HEAD.
	HasWritten atomic.Bool

	mu   sync.Mutex
	urls []string // guarded by mu
}

// Add records the URL of a request that is sent.
func (f *Fetches) Add(url string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.urls = append(f.urls, url)
}

// URLs returns those that were added.
func (f *Fetches) URLs() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.urls)
}
