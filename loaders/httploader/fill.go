package httploader

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/runtime/loader"
)

// Receiver is a client that can be answered while its load is still running. Its methods are called
// one at a time on any goroutine, and never after Fill.Finish has begun.
type Receiver interface {
	// Inform sends an informational response.
	Inform(status int, header http.Header)
	// Stream begins to send the final response, and must not wait for that. It takes over resp.
	Stream(resp *Response)
}

// Fill carries one client's request through the cache to Loader.Load, and that client's response back.
// Concurrent misses of a key share one load, which has the context of the first reader, its leader.
// So the origin gets only the leader's request. The load may outlive the client.
type Fill struct {
	// Receiver is nil for a reader that has only a key.
	Receiver Receiver
	// OnlyChecks makes the load a check of the origin. It stores nothing.
	OnlyChecks bool

	key           string
	request       Request
	method        string
	wantsTrailers bool
	isAlone       bool                    // see PrepareAlone
	validation    *Validation             // see PrepareAlone
	variantOf     string                  // see PrepareSlot; "" unless key is a slot
	slotNames     []string                // see PrepareSlot
	replacesAny   bool                    // see ReplaceAny
	ofClient      bool                    // request is not a plain one
	led           atomic.Bool             // a load has sent request
	forwarded     atomic.Bool             // and has left nothing out
	began         time.Time               // when the read did
	cancel        context.CancelCauseFunc // of the read; nil if there is none

	mu       sync.Mutex
	response *Response // guarded by mu
	spool    *spool    // guarded by mu; holds the value that is being stored
	answered bool      // guarded by mu; the client has a response, or has stopped waiting
	finished bool      // guarded by mu
}

type fillKey struct{}

// These errors end a read before its load.
var (
	// ErrAnswered means that Finish has the client's response.
	ErrAnswered = errors.New("the client has its response")
	// ErrOutdated means that the reader must ask the origin itself, because of ReasonOutdated.
	ErrOutdated = errors.New("the response that is being loaded is outdated")
)

// NewFill returns a Fill for key, and the context with which to read the key. Call Finish after the read.
// A request that may not fill must only look the key up.
func NewFill(ctx context.Context, r *Request, key string) (*Fill, context.Context) {
	if !r.MayFill() { // even a lookup can cause a refresh
		r = r.Plain()
	}
	r.Header() // a background load must not use the client's *http.Request
	f := &Fill{key: key, request: *r, method: http.MethodGet, ofClient: r.client != nil, began: time.Now()}
	if r.client != nil {
		f.method, f.wantsTrailers = r.client.Method, httpguts.HeaderValuesContainsToken(r.client.Header["Te"], "trailers")
	}
	f.request.client = nil
	ctx, f.cancel = context.WithCancelCause(ctx)
	return f, context.WithValue(ctx, fillKey{}, f)
}

// Validation makes a request conditional on an entry that needs the origin's confirmation.
type Validation struct {
	// Head is that entry, whose body may be missing.
	Head Entry
	// Entry returns that entry with its body. It is called only if the origin gives it a lifetime.
	Entry func() Entry
}

// PrepareAlone must precede Cache.ReadAlone. The origin then gets the request as its client has sent it. v may be nil.
func (f *Fill) PrepareAlone(v *Validation) {
	f.isAlone = true
	f.validation = v
}

// PrepareSlot must precede the read of a Slot of the index in urlKey. Invalidating urlKey then invalidates the response.
func (f *Fill) PrepareSlot(urlKey string, index Entry) {
	f.variantOf = urlKey
	f.slotNames = allNames(index)
}

// ReplaceAny lets the load of a Fill replace an entry that is for other requests.
func (f *Fill) ReplaceAny() { f.replacesAny = true }

// Led reports whether the reader has led a load.
func (f *Fill) Led() bool { return f.led.Load() }

// Forwarded reports whether the reader has led a load whose request lacked nothing of its own.
func (f *Fill) Forwarded() bool { return f.forwarded.Load() }

// Leave ends the read. Its load ends too, unless another reader waits for it.
func (f *Fill) Leave() { f.endRead(context.Canceled) }

func (f *Fill) endRead(why error) {
	if f.hasReader() {
		f.cancel(why)
	}
}

// hasReader reports whether the Fill is from NewFill. That of a background load is not.
func (f *Fill) hasReader() bool { return f.cancel != nil }

// InheritRequest implements cache.HTTPRules. The copy of the reader's Fill has no Receiver.
func (*Loader) InheritRequest(background, reader context.Context) context.Context {
	f, _ := reader.Value(fillKey{}).(*Fill)
	if f == nil {
		return background
	}
	return context.WithValue(background, fillKey{}, &Fill{key: f.key, request: f.request, method: f.method,
		variantOf: f.variantOf, slotNames: f.slotNames, ofClient: f.ofClient, answered: true, finished: true})
}

