package guest

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"weak"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/internal/recovery"
	"github.com/cocache/cocache/runtime/loader"
)

// maxPending bounds the operations of one call that are under way at once.
const maxPending = 4096

// try runs f inside the engine, so that what script code throws in it becomes
// an error, of the engine's types. Promise jobs that became ready run too.
func (r *run) try(f func() error) error {
	if r.trampoline == nil {
		r.trampoline, _ = goja.AssertFunction(r.rt.ToValue(func(goja.FunctionCall) goja.Value {
			if err := r.tried(); err != nil {
				return r.rt.ToValue(&triedError{err})
			}
			return goja.Undefined()
		}))
	}
	r.tried = f
	r.asyncContext.enter(&r.firstFrame)
	result, err := r.trampoline(goja.Undefined())
	if err != nil {
		return err
	}
	if failed, ok := result.Export().(*triedError); ok {
		return failed.err
	}
	return nil
}

// triedError carries an error through the engine, so that a call that succeeds allocates nothing for one.
type triedError struct{ err error }

// guarded is try with an error that can be handed out.
func (r *run) guarded(f func() error) error {
	if err := r.drainTicks(r.try(f)); err != nil {
		return r.failure(err)
	}
	return nil
}

// async starts work on a goroutine of its own and returns the promise of what
// finish makes of it. finish runs on the script's goroutine.
func (r *run) async(work func(ctx context.Context) (finish func() (goja.Value, error))) goja.Value {
	r.checkPending()
	promise, resolve, reject := r.rt.NewPromise()
	c, frame := r.callState, r.asyncContext.frame()
	c.pending++
	c.wg.Go(func() {
		finish, err := recovery.Result("request of a script", func() (func() (goja.Value, error), error) { return work(c.ctx), nil })
		if err != nil {
			finish = func() (goja.Value, error) { return nil, err }
		}
		select {
		case c.done <- func() error { return r.finish(finish, frame, resolve, reject) }:
		case <-c.ctx.Done():
		}
	})
	return r.rt.ToValue(promise)
}

// stopIfEnded is polled by long-running Go code. It interrupts the engine at once,
// so that the script cannot catch the error and return a fallback value.
func (r *run) stopIfEnded() error {
	err := r.ctx.Err()
	if err != nil {
		r.interrupt(r.callState)
	}
	return err
}

// checkPending throws if the call cannot start another operation.
func (r *run) checkPending() {
	if r.pending >= maxPending {
		r.throw(loader.Exceededf("more than %d operations are pending (requests, reads and timers); await some before starting more", maxPending))
	}
}

type settle = func(any) error

func (r *run) finish(finish func() (goja.Value, error), started *frame, resolve, reject settle) error {
	var v goja.Value
	err := r.try(func() (err error) {
		v, err = finish()
		return err
	})
	r.asyncContext.enter(started)
	switch err := err.(type) {
	case nil:
		return resolve(v)
	case *goja.Exception:
		return reject(err.Value())
	case *goja.InterruptedError, *goja.StackOverflowError:
		return err
	default:
		return reject(r.newError(err))
	}
}

// await runs the script until v, if it is a promise, is settled, and answers
// with its value. what names v in messages.
func (r *run) await(v goja.Value, what string) (goja.Value, error) {
	promise, err := r.promiseOf(v)
	if err != nil {
		return nil, err
	}
	if err := r.drainTicks(nil); err != nil {
		return nil, r.failure(err)
	}
	for promise.State() == goja.PromiseStatePending && r.uncaught == nil {
		if r.describeRejection() {
			continue
		}
		finish, err := r.suspend(promise, what)
		if err != nil {
			return nil, err
		}
		if finish != nil {
			r.pending--
		} else {
			finish = r.fireTimer
		}
		if err := r.drainTicks(finish()); err != nil {
			return nil, r.failure(err)
		}
	}
	if r.uncaught != nil {
		return nil, r.thrown(r.uncaught)
	}
	if promise.State() == goja.PromiseStateRejected {
		r.forgetRejection(promise)
		return nil, r.thrown(promise.Result())
	}
	return promise.Result(), nil
}

// promiseOf is v if it is a promise, else one that follows what v becomes,
// since any object with a then may be awaited.
func (r *run) promiseOf(v goja.Value) (*goja.Promise, error) {
	if o, ok := v.(*goja.Object); ok && o.ExportType() == reflect.TypeFor[*goja.Promise]() {
		if promise, ok := o.Export().(*goja.Promise); ok {
			return promise, nil
		}
	}
	promise, resolve, _ := r.rt.NewPromise()
	r.asyncContext.enter(&r.firstFrame)
	if err := resolve(v); err != nil {
		return nil, r.failure(err)
	}
	return promise, nil
}

// newError is an Error that a script can catch. If it does not, err is what
// the call fails with. A limit fails the call in any case.
func (r *run) newError(err error) *goja.Object { return r.hostError("Error", err) }

func (r *run) hostError(class string, err error) *goja.Object {
	if limit := loader.AsLimit(err); limit != nil {
		r.refuse(limit)
	}
	o, e := r.rt.New(r.builtin.Get(class), r.rt.ToValue(messageOf(err)))
	if e != nil {
		panic(e)
	}
	if r.hostErrors == nil {
		r.hostErrors = map[weak.Pointer[goja.Object]]error{}
	}
	if n := len(r.hostErrors); n >= maxPending && n&(n-1) == 0 { // at each doubling, forget the errors that the script has dropped
		maps.DeleteFunc(r.hostErrors, func(o weak.Pointer[goja.Object], _ error) bool { return o.Value() == nil })
	}
	r.hostErrors[weak.Make(o)] = err
	return o
}

func messageOf(err error) string {
	if e, ok := err.(*loader.Error); ok {
		if e.Limit != "" {
			return loader.Clean(fmt.Sprintf("%s (%s = %s)", e.Message, e.Limit, e.Value))
		}
		return e.Message
	}
	return loader.Clean(err.Error())
}

// throw makes err an exception of the script's current call.
func (r *run) throw(err error) {
	switch err := err.(type) {
	case *goja.Exception:
		panic(err.Value())
	case *goja.InterruptedError, *goja.StackOverflowError:
		panic(err)
	}
	panic(r.newError(err))
}
