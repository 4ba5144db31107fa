//go:build !(linux && (amd64 || arm64)) || race

package rawsocket

import "io"

// Direct returns the socket itself on this platform.
func Direct(socket io.ReadWriter) io.ReadWriter { return socket }
