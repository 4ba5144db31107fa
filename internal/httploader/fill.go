package httploader

import (
	"context"
	"sync"

	"github.com/cocache/cocache/runtime/loader"
)

// Fill offers one client's request to the load of a key. It is used only if that client leads the
// load, because a load has its leader's context. The load may outlive the client.
type Fill struct {
	// Depend, if set, reads the entries that the result depends on, with the load's context.
	Depend func(ctx context.Context)

	key     string
	request Request

	mu       sync.Mutex
	response *Response // guarded by mu
	finished bool      // guarded by mu
}

type fillKey struct{}

// NewFill returns a Fill for key, and the context with which to read the key. Call Finish after the read.
func NewFill(ctx context.Context, r *Request, key string) (*Fill, context.Context) {
	r.Header() // a background load must not use the client's *http.Request
	f := &Fill{key: key, request: *r}
	f.request.client = nil
	return f, context.WithValue(ctx, fillKey{}, f)
}

// InheritFill passes a reader's Fill on to the background load that it causes. See cache.Options.Caused.
func InheritFill(background, reader context.Context) context.Context {
	if f := reader.Value(fillKey{}); f != nil {
		return context.WithValue(background, fillKey{}, f)
	}
	return background
}

// Finish returns the response that was meant for this client alone, or nil. The caller must close it.
func (f *Fill) Finish() *Response {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.finished = true
	return f.response
}

// deliver hands a response to the client, unless that has stopped waiting. The response then
// outlives the load.
func (f *Fill) deliver(resp *Response) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.finished {
		return false
	}
	resp.unlink()
	f.response = resp
	return true
}

// fillOf returns the Fill of a load. Without one, it makes a plain GET that nobody waits for.
func (l *Loader) fillOf(ctx context.Context, key string) (*Fill, error) {
	if f, _ := ctx.Value(fillKey{}).(*Fill); f != nil && f.key == key {
		return f, nil
	}
	r, ok := l.PlainRequest(key)
	if !ok {
		return nil, &loader.Error{Kind: loader.BadKey, Message: l.KeySyntax()}
	}
	return &Fill{key: key, request: r, finished: true}, nil
}
