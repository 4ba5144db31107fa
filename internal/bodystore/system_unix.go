//go:build linux || darwin

package bodystore

import (
	"errors"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

const (
	// nonblocking keeps a named pipe in the place of a part from blocking its reader.
	nonblocking = unix.O_NONBLOCK

	tmpfsMagic, ramfsMagic = 0x01021994, 0x858458f6
)

// tryLock takes a lock that closing f releases. On a file system without locks it succeeds.
func tryLock(f *os.File) bool {
	return !errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK)
}

func freeSpace(dir string) (bytes int64, inMemory bool, err error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return 0, false, err
	}
	kind := uint32(stat.Type)
	return int64(stat.Bavail) * int64(stat.Bsize), runtime.GOOS == "linux" && (kind == tmpfsMagic || kind == ramfsMagic), nil
}
