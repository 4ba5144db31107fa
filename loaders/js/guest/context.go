package guest

import (
	"context"
	"log/slog"
	"math"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/js/encode"
	"github.com/cocache/cocache/runtime/loader"
)

type native = func(goja.FunctionCall) goja.Value

// scriptContext is ctx, the second argument of load. Scripts use few of its
// members, so each is made when it is first read.
type scriptContext struct {
	*run
	made map[string]goja.Value
}

var _ goja.DynamicObject = (*scriptContext)(nil)

// Members are the names of ctx's members.
func Members() []string {
	return []string{
		"namespace", "background", "deadline", "previousVersion", "settings", "secrets",
		"value", "bytes", "absent", "retry", "fetch", "get", "log", "sleep",
	}
}

func (c *scriptContext) Get(name string) goja.Value {
	switch name {
	case "background", "deadline", "previousVersion": // these differ between the calls of a pooled runtime
		return c.member(name)
	}
	v := c.made[name]
	if v == nil {
		if v = c.member(name); v != nil {
			c.made[name] = v
		}
	}
	return v
}

func (c *scriptContext) member(name string) goja.Value {
	switch name {
	case "namespace":
		return c.rt.ToValue(c.script.Namespace)
	case "background":
		return c.rt.ToValue(c.background())
	case "deadline":
		return c.rt.ToValue(c.call.Deadline.UnixMilli())
	case "previousVersion":
		return c.previousVersion()
	case "settings":
		return c.newTexts(c.script.Settings)
	case "secrets":
		return c.newTexts(c.script.Secrets)
	case "log":
		return c.newLog()
	}
	if f := c.function(name); f != nil {
		return c.rt.ToValue(f)
	}
	return nil
}

func (c *scriptContext) function(name string) native {
	switch name {
	case "value":
		return c.value
	case "bytes":
		return c.bytes
	case "absent":
		return c.absent
	case "retry":
		return c.retry
	case "fetch":
		return c.fetch
	case "get":
		return c.get
	case "sleep":
		return c.sleep
	}
	return nil
}

// Set refuses, which is a TypeError for a script.
func (*scriptContext) Set(string, goja.Value) bool { return false }

// Delete refuses, which is a TypeError for a script.
func (*scriptContext) Delete(string) bool { return false }

// Has is true for a member.
func (*scriptContext) Has(name string) bool { return slices.Contains(Members(), name) }

// Keys are the members' names.
func (*scriptContext) Keys() []string { return Members() }

func (r *run) background() bool {
	return !slices.ContainsFunc(r.call.Requests, func(req loader.Request) bool { return !req.Background }) && len(r.call.Requests) > 0
}

func (r *run) previousVersion() goja.Value {
	if len(r.call.Requests) != 1 || r.call.Requests[0].PreviousVersion == 0 {
		return goja.Null()
	}
	return r.rt.ToValue(new(big.Int).SetUint64(r.call.Requests[0].PreviousVersion))
}

func (r *run) set(o *goja.Object, name string, v any) {
	if err := o.Set(name, v); err != nil {
		panic(err)
	}
}

func (r *run) frozen(o *goja.Object) *goja.Object {
	if _, err := r.freeze(goja.Undefined(), o); err != nil {
		panic(err)
	}
	return o
}

// newTexts has no prototype, so that no name but those in m has a value.
func (r *run) newTexts(m map[string]string) *goja.Object {
	o := r.rt.CreateObject(nil)
	for name, v := range m {
		r.set(o, name, v)
	}
	return r.frozen(o)
}

func (r *run) newLog() *goja.Object {
	o := r.rt.NewObject()
	for name, level := range map[string]slog.Level{
		"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError,
	} {
		r.set(o, name, r.logAt(level))
	}
	return r.frozen(o)
}

func (r *run) newConsole() *goja.Object {
	log, o := r.newLog(), r.rt.NewObject()
	for _, name := range []string{"debug", "info", "warn", "error"} {
		r.set(o, name, log.Get(name))
	}
	r.set(o, "log", log.Get("info"))
	r.set(o, "trace", log.Get("debug"))
	return o
}

func (r *run) logAt(level slog.Level) native {
	return func(c goja.FunctionCall) goja.Value {
		parts := make([]string, len(c.Arguments))
		for i, v := range c.Arguments {
			parts[i] = r.logText(v)
		}
		r.host.Log(r.ctx, level, loader.Clean(strings.Join(parts, " ")))
		return goja.Undefined()
	}
}

// logText is one value for a log line: texts as they are, what has JSON as
// that, of anything else the sort.
func (r *run) logText(v goja.Value) string {
	o, ok := v.(*goja.Object)
	if !ok {
		return v.String()
	}
	if o.ClassName() == "Error" {
		return errorText(o)
	}
	if b, err := r.vs.Encode(v, "json"); err == nil {
		return string(b)
	}
	return "(" + encode.Describe(v) + ")"
}

func (r *run) sleep(c goja.FunctionCall) goja.Value {
	ms := c.Argument(0).ToFloat()
	if math.IsNaN(ms) || ms < 0 {
		panic(r.rt.NewTypeError("ctx.sleep: the time is milliseconds, 0 or more"))
	}
	d := time.Duration(min(ms, float64(math.MaxInt64/int64(time.Millisecond)/2)) * float64(time.Millisecond))
	return r.async(func(ctx context.Context) func() (goja.Value, error) {
		t := time.NewTimer(d)
		defer t.Stop()
		select {
		case <-t.C:
		case <-ctx.Done():
		}
		return func() (goja.Value, error) { return goja.Undefined(), nil }
	})
}
