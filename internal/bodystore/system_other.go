//go:build !linux && !darwin

package bodystore

import (
	"errors"
	"os"
)

const nonblocking = 0

// tryLock does nothing, so processes must not share a folder on this platform.
func tryLock(*os.File) bool { return true }

func freeSpace(string) (bytes int64, inMemory bool, err error) {
	return 0, false, errors.ErrUnsupported
}
