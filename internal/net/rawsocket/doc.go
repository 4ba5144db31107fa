// Package rawsocket reads and writes sockets without telling Go's scheduler, and checks idle ones for input.
//
// Go prepares for each system call to block. The call wakes the runtime's monitor thread, which hands the processor
// to another thread after 20 µs. Calls on Go's sockets never block, so that work is wasted.
//
// The package uses ordinary calls while traffic is sparse, on platforms other than Linux on amd64 and arm64, and under
// the race detector, which has to see them.
package rawsocket
