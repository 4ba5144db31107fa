//go:build !unix

package machinecode

// mapExecutable assumes that the system allows executable memory.
func mapExecutable() error { return nil }
