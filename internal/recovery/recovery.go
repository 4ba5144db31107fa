// Package recovery confines a panic to the request or the load whose data has caused it.
//
// It is for work on a tenant's data that can fail like any other. The goroutines of the cache protocol do
// not use it for their own state: a half-changed lease, stamp or flight could serve invalidated values, so
// a panic there ends the process.
package recovery

import (
	"cmp"
	"log/slog"
	"runtime/debug"
)

// Error is the result of work that has panicked.
type Error struct {
	// Value is the argument of panic. The message omits it, because it may quote a secret.
	Value any
}

func (*Error) Error() string { return "internal error; see the server log for details" }

// Run returns the error of work. If work panics, it logs the stack as "NAME panicked" and returns an *Error.
// work must release in deferred calls what it holds. A nil log is the default logger, which no tenant reads.
func Run(log *slog.Logger, name string, work func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			cmp.Or(log, slog.Default()).Error(name+" panicked", "panic", p, "stack", string(debug.Stack()))
			err = &Error{p}
		}
	}()
	return work()
}

// Result is Run for work that has a result, with the default logger.
func Result[T any](name string, work func() (T, error)) (result T, err error) {
	err = Run(nil, name, func() error {
		result, err = work()
		return err
	})
	return result, err
}
