package guest

import (
	"errors"
	"math/big"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/loaders/internal/guestresult"
	"github.com/cocache/cocache/loaders/js/internal/encode"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/dop251/goja"
)

// answer is an object that stands for an outcome. It can be returned, and
// means nothing inside another value.
func (r *run) answer(o loader.Outcome) goja.Value { return r.newAnswer(&answerObject{outcome: o}) }

func (r *run) newAnswer(a *answerObject) goja.Value {
	r.madeAnswer, a.rt = true, r.rt
	object := r.rt.NewDynamicObject(a)
	if err := object.SetPrototype(r.answerProto); err != nil {
		panic(err)
	}
	return object
}

// answerObject carries an outcome, so that the two are garbage collected together. Its only property is
// a toJSON that throws. A copy such as { ...result } has that too, so it cannot pass for data.
type answerObject struct {
	outcome  loader.Outcome
	response goja.Value // if set, it supplies the outcome's value once the answer is returned
	rt       *goja.Runtime
}

func (a *answerObject) Get(name string) goja.Value {
	if !a.Has(name) && name != "toString" {
		return nil
	}
	return a.rt.ToValue(func(goja.FunctionCall) goja.Value { panic(a.misuse("copied, encoded or put into another value")) })
}

func (a *answerObject) Set(string, goja.Value) bool { panic(a.misuse("changed")) }
func (*answerObject) Has(name string) bool          { return name == "toJSON" }
func (*answerObject) Delete(string) bool            { return true }
func (*answerObject) Keys() []string                { return []string{"toJSON"} }

func (a *answerObject) misuse(how string) *goja.Object {
	return a.rt.NewTypeError("a result of ctx.value, ctx.bytes, ctx.absent or ctx.retry cannot be %s; return it unchanged", how)
}

// answerOf returns the answer that the returned object o is, if any, and notes that the call has used one.
func (r *run) answerOf(o *goja.Object) (*answerObject, bool) {
	if o.ExportType() != reflect.TypeFor[*answerObject]() {
		r.owesAnswer = r.owesAnswer || o == r.wrapped
		return nil, false
	}
	r.usedAnswer = true
	return o.Export().(*answerObject), true
}

func (r *run) value(c goja.FunctionCall) goja.Value {
	r.wrapped, _ = c.Argument(0).(*goja.Object)
	if response := c.Argument(0); r.realm.IsResponse(response) {
		o := r.options("ctx.value", c.Argument(1), valueOptions)
		if o != nil && member(o, "contentType") != nil {
			panic(r.rt.NewTypeError("ctx.value: contentType does not apply to a Response; set its Content-Type header"))
		}
		return r.newAnswer(&answerObject{outcome: r.stored(nil, o), response: response})
	}
	b, err := r.vs.Encode(c.Argument(0), r.script.Codec)
	if errors.Is(err, encode.ErrTooLarge) { // as a result, it cannot be caught, and fails only one key of a batch
		return r.answer(loader.Outcome{Err: r.failure(err)})
	}
	if err != nil {
		r.throw(r.failure(err))
	}
	return r.answer(r.stored(b, r.options("ctx.value", c.Argument(1), valueOptions)))
}

func (r *run) bytes(c goja.FunctionCall) goja.Value {
	v := c.Argument(0)
	b, ok := encode.Bytes(v)
	if !ok {
		if !goja.IsString(v) {
			panic(r.rt.NewTypeError("ctx.bytes: expected a string or bytes, got %s", encode.Describe(v)))
		}
		text, ok := encode.Text(v)
		if !ok {
			panic(r.rt.NewTypeError("ctx.bytes: the string has an unpaired surrogate and cannot be encoded as UTF-8"))
		}
		b = []byte(text)
	}
	if r.script.MaxOutput > 0 && int64(len(b)) > r.script.MaxOutput {
		return r.answer(loader.Outcome{Err: r.failure(encode.ErrTooLarge)})
	}
	if err := encode.Check(b, r.script.Codec); err != nil {
		panic(r.rt.NewTypeError("ctx.bytes: %s", err.Error()))
	}
	return r.answer(r.stored(slices.Clone(b), r.options("ctx.bytes", c.Argument(1), valueOptions)))
}

// stored adds what the options say about a value. o may be nil.
func (r *run) stored(b []byte, o *goja.Object) loader.Outcome {
	res := loader.Result{Value: b}
	if o != nil {
		res.TTL = r.ttl(o, "ttl", ttlAdvice)
		res.Version = r.version(o)
		res.ContentType = r.contentType(o)
		res.Tags = r.tags(o)
		noStore := o.Get("noStore")
		res.NoStore = noStore != nil && noStore.ToBoolean()
	}
	return loader.Outcome{Result: res}
}

