package guest

// This file runs a script that exports default { fetch }, as on Cloudflare Workers, Deno and Bun. It only
// turns a request into a response. Package loaders/httploader makes the one and judges the other.

import (
	"maps"
	"slices"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/js/internal/encode"
	"github.com/cocache/cocache/runtime/loader"
)

// serviceWorkerAdvice is for a script that has failed, and that matches fetchListener.
const serviceWorkerAdvice = `the service worker syntax, addEventListener("fetch", …), is unsupported; ` +
	"write: export default { fetch(request, env, ctx) { … } }"

var fetchListener = lazy.Regexp(`addEventListener\(\s*["\x60]fetch["\x60]`) // in esbuild's output

func handlerEntry(app *goja.Object) entry {
	return entry{this: app, load: method(app, "fetch"), handler: true}
}

// isRouter reports whether o has a fetch method and answers to any other name too, as routers that are
// built on a Proxy do. Its load is then not a loader.
func isRouter(o *goja.Object) bool {
	return method(o, "fetch") != nil && method(o, "cocache: no such method") != nil
}

// handle is load for a fetch handler.
func (r *run) handle(e entry, key string) (_ loader.Outcome, err error) {
	target := r.call.URL
	if target == "" {
		if target, err = httploader.StandInURL(key); err != nil {
			return loader.Outcome{}, err
		}
	}
	var args []goja.Value
	err = r.guarded(func() error {
		request := r.realm.IncomingRequest(target, r.call.Headers, r.missingHeaderWatcher())
		if request == nil {
			return &loader.Error{Kind: loader.BadKey, Message: "the request's host is not valid in a URL"}
		}
		args = []goja.Value{request, r.withUnreadableSecrets(r.newEnv()), r.newHandlerContext()}
		return nil
	})
	if err != nil {
		return loader.Outcome{}, err
	}
	v, err := e.load(e.this, args...)
	if err := r.drainTicks(err); err != nil {
		return loader.Outcome{}, r.failure(err)
	}
	if v, err = r.await(v, "the result of fetch"); err != nil {
		return loader.Outcome{}, err
	}
	o := r.handlerOutcome(v)
	return o, o.Err
}

// handlerOutcome accepts a Response, or a result that a method of ctx has made.
func (r *run) handlerOutcome(v goja.Value) loader.Outcome {
	if o, ok := v.(*goja.Object); ok {
		if a, ok := r.answerOf(o); ok && a.response != nil {
			return r.respond(a.response, a.outcome.Result, true)
		} else if ok {
			return a.outcome
		}
	}
	err := r.guarded(func() error {
		if !r.realm.IsResponse(v) {
			return loader.Failf("fetch returned %s; it must return a Response", encode.Describe(v))
		}
		return nil
	})
	if err != nil {
		return loader.Outcome{Err: err}
	}
	return r.respond(v, loader.Result{}, true)
}

// newEnv returns an ordinary object, because frameworks add to it.
func (r *run) newEnv() *goja.Object {
	env := r.rt.NewObject()
	for _, texts := range []map[string]string{r.script.Settings, r.script.Secrets} {
		for _, name := range slices.Sorted(maps.Keys(texts)) {
			r.defineMember(env, name, texts[name])
		}
	}
	return env
}

// newHandlerContext extends ctx. Nothing of a call outlives it, so waitUntil has no effect.
func (r *run) newHandlerContext() goja.Value {
	ctx := r.rt.CreateObject(r.context)
	r.defineMember(ctx, "waitUntil", func(goja.FunctionCall) goja.Value { r.waitsUntil = true; return goja.Undefined() })
	r.defineMember(ctx, "passThroughOnException", func(goja.FunctionCall) goja.Value { return goja.Undefined() })
	return ctx
}

func (r *run) defineMember(o *goja.Object, name string, v any) {
	if err := o.DefineDataProperty(name, r.rt.ToValue(v), goja.FLAG_TRUE, goja.FLAG_TRUE, goja.FLAG_TRUE); err != nil {
		r.throw(err)
	}
}
