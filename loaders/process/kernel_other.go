//go:build !linux

package process

// awaitEnd is never called: Open rejects process loaders on this system.
func awaitEnd(int) {}
