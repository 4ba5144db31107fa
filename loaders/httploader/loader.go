// Package httploader is the built-in http loader: the side of a shared HTTP cache (RFC 9111) that
// faces the origin. Package host/internal/namespaces/httpcache is the side that faces clients, and its
// comment follows a miss step by step. The origin is a server, or a script's fetch handler.
//
// The rules:
//
//   - A key is a path and query in normal form, after the host if the route passes it on. What a route's
//     rules leave out of the key, they also leave out of a request that may fill.
//   - A key's entry holds the response to whichever request came first, and records which requests it applies to.
//   - A request with credentials fills no entry of other clients, unless its route shares public responses.
//   - An entry whose key has a host is tagged with its path, so that the path invalidates all hosts.
//   - Any other request uses a slot: a second key that depends on the first, so that invalidating a URL
//     invalidates all its variants. The first response then moves to a slot too, and leaves an index.
//   - A load forwards the request of the client that leads it, and that client gets the response as it
//     arrives. So do the waiters of a slow response. Storing is a copy on the side, which can be given up at any time.
//   - A body that is too large or too slow for the load goes to a download, and the result is its descriptor.
//   - A load's result goes to every waiter. A response that must not be shared is therefore never
//     a result. It is handed to the request that caused it, and the result is a pass marker, which
//     sends all others to the origin. The first of their responses that can be stored replaces it.
//   - A load that fails after it has sent a client's request has failed for that client alone. Only a plain
//     request can show that the URL fails for everybody.
package httploader

import (
	"context"
	"crypto/rand"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/httploader/download"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/runtime/loader"
)

// Config has the settings of one namespace. A duration that is not positive is off.
type Config struct {
	DefaultTTL   time.Duration // of a response that states no lifetime
	HeuristicTTL time.Duration // the longest lifetime that is derived from Last-Modified
	PassTTL      time.Duration // of a pass marker; must be positive
	Keep         time.Duration // how long an expired response with a validator stays in Redis
	// StaleWhileRevalidate and StaleIfError apply to responses that neither state nor forbid them.
	StaleWhileRevalidate, StaleIfError time.Duration

	Timeout       time.Duration // until the response headers arrive; must be positive
	MaxValueBytes int64
	// PassHost reports that a route has Options.PassHost, so that a key may start with a host.
	PassHost bool
	// Routes is nil unless a route of the namespace has Options.ShapesEntries.
	Routes Routes
	// LimitsForwards makes clients' requests count toward loads.max-concurrent.
	LimitsForwards bool
	// Headers are added to every request by the Transport, and replace the client's. Their names are canonical.
	Headers map[string]string
	// KeyOrigin is the scheme and host that a fetch handler sees for a reader that has only a key. It may be empty.
	KeyOrigin string
	// KeysArePaths reports that a fetch handler has routes, and that the keys of all of them are paths.
	KeysArePaths bool
	// SchemeIsUnknown reports that the listener has neither TLS nor trusted proxies. A fetch handler's scheme then
	// comes from any client's X-Forwarded-Proto. Each scheme has its own entry, so a client can mislead only itself.
	SchemeIsUnknown bool
	// Warn, which may be nil, logs a likely mistake of a fetch handler.
	Warn func(message string)
	// Log, which may be nil, gets the warnings for the operator of the service.
	Log *slog.Logger
	// Buffers limits the memory of responses that are being stored or sent.
	Buffers buffers.Share
	// Disk keeps the bodies that Redis does not. It is nil if there is none, as for fetch handlers and trial loads.
	Disk *bodystore.Namespace
}

// Transport sends requests to the origin. *capability.Fetcher implements it.
type Transport interface {
	Forward(ctx context.Context, req *http.Request, target string) (*http.Response, error)
	Close() error
}

// Loader loads responses from one origin. It is both the loader.Loader and the cache.HTTPRules of
// its namespace, and is safe for concurrent use.
type Loader struct {
	config Config
	origin string
	fetch  Transport
	via    string // identifies this loader in Via headers
	tally  tally.Tally

	downloads *download.Table // nil for a handler

	handler loader.Loader // takes the place of fetch; nil unless the Loader is from NewHandler

	varyWarned  atomic.Bool   // see warnOfUnlistedVary
	cutOffs     notice.Notice // see warnOfCutOff
	targetsVary atomic.Bool   // see canResume

	wholeRequests sync.Map // of hashes of keys; see mayRequestWhole
}

// New returns a loader for origin, which fetch reaches. Close closes fetch.
func New(origin string, fetch Transport, c Config) *Loader {
	l := &Loader{config: c, origin: origin, fetch: fetch, via: "cocache-" + rand.Text()[:10]}
	l.downloads = &download.Table{Disk: c.Disk, Buffers: c.Buffers, MaxLead: 2 * c.MaxValueBytes, OnCutOff: l.warnOfCutOff}
	return l
}

// Config returns the loader's settings.
func (l *Loader) Config() Config { return l.config }

// LimitsForwardedRequests implements cache.HTTPRules.
func (l *Loader) LimitsForwardedRequests() bool { return l.config.LimitsForwards }

// Close closes idle connections. Streams continue.
func (l *Loader) Close() error { return l.fetch.Close() }

// Figures returns the counters of the requests to the origin.
func (l *Loader) Figures() tally.Figures {
	fetcher, _ := l.fetch.(*capability.Fetcher)
	return l.tally.Figures(fetcher)
}
