package deploy

// This file makes a namespace's copies in Redis and on disk agree, and has every key sign them.
// The queue runs these functions, so only one of them uses a namespace's disk copy at a time.

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/l1"
)

// maxRestoringBytes limits the code that is in memory on its way back to Redis. A larger artifact goes alone.
const maxRestoringBytes = 8 << 20

// enqueue has the queue sync an open namespace, or withdraw the report of one that has been closed.
func (m *Manager) enqueue(namespace string, p priority) {
	m.queue.merge(namespace, p, func() {
		if f, err := m.follower(namespace); err == nil && m.ctx.Err() == nil {
			f.sync(m.ctx) // Stop must not cancel it, because Redis could run an abandoned command after a purge
			return
		}
		_ = store{m.redis, namespace}.reports().Withdraw(m.withdrawing, m.id) // otherwise the report expires
	})
}

// sync brings an open namespace up to date, reports the result, and schedules the next sync.
func (f *Follower) sync(ctx context.Context) {
	stored, err := f.read(ctx)
	if err == nil && (f.noted == nil || *f.noted != stored.revision) { // also if its announcement was lost
		f.noted = &stored.revision
		f.m.notifyWatcher(f.name)
	}
	f.advance(ctx)
	err = f.restore(ctx, stored, err)
	if _, ofRedis := errors.AsType[*l1.Error](err); err != nil && !ofRedis && f.recordNotice.Due() { // l1 logs its own errors
		f.log.Error("cannot use the deployment record in Redis; keeping the current loader", "error", err)
	}
	wait := f.nextSync(err)
	if f.m.holdError(f.name) == nil { // a report would tell others that the namespace never ended
		wait = f.report(ctx, wait)
	}
	f.schedule(wait)
}

// syncClosed is sync for a tenant's namespace that has a disk copy and need not be open.
func (m *Manager) syncClosed(ctx context.Context, definitions Definitions, namespace string) error {
	ns, exists := definitions.Namespace(ctx, namespace)
	if !exists || !ns.Deployable() {
		return nil
	}
	f := m.NewFollower(definitions.Config(), ns, closedRuntime{})
	onDisk := f.known()
	stored, err := f.read(ctx)
	// Without the code of the newer record, the older copy is of more use.
	if r := f.known(); r.Revision > onDisk.Revision && f.settings.Load().disk.fetchArtifact(ctx, f.store, r.live()) == nil {
		f.save(ctx, r, nil)
	}
	return f.restore(ctx, stored, err)
}

// closedRuntime is that of a follower that is never started, and so only calls Running.
type closedRuntime struct{ Runtime }

func (closedRuntime) Running() Release { return Release{} }

// restore takes the results of read, and writes back what Redis has lost. It leaves alone a record
// that another key or a newer release may be able to read.
func (f *Follower) restore(ctx context.Context, stored storedRecord, readErr error) error {
	r := f.known()
	if r.Revision == 0 || readErr != nil && !errors.Is(readErr, errCorrupt) {
		return readErr
	}
	if stored.revision == r.Revision && stored.signedByAll {
		return f.restoreArtifact(ctx, r.live())
	}
	if f.resting && stored.revision != r.Revision {
		f.m.suspectLoss()
	}
	for _, d := range r.History {
		if err := f.restoreArtifact(ctx, d); err != nil {
			return err
		}
	}
	swapped, err := f.store.swapRecord(ctx, stored.text, f.settings.Load().disk.signer.encode(r))
	if swapped && stored.revision != r.Revision && len(r.History) > 0 {
		f.m.counters.restores.Inc()
		f.log.Warn("restored a missing, outdated or damaged deployment record in Redis", "version", r.live().Version)
	}
	return err
}

// restoreArtifact uploads the artifact of d if Redis lacks it and this instance has it.
func (f *Follower) restoreArtifact(ctx context.Context, d Deployment) error {
	if d.SHA256 == "" {
		return nil
	}
	if exists, err := f.store.keep(ctx, d.SHA256); exists || err != nil {
		return err
	}
	// A reservation could be refused, and Redis would then stay without the record.
	weight := min(int64(d.Bytes), maxRestoringBytes)
	if err := f.m.restoring.Acquire(ctx, weight); err != nil {
		return err
	}
	defer f.m.restoring.Release(weight)
	code := f.localArtifact(d)
	if code == nil {
		return nil
	}
	if err := f.store.upload(ctx, d.SHA256, code); err != nil {
		return err
	}
	_, err := f.store.keep(ctx, d.SHA256)
	return err
}

// savedCopy identifies what was last written to the disk.
type savedCopy struct {
	revision uint64
	settings *settings
}

func (f *Follower) isSaved(r record) bool {
	return r.Revision == 0 || f.saved == savedCopy{r.Revision, f.settings.Load()}
}

// save writes r and its live code to the disk. code may be nil. The next sync repeats what fails or is missing.
func (f *Follower) save(ctx context.Context, r record, code []byte) {
	if f.isSaved(r) {
		return
	}
	settings := f.settings.Load()
	if code == nil {
		code = f.runningCode(r.live())
	}
	var err error
	if code == nil {
		err = settings.disk.fetchArtifact(ctx, f.store, r.live())
	} else {
		err = settings.disk.saveArtifact(r.live().SHA256, code)
	}
	if errors.Is(err, errNoArtifact) && f.lacking != r.Revision { // only once, because asking causes the next sync
		f.lacking = r.Revision
		f.askForRepair(ctx)
	}
	err = cmp.Or(err, settings.disk.save(r))
	if err != nil && f.diskNotice.Due() {
		f.log.Warn("cannot keep a disk copy of the deployment; it is lost if Redis loses its data while all instances restart", "error", err)
	}
	if err == nil || errors.Is(err, errNoDirectory) {
		f.saved = savedCopy{r.Revision, settings}
	}
}

// resign signs the existing copies of a record with every key. It needs no definition of the
// namespace, and creates nothing. After an error, one of the copies may still need the previous key.
func (m *Manager) resign(ctx context.Context, settings config.Deploy, namespace string) error {
	d, key := newDisk(namespace, settings), store{m.redis, namespace}.recordKey()
	if err := d.resign(); err != nil {
		return fmt.Errorf("sign the disk copy of %s: %w", namespace, err)
	}
	for {
		stored, err := get(ctx, m.redis, key)
		signed, needed := d.signer.resign(stored)
		if err != nil || !needed {
			return err
		}
		// The content stays the same, so the other instances need no notification.
		if reply, err := m.redis.Eval(ctx, swapScript, key, stored, signed); err != nil || len(reply) > 0 {
			return err
		}
	}
}
