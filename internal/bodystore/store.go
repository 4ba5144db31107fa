// Package bodystore keeps large response bodies on disk, in immutable parts of 1 MiB.
//
// It does not know which bodies are valid: a caller can only reach one through its random ID. A full,
// read-only, damaged or emptied disk causes missing parts and failed writes, and never wrong bytes.
//
// Tenants share the capacity. When it is used up, the largest loses its least recently used parts.
// The names of the files (names.go) are the only stored index.
package bodystore

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/internal/wait"
)

const (
	// PartBytes is the size of every part of a body but the last.
	PartBytes = 1 << 20
	// AutoSize as Options.MaxBytes is a quarter of the free space, up to MaxAutoBytes. On tmpfs it is 0.
	AutoSize     = -1
	MaxAutoBytes = 10 << 30
	// MinBytes is the smallest useful capacity.
	MinBytes = 16 << 20
	// MaxBodies bounds the memory of the index, whatever the sizes of the bodies are.
	MaxBodies = 100_000
	// MaxIdle is how long an unused part stays.
	MaxIdle = 7 * 24 * time.Hour

	maintenanceInterval = time.Minute
)

var errNoSpace = errors.New("the file system has too little free space")

// Options configure a Store.
type Options struct {
	Dir      string // created by the first write
	MaxBytes int64  // or AutoSize; 0 turns the store off, and deletes its files
	// TenantOf returns the owner of a namespace that has files but was not opened. It may be nil.
	TenantOf func(namespace string) string
	Log      *slog.Logger // may be nil
}

// Store is the disk of one process. It is safe for concurrent use. A nil Store is turned off.
type Store struct {
	opts     Options
	isOff    bool
	isWanted atomic.Bool // a namespace was opened; until then, an unusable disk is no failure
	openErr  error
	root     atomic.Pointer[root]  // nil while there is no folder; written with files held
	capacity atomic.Int64          // written with mu held
	refusal  atomic.Pointer[error] // why writes are suspended

	damage notice.Notice // limits the warnings about damaged parts

	// files is held while files are renamed, deleted or listed, so that the index changes with them.
	// The contents of parts are read and written without it.
	files sync.Mutex

	// mu guards the index: the following fields, and all namespaces, bodies and parts. It is taken
	// after files, and is never held across a system call. Adding or removing a part needs both locks.
	mu           sync.Mutex
	namespaces   map[string]*Namespace
	tenants      map[string]*tenant // those that have parts
	used         usage
	available    int64 // the file system's free bytes and ours; negative if unknown
	sequence     uint64
	failedWrites uint64
	lastFailure  string

	listingDue chan struct{}
	ctx        context.Context
	cancel     context.CancelFunc
	tasks      sync.WaitGroup
}

// Open returns a running store, which the caller must close. An unusable folder is no error: the store
// refuses writes, and Status says why.
func Open(o Options) *Store {
	s := newStore(context.Background(), o)
	s.measure()
	s.isOff = o.MaxBytes == 0 || o.MaxBytes == AutoSize && s.available < 0
	s.openErr = ignoreMissing(s.attach(nil, false))
	s.tasks.Go(func() { wait.Every(s.ctx, maintenanceInterval, s.listingDue, s.maintain) })
	s.tasks.Go(func() { wait.Every(s.ctx, maintenanceInterval, nil, s.probe) })
	s.tasks.Go(func() { wait.Every(s.ctx, maxRootIdle, nil, s.deleteAbandonedRoots) })
	return s
}

func newStore(ctx context.Context, o Options) *Store {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.TenantOf == nil {
		o.TenantOf = func(string) string { return "" }
	}
	s := &Store{opts: o, namespaces: map[string]*Namespace{}, tenants: map[string]*tenant{}, available: -1, listingDue: make(chan struct{}, 1)}
	s.ctx, s.cancel = context.WithCancel(ctx)
	return s
}

// Close releases the folder. Later reads miss, and later writes fail.
func (s *Store) Close() error {
	if s == nil {
		return nil
	}
	s.cancel()
	s.tasks.Wait()
	s.files.Lock()
	defer s.files.Unlock()
	return s.detach()
}

