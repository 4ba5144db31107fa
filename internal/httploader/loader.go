// Package httploader is the built-in http loader: the side of a shared HTTP cache (RFC 9111) that
// faces the origin. Package host/internal/httpcache is the side that faces clients.
//
// The rules:
//
//   - A key is a path and query, after the host if the route passes it on. Its entry holds the
//     response to whichever request came first, and records which requests it applies to.
//   - An entry whose key has a host is tagged with its path, so that the path invalidates all hosts.
//   - Any other request uses a variant: a second key that depends on the first, so that
//     invalidating a URL invalidates all its variants.
//   - A load's result goes to every waiter. A response that must not be shared is therefore never
//     a result. It is handed to the request that caused it, and the result is a pass marker, which
//     sends all others to the origin.
package httploader

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/runtime/loader"
)

// errorPassTTL limits the marker for a 5xx response, so that caching resumes when the origin recovers.
const errorPassTTL = time.Second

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
}

// Transport sends requests to the origin. *capability.Fetcher implements it.
type Transport interface {
	Forward(ctx context.Context, req *http.Request, target string) (*http.Response, error)
	Close() error
}

// Loader loads responses from one origin. It is safe for concurrent use.
type Loader struct {
	config Config
	origin string
	fetch  Transport
	via    string // identifies this loader in Via headers
	tally  tally.Tally
}

// New returns a loader for origin, which fetch reaches. Close closes fetch.
func New(origin string, fetch Transport, c Config) *Loader {
	return &Loader{config: c, origin: origin, fetch: fetch, via: "cocache-" + rand.Text()[:10]}
}

// Close closes idle connections. Streams continue.
func (l *Loader) Close() error { return l.fetch.Close() }

// Figures returns the counters of the requests to the origin.
func (l *Loader) Figures() tally.Figures {
	fetcher, _ := l.fetch.(*capability.Fetcher)
	return l.tally.Figures(fetcher)
}

// Load implements loader.Loader. It sends the request of the context's Fill, or else a plain GET.
func (l *Loader) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	fill, err := l.fillOf(ctx, req.Key)
	if err != nil {
		return loader.Result{}, err
	}
	if fill.Depend != nil { // before the request, so that an invalidation during it is noticed
		fill.Depend(ctx)
	}
	previous, revalidates := EntryOf(req.Previous, req.PreviousContentType)
	revalidates = revalidates && previous.Kind == httpvalue.Complete && fill.request.fits(previous)

	out := fill.request.fillRequest()
	conditional := revalidates && addValidators(out.Header, previous)
	resp, err := l.Send(ctx, out, fill.request.target)
	if err != nil {
		return loader.Result{}, err
	}
	if conditional && resp.StatusCode == http.StatusNotModified {
		resp.restore(previous)
	}
	var result loader.Result
	if revalidates && resp.StatusCode >= http.StatusInternalServerError && l.mayBeStale(previous) {
		err = loader.Failf("the origin answered with status %d", resp.StatusCode) // which keeps the stale response
	} else {
		var stored bool
		if result, stored, err = l.store(ctx, &fill.request, resp); stored || err != nil {
			resp.Close()
			return result, err
		}
	}
	if req.Background || !fill.deliver(resp) {
		resp.Close()
	}
	return result, err
}

// Uncached returns the response to r as a value for one reader, whether or not it could be stored.
// It requests the response unless resp already is that.
func (l *Loader) Uncached(ctx context.Context, r *Request, resp *Response) (value []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, l.config.Timeout)
	defer cancel()
	if resp == nil {
		if resp, err = l.Send(ctx, r.fillRequest(), r.target); err != nil {
			return nil, err
		}
	}
	defer resp.Close()
	resp.CloseWith(ctx)
	body, err := io.ReadAll(io.LimitReader(resp.Body, l.config.MaxValueBytes)) // Encode refuses that much
	if err == nil {
		value, err = httpvalue.Encode(httpvalue.Meta{Status: resp.StatusCode, Received: resp.received}, resp.Header, body, l.config.MaxValueBytes)
	}
	if err != nil {
		return nil, l.failure(ctx, fmt.Errorf("read the response of %s: %w", l.origin, err))
	}
	return value, nil
}

// store returns the entry for a response. If that is a pass marker, stored is false and the whole
// body can still be read.
func (l *Loader) store(ctx context.Context, r *Request, resp *Response) (_ loader.Result, stored bool, _ error) {
	d := responseDirectives(resp.Header)
	f := l.freshnessOf(resp, d)
	tags, tagsErr := tagsOf(resp.Header)
	meta := httpvalue.Meta{Status: resp.StatusCode, Received: resp.received, InitialAge: f.age, Lifetime: f.lifetime, Flags: flagsOf(resp.Header, d)}
	ttl := f.lifetime - f.age
	switch stale := l.staleWindows(d, -ttl); {
	case !isShareable(resp, d, f), tagsErr != nil:
		return l.passMarker(r, resp, 0)
	case r.audience == unkeyed && meta.Flags&flagPublic == 0:
		return l.passMarker(r, resp, ttl) // variants for anonymous requests cannot outlive the marker
	case ttl >= time.Millisecond:
	case stale.whileRevalidate > 0:
	case stale.ifError > 0:
		meta.Flags |= flagOnlyIfError
	case f.stated && resp.StatusCode == http.StatusOK && resp.Header.Get("Etag") != "":
		ttl, meta.Flags = l.config.PassTTL, meta.Flags|flagValidate
	default:
		return l.passMarker(r, resp, 0)
	}

	body, whole, err := resp.buffer(ctx, l.config.MaxValueBytes)
	if err != nil {
		return loader.Result{}, false, l.failure(ctx, fmt.Errorf("read the response of %s: %w", l.origin, err))
	}
	if !whole {
		return l.passMarker(r, resp, 0)
	}
	if len(resp.Header["Date"]) == 0 {
		resp.Header.Set("Date", resp.received.UTC().Format(http.TimeFormat))
	}
	audience := r.audience
	if audience == unkeyed {
		audience = anonymous // it is public
	}
	meta.Flags |= r.label(resp.Header, audience, varyNames(resp.Header))
	value, err := httpvalue.Encode(meta, resp.Header, body, l.config.MaxValueBytes)
	if err != nil { // too large with its headers, or not valid enough to be stored
		delete(resp.Header, selectorHeader)
		return l.passMarker(r, resp, 0)
	}
	// A TTL of 0 would mean the namespace's. A stale response expires at once, and its grace period begins.
	ttl = max(ttl-time.Since(resp.received), time.Millisecond)
	return loader.Result{Value: value, ContentType: httpvalue.ContentType, TTL: ttl, Tags: r.withPathTag(tags)}, true, nil
}

// passMarker returns store's results for a marker that lasts for the pass TTL, or for ttl if that is longer.
func (l *Loader) passMarker(r *Request, resp *Response, ttl time.Duration) (_ loader.Result, stored bool, _ error) {
	ttl = max(ttl, l.config.PassTTL)
	if resp.StatusCode >= http.StatusInternalServerError {
		ttl = min(ttl, errorPassTTL)
	}
	header := http.Header{}
	meta := httpvalue.Meta{Kind: httpvalue.Pass, Received: resp.received, Flags: r.label(header, r.audience, nil)}
	value, err := httpvalue.Encode(meta, header, nil, httpvalue.MaxFieldBytes)
	return loader.Result{Value: value, ContentType: httpvalue.ContentType, TTL: ttl, Tags: r.withPathTag(nil)}, false, err
}
