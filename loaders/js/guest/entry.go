package guest

import (
	"fmt"
	"reflect"
	"unicode/utf8"

	"github.com/cocache/cocache/loaders/js/internal/encode"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/dop251/goja"
)

// entry is what a script's top level left behind.
type entry struct {
	this          goja.Value
	load, loadAll goja.Callable
	bytes         bool
	handler       bool // load is the fetch method of the default export
}

// enter runs the top level and finds load: in the default export, as it, among
// the exports, or as a plain function, in this order. A fetch handler comes before the plain
// function, which is then only a helper.
func (r *run) enter() (e entry, err error) {
	if r.module == nil { // with pooled state, an earlier call may still be awaiting the top level
		if err := r.startTopLevel(); err != nil {
			return entry{}, err
		}
	}
	plain := r.topLevel
	if plain.ExportType() == reflect.TypeFor[*goja.Promise]() {
		if plain, err = r.await(plain, "the value of a top-level await"); err != nil {
			return entry{}, err
		}
	}
	// Exports are getters, and may be anything.
	err = r.guarded(func() (err error) {
		e, err = r.find(r.module.Get("exports"), plain)
		return err
	})
	return e, err
}

func (r *run) startTopLevel() error {
	r.furnish()
	exports := r.rt.NewObject()
	r.module = r.rt.NewObject()
	return r.guarded(func() error {
		r.set(r.module, "exports", exports)
		r.set(r.module, "define", r.define)
		wrapper, err := r.rt.RunProgram(r.script.Program.main)
		if err != nil {
			return err
		}
		call, _ := goja.AssertFunction(wrapper)
		r.topLevel, err = call(goja.Undefined(), exports, r.module)
		r.topLevelStores = webHost{r}.Stores()
		return err
	})
}

// define gives an object getters, which are the values of another one.
func (r *run) define(c goja.FunctionCall) goja.Value {
	target, getters := c.Argument(0).ToObject(r.rt), c.Argument(1).ToObject(r.rt)
	for _, name := range getters.Keys() {
		if err := target.DefineAccessorProperty(name, getters.Get(name), nil, goja.FLAG_FALSE, goja.FLAG_TRUE); err != nil {
			r.throw(err)
		}
	}
	return goja.Undefined()
}

func (r *run) find(exported, plain goja.Value) (entry, error) {
	exports, ok := exported.(*goja.Object)
	if !ok {
		exports = r.rt.NewObject()
	}
	if r.call.Derive {
		return keyFunction(exports)
	}
	e := entry{this: goja.Undefined()}
	switch keys := exports.Get("keys"); {
	case keys == nil || goja.IsUndefined(keys):
	case goja.IsString(keys) && keys.String() == "bytes":
		e.bytes = true
	default:
		return e, loader.Failf(`the export keys must be "bytes" or omitted`)
	}
	def, _ := exports.Get("default").(*goja.Object)
	locals, _ := plain.(*goja.Object)
	if def != nil {
		if isRouter(def) {
			return handlerEntry(def), nil
		}
		if e.load = method(def, "load"); e.load != nil {
			e.this = def
			e.loadAll = method(def, "loadAll")
			return e, nil
		}
		e.load, _ = goja.AssertFunction(def)
		if e.load != nil && isHandlerClass(def) {
			return e, loader.Failf("the default export is a class with a fetch method, and classes such as WorkerEntrypoint " +
				"are unsupported; write: export default { fetch(request, env, ctx) { … } }")
		}
	}
	if own, ok := exports.Get(plainMember).(*goja.Object); ok {
		locals = own
	}
	if e.load == nil && method(exports, "load") == nil && method(def, "fetch") != nil {
		return handlerEntry(def), nil
	}
	for _, o := range []*goja.Object{exports, locals} {
		if e.load == nil {
			e.load = method(o, "load")
		}
		if e.loadAll == nil {
			e.loadAll = method(o, "loadAll")
		}
	}
	if e.load == nil && r.script.Program.hasFetchListener {
		return e, loader.Failf("the script has no load function, and %s", serviceWorkerAdvice)
	}
	if e.load == nil {
		return e, loader.Failf("the script has no load function; write: export default { load(key, ctx) { … } }, " +
			"or export default { fetch(request, env) { … } }")
	}
	return e, nil
}

// isHandlerClass reports whether the instances of a constructor have a fetch method.
func isHandlerClass(constructor *goja.Object) bool {
	prototype, _ := constructor.Get("prototype").(*goja.Object)
	return method(prototype, "fetch") != nil
}

func method(o *goja.Object, name string) goja.Callable {
	if o == nil {
		return nil
	}
	f, _ := goja.AssertFunction(o.Get(name))
	return f
}

// invoke calls a function of the script's and awaits what it returns.
func (r *run) invoke(f goja.Callable, this, arg goja.Value, what string) (goja.Value, error) {
	r.asyncContext.enter(&r.firstFrame)
	v, err := f(this, arg, r.context)
	if err := r.drainTicks(err); err != nil {
		return nil, r.failure(err)
	}
	return r.await(v, what)
}

// load answers an outcome, or the error that ends the call.
func (r *run) load(e entry, req loader.Request) (loader.Outcome, error) {
	if e.handler {
		return r.handle(e, req.Key)
	}
	key, err := r.key(e, req.Key)
	if err != nil {
		return loader.Outcome{}, err
	}
	v, err := r.invoke(e.load, e.this, key, "the result of load")
	if err != nil {
		return loader.Outcome{}, err
	}
	o := r.outcome(v, false)
	return o, o.Err
}

