// Package usage adds up what each tenant has used on all instances.
//
// Every open namespace has a [Meter]. Each instance periodically adds what its meters have counted
// to one record per tenant in Redis (record.lua). Two rules keep that exact and cheap:
//
//   - A batch is sent until Redis confirms it, and Redis counts it once.
//   - A tenant that has used nothing since its last batch causes no command.
package usage

import (
	"context"
	"crypto/rand"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/internal/concurrent"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/notice"
)

const (
	// flushInterval bounds the delay of a report, and what a crash loses.
	flushInterval = 2 * time.Second
	// flushesPerFullRead is how often unused meters are read too, because a loader can use CPU time
	// in the background.
	flushesPerFullRead = 15
	// maxConcurrentBatches keeps many active tenants from delaying the commands of requests.
	maxConcurrentBatches = 32
)

// Ledger holds what this instance has counted and Redis has not confirmed. It is safe for concurrent use.
type Ledger struct {
	redis    records.Redis
	storage  Storage
	log      *slog.Logger
	instance string
	batches  atomic.Uint64 // the number of the latest batch
	failures notice.Notice

	mu       sync.Mutex
	accounts map[string]*account // guarded by mu; by key
}

// account is one tenant's part of a Ledger. It exists while it has meters or unconfirmed counts.
type account struct {
	key  string
	turn chan struct{} // holds a value while a goroutine uses the record

	// Guarded by Ledger.mu.
	meters  map[*Meter]bool
	pending map[string]counts // by namespace; not yet part of a batch
	batch   []string          // the script's arguments for the unconfirmed batch; nil if there is none
	deleted bool
}

// New returns an empty ledger.
func New(redis records.Redis, storage Storage, log *slog.Logger) *Ledger {
	return &Ledger{redis: redis, storage: storage, log: log, instance: rand.Text()[:10], accounts: map[string]*account{}}
}

func recordKey(tenant, id string) string { return records.Usage.Key(nsname.Prefix(tenant, id)) }

// Run writes batches until ctx ends.
func (l *Ledger) Run(ctx context.Context) {
	for round := 1; ; round++ {
		select {
		case <-ctx.Done():
			return
		case <-time.After(flushInterval):
		}
		if err := l.flushAll(ctx, round%flushesPerFullRead == 0); err != nil && ctx.Err() == nil && !l1.Away(err) && l.failures.Due() {
			l.log.Warn("failed to store tenants' usage; retrying", "error", err)
		}
	}
}

// Close writes what remains. The meters must have been closed.
func (l *Ledger) Close() {
	if err := l.flushAll(context.Background(), true); err != nil {
		l.log.Warn("failed to store tenants' usage; this instance's latest counts are lost", "error", err)
	}
}

// flushAll stops at the first group of tenants that all fail, because the others would too.
func (l *Ledger) flushAll(ctx context.Context, readAll bool) (err error) {
	l.mu.Lock()
	accounts := slices.Collect(maps.Values(l.accounts))
	l.mu.Unlock()
	accounts = slices.DeleteFunc(accounts, func(a *account) bool { return !l.collect(a, readAll) })
	for group := range slices.Chunk(accounts, maxConcurrentBatches) {
		var succeeded atomic.Bool
		_ = concurrent.ForEach(group, func(a *account) error {
			failure := l.flush(ctx, a)
			l.mu.Lock()
			defer l.mu.Unlock()
			if failure == nil {
				succeeded.Store(true)
			} else {
				err = failure
			}
			return nil
		})
		if !succeeded.Load() {
			break
		}
	}
	return err
}

// collect reads an account's meters, and reports whether the account needs a flush.
func (l *Ledger) collect(a *account, readAll bool) (due bool) {
	l.mu.Lock()
	meters := slices.Collect(maps.Keys(a.meters))
	l.mu.Unlock()
	for _, m := range meters {
		if m.active.Swap(false) || readAll {
			m.collect(false)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(a.meters) == 0 || len(a.pending) > 0 || a.batch != nil || a.deleted
}

// flush repeats an unconfirmed batch, and then sends the pending counts.
func (l *Ledger) flush(ctx context.Context, a *account) error {
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	for range 2 {
		batch, deleted := l.nextBatch(a)
		var err error
		switch {
		case deleted:
			_, err = deleteRecord(ctx, l.redis, a.key)
		case batch != nil:
			_, err = l.redis.Eval(ctx, addScript, a.key, batch...)
		}
		if err != nil {
			return err
		}
		if l.confirm(a, deleted) {
			break
		}
	}
	return nil
}

func (l *Ledger) nextBatch(a *account) (batch []string, deleted bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a.batch == nil && len(a.pending) > 0 {
		a.batch = encodeBatch(l.instance, l.batches.Add(1), a.pending)
		clear(a.pending)
	}
	return a.batch, a.deleted
}

// confirm records that Redis has the batch, or has deleted the record. It reports whether nothing
// remains to be sent.
func (l *Ledger) confirm(a *account, recordDeleted bool) (done bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	a.batch = nil
	done = recordDeleted || !a.deleted && len(a.pending) == 0
	if done && (recordDeleted || len(a.meters) == 0) && l.accounts[a.key] == a {
		delete(l.accounts, a.key)
	}
	return done
}

// accountLocked returns a tenant's account, which it creates if necessary.
func (l *Ledger) accountLocked(tenant, id string) *account {
	key := recordKey(tenant, id)
	if l.accounts[key] == nil {
		l.accounts[key] = &account{key: key, turn: make(chan struct{}, 1), meters: map[*Meter]bool{}, pending: map[string]counts{}}
	}
	return l.accounts[key]
}

// Forget discards what a deleted tenant's meters count from now on, and makes the next flush delete
// its record, which a running batch may have created again. l may be nil.
func (l *Ledger) Forget(tenant, id string) {
	if l != nil {
		l.forget(tenant, id)
	}
}

func (l *Ledger) forget(tenant, id string) *account {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.accountLocked(tenant, id)
	a.deleted = true
	return a
}

// Delete is like Forget, but deletes the record at once.
func (l *Ledger) Delete(ctx context.Context, tenant, id string) error {
	return l.flush(ctx, l.forget(tenant, id))
}
