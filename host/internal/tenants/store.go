package tenants

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/records"
)

const (
	// logDir is below the directory of the disk copies. No namespace can have this name.
	logDir = "_tenants"

	// maxStoredBytes keeps the log, which may be twice as large, within the size of a Redis string.
	maxStoredBytes = 200 << 20
)

var errStoreFull = fmt.Errorf("all tenants' records together must not exceed %d MiB", maxStoredBytes>>20)

// store holds all records in memory, and keeps their copies in Redis and on disk up to date.
type store struct {
	index
	client records.Redis // nil with the embedded store, where the disk has the only copy
	log    *slog.Logger
	keys   atomic.Pointer[keyring]
	// installed is called in the turn when lookups find a new revision. It must not block.
	installed func(old, r record)

	// turn is a mutex whose wait can be canceled. It is held during I/O, and no lookup takes it.
	// It guards the fields below it, up to mu.
	turn        chan struct{}
	settings    config.Deploy
	redis, disk *replica // either may be nil
	entries     map[string]*entry
	purges      map[string]*entry // those whose records need a purge
	storedBytes int64
	keyProven   bool // the authoritative replica has had a record that this instance can read

	installs   atomic.Int64 // revisions since the last poll
	wrongKey   atomic.Bool  // see noteUnreadable
	count      atomic.Int64 // of tenants
	unreadable atomic.Int64 // records in the authoritative replica

	mu      sync.Mutex
	changes changes // guarded by mu
}

// changes are what the instance has to act on after it has merged records.
type changes struct {
	removals []record         // records that need a purge
	position records.Position // in Redis, after these changes
}

func newStore(client records.Redis, log *slog.Logger, installed func(old, r record)) *store {
	return &store{client: client, log: log, installed: installed, turn: make(chan struct{}, 1),
		entries: map[string]*entry{}, purges: map[string]*entry{}}
}

// inTurn runs task while it has the turn.
func (s *store) inTurn(ctx context.Context, task func() error) error {
	select {
	case s.turn <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-s.turn }()
	return task()
}

// snapshot returns the current entries.
func (s *store) snapshot(ctx context.Context) (entries []*entry, err error) {
	err = s.inTurn(ctx, func() error {
		entries = slices.Collect(maps.Values(s.entries))
		return nil
	})
	return entries, err
}

// configure applies new keys or a new directory, and reads the disk copy. It needs the turn.
func (s *store) configure(ctx context.Context, settings config.Deploy) error {
	if settings == s.settings {
		return nil
	}
	s.settings = settings
	keys := newKeyring(records.Keys(settings))
	s.keys.Store(&keys)
	if s.redis, s.disk = nil, nil; s.client != nil {
		s.redis = &replica{store: s, where: "Redis", slot: 0, log: records.InRedis(s.client, records.TenantLog.Key())}
	}
	if dir := records.Dir(settings); dir != "" {
		s.disk = &replica{store: s, where: "the disk copy", slot: 1, log: records.InDirectory(filepath.Join(dir, logDir))}
	}
	for _, e := range s.entries {
		if keys.isOutdated(e.stored) {
			s.accept(e.stored, e.record())
		}
	}
	if s.disk == nil {
		return errors.New("the service has no state directory; set deploy.dir")
	}
	return s.disk.pull(ctx)
}

// accept merges an authentic copy of a record into memory, and returns the resulting entry.
func (s *store) accept(stored string, r record) *entry {
	rewrite := false
	if known := s.entries[r.ID]; known != nil && known.stored != stored {
		other := known.record()
		if other.Revision > r.Revision || other.Revision == r.Revision && known.stored > stored {
			stored, r, other = known.stored, other, r
		}
		r, rewrite = merge(r, other)
	}
	keys := s.keys.Load()
	if !rewrite && keys.isOutdated(stored) {
		r.Revision, rewrite = r.Revision+1, true
	}
	if rewrite {
		text, err := keys.encode(r)
		if err != nil { // unreachable while a record's secrets use the keys that sign it
			s.log.Error("cannot rewrite a tenant's record", "tenant", r.Name, "error", err)
			text, r = stored, parse(stored)
		}
		stored = text
	}
	return s.install(stored, r)
}

