package l1

// This file decides when the scan for pending prefix invalidations runs, and stores those again that
// Redis has lost. sweep.go has the scan.

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/invalidation"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/backoff"
	"github.com/cocache/cocache/runtime/internal/failover"
	"github.com/cocache/cocache/runtime/notice"
)

const (
	// sweepInterval is the time between two checks while anything is pending. Invalidations that
	// arrive within it share a scan.
	sweepInterval = time.Second
	// idleSweepInterval is how soon an instance finds work in a namespace that it does not use.
	idleSweepInterval = time.Minute

	sweepsKey = "!sweeps"
)

// sweepsScript adds a namespace to the set of those that wait for a scan, removes one, or returns all.
var sweepsScript = NewRecordScript("sweeps", `
if type(redis.pcall('SCARD', KEYS[1])) == 'table' then redis.call('DEL', KEYS[1]) end -- not a set
if ARGV[1] == 'list' then return redis.call('SMEMBERS', KEYS[1]) end
redis.call('SREM', KEYS[1], ARGV[2]) -- after this write, a full Redis accepts the next
if ARGV[1] == 'add' then redis.call('SADD', KEYS[1], ARGV[2]) end
return {}`)

// sweeper is one client's part in the fleet's scans.
type sweeper struct {
	client   *Client
	node     entry.NodeID
	recent   *failover.Log
	wake     chan struct{}
	waiting  atomic.Int64 // the size of the set, when it was last read
	scanning atomic.Bool
	failures notice.Notice

	hasCaches atomic.Bool // a client without any does not look for work

	mu      sync.Mutex
	noticed map[string]bool        // guarded by mu; namespaces to add to the set
	own     map[string]*ownPending // guarded by mu; by namespace
}

// ownPending are the prefixes that this client has invalidated in a namespace, until their scan ends.
// It is immutable.
type ownPending struct {
	lineage      string // of the record that had them all; "" if no record did
	tombstoneTTL time.Duration
	prefixes     []invalidation.Prefix
}

func (c *Client) startSweeper() {
	s := &sweeper{client: c, node: entry.NewNodeID(), recent: c.recent.NewLog(), wake: make(chan struct{}, 1),
		noticed: map[string]bool{}, own: map[string]*ownPending{}}
	s.recent.Start(s.repeat)
	c.sweeper = s
	c.redis.Go(s.run)
}

// PendingSweeps returns how many namespaces of the fleet have invalidated prefixes whose entries a
// scan has yet to remove. The number can be up to a minute old while it is 0.
func (c *Client) PendingSweeps() int { return int(c.sweeper.waiting.Load()) }

func (s *sweeper) run(ctx context.Context) {
	for busy := false; ; {
		if !busy {
			select {
			case <-s.wake:
			case <-time.After(idleSweepInterval):
				if !s.hasCaches.Load() {
					continue
				}
			case <-ctx.Done():
			}
		}
		if !backoff.Sleep(ctx, sweepInterval) {
			return
		}
		waiting, err := s.check(ctx)
		s.report(ctx, err)
		if len(waiting) > 0 && !s.scanning.Swap(true) {
			s.client.redis.Go(func(ctx context.Context) {
				defer s.scanning.Store(false)
				s.report(ctx, s.sweepIfElected(ctx))
			})
		}
		s.mu.Lock()
		busy = s.waiting.Load() > 0 || len(s.own) > 0 || len(s.noticed) > 0
		s.mu.Unlock()
	}
}

func (s *sweeper) report(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && !Away(err) && s.waiting.Load() > 0 && s.failures.Due() {
		s.client.opts.Logger.Warn("failed to remove the entries of invalidated prefixes; they stay obsolete, and the scan is repeated", "error", err)
	}
}

// check repairs what Redis has lost, and returns the namespaces that wait for a scan.
func (s *sweeper) check(ctx context.Context) (waiting []string, err error) {
	s.mu.Lock()
	own, noticed := maps.Clone(s.own), s.noticed
	s.noticed = map[string]bool{}
	s.mu.Unlock()
	for name, p := range own {
		pending, failure := s.checkOwn(ctx, name, p)
		if err = errors.Join(err, failure); pending {
			noticed[name] = true
		}
	}
	waiting, failure := s.client.Eval(ctx, sweepsScript, sweepsKey, "list")
	for name := range noticed {
		if failure == nil && !slices.Contains(waiting, name) {
			waiting, failure = append(waiting, name), s.list(ctx, name)
		}
		if failure != nil {
			s.notice(name)
		}
	}
	if failure != nil {
		return nil, failure
	}
	s.waiting.Store(int64(len(waiting)))
	return waiting, err
}

// checkOwn stores prefixes again if Redis has lost their record (I36), and forgets those whose scan
// has ended. It reports whether any is still pending.
func (s *sweeper) checkOwn(ctx context.Context, name string, own *ownPending) (pending bool, _ error) {
	stored, err := s.client.readRecord(ctx, name)
	if err != nil {
		return false, err
	}
	record := invalidation.Decode(stored)
	if record.Lineage != own.lineage || own.lineage == "" {
		s.replaceOwn(name, own, &ownPending{})
		if err := s.client.Namespace(name, s.node).addPrefixes(ctx, own.prefixes, own.tombstoneTTL); err != nil {
			s.follow(name, &invalidation.Record{TombstoneTTL: own.tombstoneTTL}, own.prefixes)
			return false, err
		}
		return true, nil
	}
	rest := *own
	rest.prefixes = slices.DeleteFunc(slices.Clone(own.prefixes), func(p invalidation.Prefix) bool {
		return !slices.ContainsFunc(record.Prefixes(), func(other invalidation.Prefix) bool { return other.Covers(p) || p.Covers(other) })
	})
	s.replaceOwn(name, own, &rest)
	return len(rest.prefixes) > 0, nil
}

// replaceOwn does nothing if a write has changed the namespace's prefixes since old was read.
func (s *sweeper) replaceOwn(name string, old, next *ownPending) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.own[name] != old:
	case len(next.prefixes) == 0:
		delete(s.own, name)
	default:
		s.own[name] = next
	}
}

// follow watches prefixes that were stored in a record. Without a lineage, they have yet to be stored.
func (s *sweeper) follow(name string, record *invalidation.Record, prefixes []invalidation.Prefix) {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := &ownPending{record.Lineage, record.TombstoneTTL, prefixes}
	if old := s.own[name]; old != nil {
		next.prefixes = invalidation.Merge(slices.Concat(old.prefixes, prefixes))
		if old.lineage != next.lineage {
			next.lineage = ""
		}
	}
	s.own[name] = next
	s.signal()
}

// forget stops watching a namespace that has closed, because a purge may delete its record.
func (s *sweeper) forget(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.own, name)
}

// notice has a namespace added to the set, if it is not there.
func (s *sweeper) notice(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noticed[name] = true
	s.signal()
}

func (s *sweeper) signal() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// list adds a namespace to the set.
func (s *sweeper) list(ctx context.Context, name string) error {
	_, err := s.client.Eval(ctx, sweepsScript, sweepsKey, "add", name)
	if err == nil {
		s.waiting.CompareAndSwap(0, 1)
	}
	return err
}
