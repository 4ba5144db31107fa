//go:build !linux

package sendfile

import (
	"net"
	"os"
)

// ToSocket sends nothing on this platform.
func ToSocket(net.Conn, *os.File, int64) (sent int64, err error) { return 0, nil }