// install makes a revision the current one, and notes that the replicas lack it.
func (s *store) install(stored string, r record) *entry {
	var old record
	e := &entry{id: r.ID, name: r.Name, plan: r.Plan, created: r.Created}
	if known := s.entries[r.ID]; known != nil {
		if known.stored == stored {
			return known
		}
		old, e.copies = known.record(), known.copies
		s.storedBytes -= int64(len(known.stored))
	}
	e.stored = strings.Clone(stored) // or it would keep a whole chunk of the log
	s.entries[e.id] = e
	s.installs.Add(1)
	s.storedBytes += int64(len(stored))
	s.count.Add(int64(len(namesOf(r)) - len(namesOf(old))))
	if delete(s.purges, e.id); r.needsPurge() {
		s.purges[e.id] = e
	}
	for _, replica := range []*replica{s.redis, s.disk} {
		replica.lacks(e.id)
	}
	s.replace(old, r, e)
	s.installed(old, r)
	if r.needsPurge() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.changes.removals = append(s.changes.removals, r)
	}
	return e
}

// takeChanges returns the changes since its last call.
func (s *store) takeChanges() changes {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.changes
	s.changes = changes{position: taken.position}
	return taken
}

// sync exchanges changes with Redis. It needs the turn.
func (s *store) sync(ctx context.Context) error {
	if s.redis == nil {
		return nil
	}
	err := s.redis.sync(ctx)
	if err == nil {
		s.notePosition()
	}
	return err
}

func (s *store) notePosition() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changes.position = s.redis.log.Position()
}

// position returns how far the instance has followed Redis.
func (s *store) position() records.Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changes.position
}

// save brings the disk copy up to date. Callers that wait for the turn share one write.
func (s *store) save(ctx context.Context) error {
	return s.inTurn(ctx, func() error {
		if s.disk == nil || s.disk.isCurrent() {
			return nil
		}
		if err := s.disk.sync(ctx); err != nil {
			return err
		}
		// A conflict means that another instance which shares the directory was faster.
		if err := s.disk.compact(ctx); err != nil && !errors.Is(err, records.ErrConflict) && ctx.Err() == nil {
			s.log.Warn("failed to compact the disk copy of the tenants", "error", err)
		}
		return nil
	})
}

// commit writes the records that propose returns, if no instance has changed any record in between.
// Otherwise it calls propose again. propose runs in the turn and sees the latest records.
func (s *store) commit(ctx context.Context, propose func() ([]record, error)) error {
	return s.inTurn(ctx, func() error {
		for {
			if err := s.sync(ctx); err != nil {
				return unavailable(err) // whatever the outcome of the failed command
			}
			if refused := s.checkKey(); refused != nil {
				return refused
			}
			proposed, err := propose()
			if err != nil || len(proposed) == 0 {
				return err
			}
			if refused := s.checkReadable(proposed); refused != nil {
				return refused
			}
			if err := s.write(ctx, proposed); !errors.Is(err, records.ErrConflict) {
				return err
			}
		}
	})
}

func (s *store) write(ctx context.Context, proposed []record) error {
	var w records.Write
	growth := 0
	for _, r := range proposed {
		stored, err := s.keys.Load().encode(r)
		if err != nil {
			return err
		}
		w.Texts, growth = append(w.Texts, stored), growth+len(stored)
		if known := s.entries[r.ID]; known != nil {
			growth -= len(known.stored)
			w.Erase = s.redis.withCopy(w.Erase, known)
			w.Urgent = r.Deleted || len(r.Tokens) < len(known.record().Tokens) || len(stored) < len(known.stored)
		}
	}
	if !w.Urgent && s.storedBytes+int64(growth) > maxStoredBytes {
		return errStoreFull
	}
	var spans []records.Span
	if s.redis != nil {
		var err error
		if spans, err = s.redis.log.Append(ctx, w); err != nil {
			return err
		}
		s.redis.written = true
		defer s.notePosition()
	}
	for i, r := range proposed {
		if e := s.install(w.Texts[i], r); s.redis != nil {
			s.redis.has(e, spans[i])
		}
	}
	return nil
}