// ForwardsRequest implements cache.HTTPRules. A fetch handler forwards nothing.
func (l *Loader) ForwardsRequest(load context.Context) bool {
	if l.handler != nil {
		return false
	}
	f, _ := load.Value(fillKey{}).(*Fill)
	return f != nil && f.Receiver != nil
}

// fillOf returns the Fill of a load. Without one, it makes a plain GET that nobody waits for.
func (l *Loader) fillOf(ctx context.Context, key string) (*Fill, error) {
	if f, _ := ctx.Value(fillKey{}).(*Fill); f != nil && f.key == key && f.request.loader == l {
		return f, nil
	}
	r, ok := l.PlainRequest(key)
	if !ok {
		return nil, &loader.Error{Kind: loader.BadKey, Message: l.KeySyntax()}
	}
	return &Fill{key: key, request: r, method: http.MethodGet, answered: true, finished: true}, nil
}

// Finish returns the response that was meant for this client alone, or nil. The caller must close it.
func (f *Fill) Finish() *Response {
	f.mu.Lock()
	f.answered, f.finished = true, true
	resp, stored := f.response, f.spool
	f.mu.Unlock()
	f.Leave()
	if stored != nil {
		stored.release()
	}
	return resp
}

// IsPartial reports whether the client may get less than the whole response: for HEAD, for a range,
// or because it has the response already.
func (f *Fill) IsPartial() bool {
	return f.method == http.MethodHead || f.validation != nil || HasConditions(f.request.header)
}

// HasConditions reports whether a request has a condition or a range that an entry can answer.
func HasConditions(h http.Header) bool {
	return h["If-None-Match"] != nil || h["If-Modified-Since"] != nil || h["Range"] != nil
}

// sentHeaders are the emptied maps of requests that have been answered in full. A browser's headers take more
// memory in a map than a typical response.
var sentHeaders = sync.Pool{New: func() any { return http.Header{} }}

// recycle takes back the headers of a request from ownRequest, which nothing may use any more.
func recycle(out *http.Request) {
	const maxRecycledFields = 56
	header := out.Header
	out.Header = nil
	if len(header) <= maxRecycledFields {
		clear(header)
		sentHeaders.Put(header)
	}
}

// ownRequest returns the client's request.
func (f *Fill) ownRequest() *http.Request {
	header, _ := sentHeaders.Get().(http.Header)
	maps.Copy(header, f.request.header)
	out := &http.Request{Method: f.method, Host: f.request.host, Header: header}
	if f.wantsTrailers {
		out.Header["Te"] = []string{"trailers"}
	}
	return out
}

// makeWhole turns out into a GET for the whole response without a coding, and returns it. The answer
// to any client can be derived from that.
func makeWhole(out *http.Request) *http.Request {
	for _, name := range [...]string{"If-None-Match", "If-Modified-Since", "If-Range", "Range"} {
		delete(out.Header, name)
	}
	out.Method, out.Header["Accept-Encoding"] = http.MethodGet, []string{identity}
	return out
}

// informing returns a context whose request sends its informational responses to the Receiver.
func (f *Fill) informing(ctx context.Context) context.Context {
	if f.Receiver == nil {
		return ctx
	}
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{Got1xxResponse: func(status int, header textproto.MIMEHeader) error {
		f.mu.Lock()
		defer f.mu.Unlock()
		if !f.answered {
			f.Receiver.Inform(status, http.Header(header))
		}
		return nil
	}})
}

// deliver hands a response to the client for after its read, or closes it if that needs none any more.
func (f *Fill) deliver(resp *Response) {
	if !f.answer(func() { f.response = resp }) {
		resp.Close()
	}
}

// stream hands a response to the Receiver at once, or closes it if that needs none any more.
func (f *Fill) stream(resp *Response) {
	if !f.answer(func() { f.Receiver.Stream(resp) }) {
		resp.Close()
	}
}

// answer calls handOver unless the client has a response or has stopped waiting.
func (f *Fill) answer(handOver func()) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.answered {
		return false
	}
	f.answered = true
	handOver()
	return true
}

// releaseAfterRead releases the spool of a load that has ended, once the reader has taken its value.
func (f *Fill) releaseAfterRead(s *spool) {
	f.mu.Lock()
	done := s
	if !f.finished {
		done, f.spool = f.spool, s // a read that is repeated leads a second load
	}
	f.mu.Unlock()
	if done != nil {
		done.release()
	}
}
