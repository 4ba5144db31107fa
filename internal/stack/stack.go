// Package stack spares a short-lived goroutine the growing of its stack step by step.
package stack

// Grow gives the calling goroutine 16 KiB of stack, enough for a trip to Redis or a short script. Go doubles a stack
// when it runs out and adjusts every frame on it, so this is cheap only while there are few: call it first.
func Grow() { growBy[[10 << 10]byte](false) }

// GrowForLoad is Grow with 32 KiB, enough for a module that makes a request.
func GrowForLoad() { growBy[[20 << 10]byte](false) }

// growBy has room in its frame, but does not spend the time to clear it.
//
//go:noinline
func growBy[Room any](clears bool) {
	if clears {
		var room Room
		use(&room)
	}
}

//go:noinline
func use[Room any](*Room) {}
