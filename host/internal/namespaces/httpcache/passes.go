package httpcache

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"

	"github.com/cocache/cocache/host/internal/api/place"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/httploader/download"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
	"github.com/cocache/cocache/runtime/diagnosis/outbound"
	"github.com/cocache/cocache/runtime/loader"
)

// Passes counts the requests whose responses were not cached. All versions of a namespace share it.
type Passes struct {
	// KeyStats is told of each read that passes because of its credentials. It may be nil.
	KeyStats *keystats.Namespace
	// Origins records the requests that are sent outside a load. It may be nil.
	Origins outbound.Recorder
	// Bill is told of the writes that the cache cannot count.
	Bill Bill

	visitors visitorCounts
	byReason [httploader.ReasonCount]atomic.Uint64
}

// Snapshot returns the counts by the names of the reasons that have occurred, or nil if none has.
func (p *Passes) Snapshot() (counts map[string]uint64) {
	for reason := range httploader.Reasons() {
		if n := p.byReason[reason].Load(); n > 0 {
			if counts == nil {
				counts = map[string]uint64{}
			}
			counts[reason.String()] = n
		}
	}
	return counts
}

// countPass calls answer, which sends a response that the origin gives to this request, and counts it.
// A read is then no hit, whichever entries it has found. It counts when the response has ended, because
// only then is its outcome known. loadErr is the error of the request's load, which the cache has logged.
// A request whose client leaves before the response begins counts nowhere.
func (x *exchange) countPass(ctx context.Context, reason httploader.Reason, loadErr error, answer func() error) (refused *problem.Problem) {
	x.uncounted = reason
	x.w.NotCached(reason)
	var err error
	defer func() { // answer panics to abort a response
		r := x.relayed
		if r == nil && isGone(refused) {
			return
		}
		x.countReason()
		if r != nil && r.broken != nil {
			x.w.BrokeOff()
			if loadErr == nil {
				x.observer.LoadFailed(x.w.LoadContext(), x.request.Key(), loader.Failf("the origin's response broke off: %v", r.broken))
			}
		}
		if reason != httploader.ReasonMethod {
			x.countPassedRead(reason, err, refused)
		} else if IsSafe(x.r.Method) && x.namespace.BillRead != nil {
			x.namespace.BillRead()
		}
	}()
	err = answer()
	return problemOf(ctx, err)
}

// countPassedRead counts the read of a pass. err is why it has no response, and refused is the answer to that.
func (x *exchange) countPassedRead(reason httploader.Reason, err error, refused *problem.Problem) {
	r := x.relayed
	if refused != nil && refused.Status >= http.StatusInternalServerError {
		x.cache.CountRead(&cache.Lookup{}, err)
		return
	}
	var failure error
	if r != nil && r.failed() {
		failure = errOriginFailed
	}
	found := *cmp.Or(x.load, &cache.Lookup{})
	found.Kind, found.Source = cache.Value, cache.FromLoader
	found.Grace = cache.NoGrace
	x.cache.CountReadAs(&found, failure, func(ofLoad cause.Cause) cause.Cause { return x.causeOfPass(reason, ofLoad) })
	if r != nil && reason == httploader.ReasonCredentials {
		x.sampleCredentials(r)
	}
}

// countReason counts the reason of a pass once. A stream counts when it begins.
func (x *exchange) countReason() {
	if x.uncounted != httploader.Cacheable {
		x.passes.byReason[x.uncounted].Add(1)
		x.countCredentials(x.uncounted)
		x.uncounted = httploader.Cacheable
	}
}

func isGone(refused *problem.Problem) bool {
	return refused != nil && refused.Status == problem.StatusGone
}

var errOriginFailed = errors.New("the origin failed")

// largeRelay is the size from which the kernel's buffer for a relayed body is limited. No budget counts such bodies,
// so stalled clients could otherwise fill the machine's memory for TCP, which stalls every other connection.
const largeRelay = 256 << 10

// relayed is the outcome of a response that was passed on. It also stands in for that response's body.
type relayed struct {
	io.ReadCloser
	ctx     context.Context // ends when the client leaves, or the listener ends the stream
	client  place.Place
	size    int64 // so far
	status  int
	broken  error // why the origin's body ended early
	isWhole bool

	// Set by examine.
	cookies    []string // of the request
	isPersonal bool
	content    keystats.Content
	digest     *xxhash.Digest // may be nil
}

// watch replaces the body of resp, unless that is an upgraded connection.
func watch(ctx context.Context, client place.Place, resp *http.Response) *relayed {
	r := &relayed{ReadCloser: resp.Body, ctx: ctx, client: client, status: resp.StatusCode}
	if resp.StatusCode == http.StatusSwitchingProtocols {
		client.LimitBuffering()
	} else {
		resp.Body = r
	}
	return r
}

func (r *relayed) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if r.size < largeRelay && r.size+int64(n) >= largeRelay {
		r.client.LimitBuffering()
	}
	r.size += int64(n)
	if r.digest != nil {
		_, _ = r.digest.Write(p[:n])
	}
	r.isWhole = err == io.EOF
	if err != nil && err != io.EOF && r.ctx.Err() == nil && !isOfClient(err) {
		r.broken = err
	}
	return n, err
}

// isOfClient reports whether the client caused an error of the response's body.
func isOfClient(err error) bool {
	return errors.Is(err, download.ErrCutOff) || errors.As(err, new(download.ClientError)) || errors.As(err, new(*httploader.UploadError))
}

func (r *relayed) failed() bool { return r.status >= http.StatusInternalServerError || r.broken != nil }
