package records

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// TempPrefix begins the name of a file that WriteFile has not finished.
const TempPrefix = ".write-"

// WriteFile replaces a file atomically and durably, and creates its directory if necessary. It also
// removes the temporary files that a crash has left there.
func WriteFile(dir, name string, content []byte) error {
	return StreamFile(dir, name, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// StreamFile is WriteFile for content that write produces in pieces. If write fails, the file is unchanged.
func StreamFile(dir, name string, write func(io.Writer) error) error {
	if err := makeDir(dir); err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	unlock := claimDir(context.Background(), dir)
	defer unlock()
	f, err := os.CreateTemp(dir, TempPrefix+"*")
	if err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	if err = write(f); err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil {
		err = os.Rename(f.Name(), filepath.Join(dir, name))
	}
	if err != nil {
		_ = os.Remove(f.Name()) // otherwise the next write removes it
		return fmt.Errorf("write %s: %w", name, err)
	}
	syncDir(dir)
	return nil
}

// RemoveTempFiles removes the temporary files that a crash has left in dir, which need not exist.
// It does not wait for a running write, which has removed them itself, and may be waiting for Redis.
func RemoveTempFiles(dir string) {
	if len(tempFiles(dir)) > 0 {
		once, cancel := context.WithCancel(context.Background())
		cancel()
		unlock := claimDir(once, dir)
		unlock()
	}
}

// claimDir locks dir and removes its temporary files. Every writer holds the lock, so no running
// process needs them. Without the lock they stay, and a write is still atomic.
func claimDir(ctx context.Context, dir string) (unlock func()) {
	f, err := os.Open(dir)
	if err != nil {
		return func() {}
	}
	if lock(ctx, f) == nil {
		for _, path := range tempFiles(dir) {
			_ = os.Remove(path) // the next write tries again
		}
	}
	return func() { _ = f.Close() }
}

func tempFiles(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // nothing can be removed from a directory that cannot be read
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), TempPrefix) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths
}

// makeDir creates dir and its parents, and makes their names durable.
func makeDir(dir string) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := makeDir(parent); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil { // unlike Mkdir, it allows a concurrent call
		return err
	}
	syncDir(parent)
	return nil
}

// syncDir makes the new names in a directory durable, on the file systems that need and support it.
// It is a variable because a test cannot otherwise observe it.
var syncDir = func(dir string) {
	if f, err := os.Open(dir); err == nil {
		_, _ = f.Sync(), f.Close()
	}
}