func (r *run) absent(c goja.FunctionCall) goja.Value {
	res := loader.Result{Status: loader.Absent}
	if o := r.options("ctx.absent", c.Argument(0), absentOptions); o != nil {
		res.TTL = r.ttl(o, "ttl", `ctx.absent has no option noStore, so use "1ms"`)
		res.Version, res.Tags = r.version(o), r.tags(o)
	}
	return r.answer(loader.Outcome{Result: res})
}

func (r *run) retry(c goja.FunctionCall) goja.Value {
	e := &loader.Error{Kind: loader.Retry}
	if m := c.Argument(0); !goja.IsUndefined(m) {
		if o, ok := m.(*goja.Object); ok && member(o, "after") != nil {
			panic(r.rt.NewTypeError("ctx.retry: the message must come before the options"))
		}
		e.Message = loader.Clean(m.String())
	}
	if o := r.options("ctx.retry", c.Argument(1), retryOptions); o != nil {
		e.After = r.ttl(o, "after", guestresult.DelayAdvice)
		if e.After == loader.Forever {
			panic(r.rt.NewTypeError(`after: "forever" is not a valid retry delay; use a duration such as "5s"`))
		}
	}
	r.owesAnswer = true
	return r.answer(loader.Outcome{Err: e})
}

var (
	valueOptions  = []string{"ttl", "version", "tags", "contentType", "noStore"}
	absentOptions = []string{"ttl", "version", "tags"}
	retryOptions  = []string{"after"}

	ttlAdvice = guestresult.NoStoreAdvice("noStore: true")
)

// options returns nil if there are none. An unknown name fails the call, so that a script's fallback cannot hide it.
func (r *run) options(function string, v goja.Value, known []string) *goja.Object {
	if goja.IsUndefined(v) {
		return nil
	}
	o, ok := v.(*goja.Object)
	if !ok || !encode.HasOnlyProperties(o) {
		panic(r.rt.NewTypeError("the options must be an object, got %s", encode.Describe(v)))
	}
	for _, name := range o.Keys() {
		if !slices.Contains(known, name) {
			unknown := guestresult.UnknownOption(function, name, known)
			r.refuse(unknown)
			r.throw(unknown)
		}
	}
	return o
}

// refuseOptions is options for the argument after a function's last. It lets a callback's index pass.
func (r *run) refuseOptions(function string, v goja.Value) {
	if o, ok := v.(*goja.Object); ok && !encode.IsArray(o) {
		r.options(function, o, nil)
	}
}

// member is nil when it is not there.
func member(o *goja.Object, name string) goja.Value {
	v := o.Get(name)
	if v == nil || goja.IsUndefined(v) {
		return nil
	}
	return v
}

func (r *run) ttl(o *goja.Object, name, adviceIfElapsed string) time.Duration {
	v := member(o, name)
	if v == nil {
		return 0
	}
	if !goja.IsString(v) {
		panic(r.rt.NewTypeError(`%s: expected a duration string such as "5m", got %s`, name, encode.Describe(v)))
	}
	d, err := guestresult.ParseTTL(v.String(), adviceIfElapsed)
	if err != nil {
		panic(r.rt.NewTypeError("%s: %s", name, err.Error()))
	}
	return d
}

func (r *run) version(o *goja.Object) uint64 {
	v := member(o, "version")
	if v == nil {
		return 0
	}
	n := new(big.Int)
	switch {
	case goja.IsBigInt(v):
		n, _ = v.Export().(*big.Int)
	case goja.IsString(v):
		if s := v.String(); strings.Trim(s, "0123456789") != "" || s == "" || len(s) > 20 {
			panic(r.rt.NewTypeError("version: %.40q must consist of 1 to 20 digits", s))
		}
		n.SetString(v.String(), 10)
	case goja.IsNumber(v):
		if !exact(v) {
			panic(r.rt.NewTypeError("version: the number %s is not a safe integer; use a bigint or a string of digits", v.String()))
		}
		n.SetInt64(v.ToInteger())
	default:
		panic(r.rt.NewTypeError("version: expected a bigint, an integer or a string of digits, got %s", encode.Describe(v)))
	}
	if !n.IsUint64() {
		panic(r.rt.NewTypeError("version: %.40s is not between 0 and 18446744073709551615", n.String()))
	}
	return n.Uint64()
}

// contentType is empty for the codec's own.
func (r *run) contentType(o *goja.Object) string {
	v := member(o, "contentType")
	if v == nil {
		return ""
	}
	own := map[string]string{
		"json": "application/json", "string": "text/plain; charset=utf-8", "msgpack": "application/vnd.msgpack",
	}[r.script.Codec]
	text := v.String()
	switch {
	case own == "" && (text == "" || len(text) > 127 || strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c > '~' })):
		panic(r.rt.NewTypeError("contentType: %.127q must be 1 to 127 printable ASCII characters", text))
	case own == "":
		return text
	case !strings.EqualFold(text, own):
		panic(r.rt.NewTypeError("contentType: %.127q is not allowed, because the %s codec always uses %s; use the raw codec", text, r.script.Codec, own))
	}
	return ""
}