// key is a key as the script gets it.
func (r *run) key(e entry, key string) (goja.Value, error) {
	if e.bytes {
		return r.vs.NewBytes([]byte(key)), nil
	}
	if !utf8.ValidString(key) {
		return nil, &loader.Error{Kind: loader.BadKey, Message: `the key is not UTF-8; to accept binary keys, add to the script: export const keys = "bytes"`}
	}
	return r.rt.ToValue(key), nil
}

// outcome is what a returned value stands for. In a batch an Error among the
// values is that key's failure.
func (r *run) outcome(v goja.Value, batch bool) loader.Outcome {
	if goja.IsNull(v) {
		return loader.Outcome{Result: loader.Result{Status: loader.Absent}}
	}
	if o, ok := v.(*goja.Object); ok {
		if a, ok := r.answerOf(o); ok && a.response != nil {
			return r.respond(a.response, a.outcome.Result, false)
		} else if ok {
			return a.outcome
		}
		if batch && o.ClassName() == "Error" {
			return loader.Outcome{Err: r.thrown(v)}
		}
	}
	var found struct { // one variable, because the closure moves each to the heap
		isResponse bool
		encoded    []byte
	}
	err := r.guarded(func() (err error) {
		found.isResponse = r.realm.IsResponse(v)
		if !found.isResponse {
			found.encoded, err = r.vs.Encode(v, r.script.Codec)
		}
		return err
	})
	if found.isResponse && err == nil {
		return r.respond(v, loader.Result{}, false)
	}
	b := found.encoded
	return loader.Outcome{Result: loader.Result{Value: b}, Err: err}
}

// loadAll answers one outcome per request. Keys that the script cannot take
// are not given to it.
func (r *run) loadAll(e entry) ([]loader.Outcome, error) {
	if e.loadAll == nil {
		return nil, loader.Failf("the script no longer exports loadAll; its exports must be the same on every run")
	}
	out := make([]loader.Outcome, len(r.call.Requests))
	var keys []goja.Value
	var index []int // of keys in out
	for i, req := range r.call.Requests {
		key, err := r.key(e, req.Key)
		if err != nil {
			out[i].Err = err
			continue
		}
		keys, index = append(keys, key), append(index, i)
	}
	items := make([]any, len(keys))
	for i, k := range keys {
		items[i] = k
	}
	v, err := r.invoke(e.loadAll, e.this, r.rt.NewArray(items...), "the result of loadAll")
	if err != nil {
		return nil, err
	}
	values, err := r.results(e, v, index)
	if err != nil {
		return nil, err
	}
	for i, v := range values {
		if out[index[i]], err = r.item(v); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// item awaits and reads one key's result. Its failure is that key's alone, but
// for the end of the whole call.
func (r *run) item(v goja.Value) (loader.Outcome, error) {
	if v == nil {
		return loader.Outcome{Result: loader.Result{Status: loader.Absent}}, nil
	}
	var o loader.Outcome
	v, err := r.await(v, "a result of loadAll")
	if err == nil {
		o = r.outcome(v, true)
	} else {
		o.Err = err
	}
	if ended := r.ctx.Err(); ended != nil && o.Err != nil {
		return o, ended
	}
	return o, nil
}

// results are the values of the keys at index, nil for one that was left out.
func (r *run) results(e entry, v goja.Value, index []int) (values []goja.Value, err error) {
	o, _ := v.(*goja.Object)
	err = r.guarded(func() error {
		switch {
		case encode.IsMap(v):
			values, err = r.fromMap(e, o, index)
			return err
		case encode.IsArray(v):
			values, err = fromArray(o, len(index))
			return err
		}
		return loader.Failf("loadAll returned %s; it must return a Map, or an array in the order of the keys", encode.Describe(v))
	})
	return values, err
}

func fromArray(o *goja.Object, n int) ([]goja.Value, error) {
	if got := o.Get("length").ToInteger(); got != int64(n) {
		return nil, loader.Failf("loadAll returned %d results for %d keys", got, n)
	}
	values := make([]goja.Value, n)
	for i := range values {
		if values[i] = o.Get(fmt.Sprint(i)); values[i] == nil {
			values[i] = goja.Undefined()
		}
	}
	return values, nil
}

// fromMap looks the keys up by their bytes. A key of another sort is an error:
// a script that mixes up numbers and texts would else make every key absent.
func (r *run) fromMap(e entry, m *goja.Object, index []int) ([]goja.Value, error) {
	found := map[string]goja.Value{}
	var wrong goja.Value
	collect := r.rt.ToValue(func(c goja.FunctionCall) goja.Value {
		key := c.Argument(1)
		if b, ok := encode.Bytes(key); ok && e.bytes {
			found[string(b)] = c.Argument(0)
		} else if !e.bytes && goja.IsString(key) {
			found[key.String()] = c.Argument(0)
		} else if wrong == nil {
			wrong = key
		}
		return goja.Undefined()
	})
	if _, err := r.mapForEach(m, collect); err != nil {
		return nil, err
	}
	if wrong != nil {
		want := "a string"
		if e.bytes {
			want = "a Uint8Array"
		}
		return nil, loader.Failf("loadAll returned a Map with %s as a key; each key must be %s", encode.Describe(wrong), want)
	}
	values := make([]goja.Value, len(index))
	for i, at := range index {
		values[i] = found[r.call.Requests[at].Key]
	}
	return values, nil
}
