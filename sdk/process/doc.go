// Package process makes a loader of a Go program: the host starts it as a
// process of its own and asks it for keys. A whole loader:
//
//	package main
//
//	import (
//		"time"
//
//		"github.com/cocache/cocache/sdk/process"
//	)
//
//	func main() { process.Serve(process.Loader{Load: load}) }
//
//	func load(key []byte, c *process.Context) process.Result {
//		if string(key) == "answer" {
//			return process.Value([]byte("42")).TTL(time.Hour)
//		}
//		return process.Absent()
//	}
//
// Handlers are called concurrently. What the program prints goes to the namespace's log.
// A panic of a handler fails the keys that it was loading, with the panic's
// text; the program goes on.
//
// The program sees none of the host's environment, and has the network and the
// files that the operating system gives it.
package process // cocache SDK 0.9.0
