// Package wasm makes a loader module of one Go function, which an init function
// gives to Handle. README.md has a whole loader and how to build it.
//
// A call may use goroutines, but they are suspended between calls. What the program
// prints goes to the namespace's log. A panic of the handler fails the key that was
// being loaded, with the panic's text, and the program goes on; one of another
// goroutine ends the instance.
//
// Variables live as long as the instance, of which there may be several.
package wasm // cocache SDK 0.9.0