// Namespace returns the bodies under a storage name, or nil if the store is turned off.
func (s *Store) Namespace(tenant, name string) *Namespace {
	if s == nil || s.isOff {
		return nil
	}
	if isFirst := !s.isWanted.Swap(true); isFirst && s.openErr != nil {
		s.refuse(s.openErr)
	} else if isFirst && s.capacity.Load() == 0 {
		s.refuse(errNoSpace)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.namespace(name)
	if used := n.used; n.tenant != tenant {
		n.charge(-used.bytes, -used.bodies)
		n.tenant = tenant
		n.charge(used.bytes, used.bodies)
	}
	return n
}

// Status describes a store at one moment.
type Status struct {
	Dir          string
	Bytes        int64 // what the files and folders occupy
	Capacity     int64
	IsFailing    bool // writes are suspended
	FailedWrites uint64
	LastFailure  string
	TenantBytes  map[string]int64
}

// Status returns the zero Status for a nil Store.
func (s *Store) Status() Status {
	if s == nil {
		return Status{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	status := Status{Dir: s.opts.Dir, Bytes: s.used.bytes, Capacity: s.capacity.Load(), IsFailing: s.refusal.Load() != nil,
		FailedWrites: s.failedWrites, LastFailure: s.lastFailure, TenantBytes: map[string]int64{}}
	for name, t := range s.tenants {
		status.TenantBytes[name] = t.used.bytes
	}
	return status
}

func (s *Store) acceptsWrites() bool {
	return s.capacity.Load() > 0 && s.refusal.Load() == nil && s.ctx.Err() == nil
}

// refuse suspends writes until a probe succeeds. It therefore logs at most once per maintenanceInterval.
func (s *Store) refuse(err error) {
	s.mu.Lock()
	s.failedWrites++
	s.lastFailure = err.Error()
	s.mu.Unlock()
	if s.refusal.Swap(&err) == nil {
		s.opts.Log.Warn("cannot write to the disk, so new large responses are not cached; free some space, or set disk.dir to a writable folder",
			"dir", s.opts.Dir, "error", err)
	}
}

// probe resumes writes if the file system accepts a whole part. It also reports a disk that has no
// capacity, and so gets no writes to refuse.
func (s *Store) probe() {
	if s.isWanted.Load() && s.capacity.Load() == 0 {
		s.refuse(errNoSpace)
		return
	}
	if s.refusal.Load() == nil {
		return
	}
	temp, err := s.writeTemporary(make([]byte, PartBytes))
	if err == nil {
		err = temp.remove()
	}
	if err != nil {
		s.refuse(err)
		return
	}
	s.refusal.Store(nil)
	s.opts.Log.Info("the disk accepts writes again", "dir", s.opts.Dir)
}

func (s *Store) maintain() {
	if r := s.root.Load(); r != nil && r.isInPlace() {
		_ = r.Chtimes(".", time.Time{}, time.Now()) // see deleteAbandonedRoots
	} else if r != nil {
		_ = s.attach(r, false) // otherwise the next write creates the folder
	}
	s.listAll()
	s.measure()
	s.trim()
}

// measure updates the capacity.
func (s *Store) measure() {
	dir := s.opts.Dir
	free, inMemory, err := freeSpace(dir)
	for err != nil && dir != filepath.Dir(dir) { // it may not exist yet
		dir = filepath.Dir(dir)
		free, inMemory, err = freeSpace(dir)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.available = free + s.used.bytes
	if err != nil || inMemory && s.opts.MaxBytes == AutoSize {
		s.available = -1
	}
	s.capacity.Store(capacityFor(s.opts.MaxBytes, s.available))
}

func capacityFor(maxBytes, available int64) int64 {
	// A store that is larger than its disk would never evict, and so never accept another body.
	usable := available - available/20
	switch {
	case maxBytes == AutoSize:
		maxBytes, usable = MaxAutoBytes, available/4
	case available < 0:
		return maxBytes
	}
	if usable < min(maxBytes, MinBytes) {
		return 0
	}
	return min(maxBytes, usable)
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
