package l1

// This file is the scan that removes the entries of invalidated prefixes, and then their records (I35).

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/invalidation"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/internal/backoff"
	"github.com/cocache/cocache/runtime/internal/failover"
	"github.com/cocache/cocache/runtime/internal/script"
)

const (
	sweepLeaseKey = "!sweep-lease"
	sweepLeaseTTL = 3 * time.Second // another instance takes over this long after the scanning one has died
	// maxSweepRest limits the pause after a scan, which otherwise lasts as long as the scan did.
	maxSweepRest = time.Minute
)

// sweepLeaseScript takes or extends the lease, and returns its holder.
var sweepLeaseScript = NewRecordScript("sweep-lease", `
local holder = redis.call('GET', KEYS[1])
if holder and holder ~= ARGV[1] then return {holder} end
redis.call('DEL', KEYS[1]) -- after this write, a full Redis accepts the next
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return {ARGV[1]}`)

// sweepIfElected scans unless another instance is doing so, or has just done so. The lease only saves
// work: two scans at once are harmless.
func (s *sweeper) sweepIfElected(ctx context.Context) error {
	id := entry.NewNodeID().String()
	lease := func(ttl time.Duration) (held bool, err error) {
		holder, err := s.client.Eval(ctx, sweepLeaseScript, sweepLeaseKey, id, milliseconds(ttl))
		return slices.Equal(holder, []string{id}), err
	}
	if held, err := lease(sweepLeaseTTL); !held {
		return err
	}
	began := time.Now()
	renewing, stop := context.WithCancel(ctx)
	var renewer sync.WaitGroup
	renewer.Go(func() {
		for backoff.Sleep(renewing, sweepLeaseTTL/3) {
			_, _ = lease(sweepLeaseTTL)
		}
	})
	err := s.sweep(ctx)
	stop()
	renewer.Wait()
	_, _ = lease(min(max(time.Since(began), sweepInterval/2), maxSweepRest)) // after a failure, it expires
	return err
}

// sweep serves the invalidations that exist when it begins. A namespace that fails does not hold up
// the others.
func (s *sweeper) sweep(ctx context.Context) error {
	names, err := s.client.Eval(ctx, sweepsScript, sweepsKey, "list")
	if err != nil {
		return err
	}
	began, records := time.Now(), map[string]*invalidation.Record{}
	var failures error
	for _, name := range names {
		stored, err := s.client.readRecord(ctx, name)
		if record := invalidation.Decode(stored); len(record.Pending) > 0 {
			records[name] = record
		} else if err == nil {
			err = s.unlist(ctx, name)
		}
		failures = cmp.Or(failures, err)
	}
	if len(records) == 0 {
		return failures
	}
	var match string
	if len(records) == 1 {
		match = slices.Collect(maps.Keys(records))[0] + ":"
	}
	err = s.client.EachEntry(ctx, match, func(page map[string][]string) error {
		for name, keys := range page {
			if err := s.removeObsolete(ctx, name, records[name], keys); err != nil {
				failures = cmp.Or(failures, err)
				delete(records, name)
			}
		}
		return nil
	})
	if err != nil {
		return errors.Join(failures, err)
	}
	for name, record := range records {
		failures = cmp.Or(failures, s.finish(ctx, name, record, began))
	}
	return failures
}

// removeObsolete removes the entries and leases of the keys that served matches, except for entries
// that are marked as newer. served may be nil.
func (s *sweeper) removeObsolete(ctx context.Context, name string, served *invalidation.Record, keys []string) error {
	keys = slices.DeleteFunc(keys, func(key string) bool { return served.Latest(key).ID == "" })
	if len(keys) == 0 {
		return nil
	}
	stored, err := s.client.readRecord(ctx, name) // entries may be marked with an invalidation that came after the scan began
	if err != nil {
		return err
	}
	current, byID := invalidation.Decode(stored), map[string][]string{}
	for _, key := range keys {
		id := cmp.Or(current.Latest(key).ID, served.Latest(key).ID)
		byID[id] = append(byID[id], key)
	}
	n := s.client.Namespace(name, s.node)
	for id, keys := range byID {
		for batch := range slices.Chunk(keys, frame.MaxKeys) {
			errs := n.invalidateWith(ctx, batch, script.InvalidateCopies, milliseconds(served.TombstoneTTL), string(entry.NewMark(name, id)))
			if err := cmp.Or(errs...); err != nil {
				return err
			}
		}
	}
	return nil
}

// finish removes the invalidations that a scan has served from a namespace's record.
func (s *sweeper) finish(ctx context.Context, name string, served *invalidation.Record, began time.Time) error {
	// A failover can bring entries back and still leave the record without their invalidation (I36).
	s.recent.Add(began, failover.Write{Kind: failover.Note, Key: name + ":" + served.Encode()})
	n := s.client.Namespace(name, s.node)
	if err := n.publisher.ResetEarlierReleases(ctx); err != nil {
		return err
	}
	rest, err := n.changeRecord(ctx, []string{invalidation.RecordFrameKey}, func(r *invalidation.Record) *invalidation.Record { return r.Without(served) })
	if err != nil || len(rest.Pending) > 0 {
		return err
	}
	return s.unlist(ctx, name)
}

// unlist removes a namespace from the set. It then reads the record, because a writer may have added
// the namespace just before.
func (s *sweeper) unlist(ctx context.Context, name string) error {
	if _, err := s.client.Eval(ctx, sweepsScript, sweepsKey, "remove", name); err != nil {
		return err
	}
	stored, err := s.client.readRecord(ctx, name)
	if err != nil || len(invalidation.Decode(stored).Pending) > 0 {
		s.notice(name)
	}
	return err
}

// repeat implements failover.Repeater for the scans that this client has finished. If any write may be
// lost, the caches sweep themselves.
func (s *sweeper) repeat(ctx context.Context, scans []failover.Write, _ bool) (again []failover.Write) {
	for _, scan := range scans {
		name, stored, _ := strings.Cut(scan.Key, ":")
		served := invalidation.Decode(stored)
		if s.client.Namespace(name, s.node).addPrefixes(ctx, served.Prefixes(), served.TombstoneTTL) != nil {
			again = append(again, scan)
		}
	}
	return again
}
