package wasm

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/loaders/wasm/gate"
)

// What a folder keeps of modules that nobody has started lately.
const (
	keptFor   = 30 * 24 * time.Hour
	keptBytes = 2 << 30
	// inUse is how long nothing is removed that was just asked for: it may be compiled
	// right now, here or in another process.
	inUse = 2 * defaultCompileTimeout
)

// folder keeps what was compiled from one start to the next, for any number of
// processes. Each binary has a place of its own, whose time is that of its last use.
// What one process removes while another looks for it is compiled once more.
type folder struct {
	path  string // empty: nothing is kept
	age   time.Duration
	bytes int64
	tidy  atomic.Bool // it was looked through since something was added
}

func newFolder(path string) *folder { return &folder{path: path, age: keptFor, bytes: keptBytes} }

// places are the names that are the folder's own: it removes nothing else. The second
// form is that of earlier versions, which had one place for all.
var places = regexp.MustCompile(`^([0-9a-f]{64}|wazero-.+)$`)

// place is where the code of a module is, or is to be; empty when nothing is kept.
func (f *folder) place(module []byte, o gate.Options) (string, error) {
	if f.path == "" {
		return "", nil
	}
	sum := sha256.New()
	sum.Write(fmt.Appendln(nil, engineVersion(), gateVersion, o)) // another version's code would stay with this one's
	sum.Write(module)
	dir := filepath.Join(f.path, hex.EncodeToString(sum.Sum(nil)))
	if _, err := os.Stat(dir); err != nil {
		f.tidy.Store(false)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("create compilation cache directory: %w", err)
	}
	now := time.Now()
	if err := os.Chtimes(dir, now, now); err != nil {
		return "", fmt.Errorf("update timestamp in compilation cache: %w", err)
	}
	return dir, nil
}

// engineVersion is empty where the build does not tell.
func engineVersion() string {
	info, _ := debug.ReadBuildInfo()
	if info == nil {
		return ""
	}
	i := slices.IndexFunc(info.Deps, func(m *debug.Module) bool { return m.Path == "github.com/tetratelabs/wazero" })
	if i < 0 {
		return ""
	}
	return info.Deps[i].Version
}

// kept is what is in one place.
type kept struct {
	dir   string
	used  time.Time
	bytes int64
}

// clean removes what has not been used for long and then, the longest unused first, what
// is more than the folder may hold. What it cannot look at or remove stays for the next
// time.
func (f *folder) clean() {
	if f.path == "" || f.tidy.Swap(true) {
		return
	}
	all := f.list()
	var total int64
	for _, k := range all {
		total += k.bytes
	}
	now := time.Now()
	for _, k := range all {
		unused := now.Sub(k.used)
		if unused < inUse || unused < f.age && total <= f.bytes {
			return // as are all that follow
		}
		_ = os.RemoveAll(k.dir)
		total -= k.bytes
	}
}

// list is what the folder holds, the longest unused first.
func (f *folder) list() []kept {
	entries, _ := os.ReadDir(f.path)
	var all []kept
	for _, e := range entries {
		info, err := e.Info()
		if err != nil || !e.IsDir() || !places.MatchString(e.Name()) {
			continue
		}
		dir := filepath.Join(f.path, e.Name())
		all = append(all, kept{dir, info.ModTime(), sizeOf(dir)})
	}
	slices.SortFunc(all, func(a, b kept) int { return cmp.Or(a.used.Compare(b.used), cmp.Compare(a.dir, b.dir)) })
	return all
}

func sizeOf(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil // another process removes it
		}
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}
