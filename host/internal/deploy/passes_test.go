package deploy

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/l1"
)

// closedCopy returns a host that has only a disk copy of a namespace.
func (f fleet) closedCopy(code string) (h *host, name string) {
	h, name = f.startHost(1), tenantNamespace(0)
	h.deploy(name, code)
	h.close(name)
	elapse(2 * restorePause)
	return h, name
}

func (f fleet) flush(name, code string) {
	f.lose(name, code)
	f.set(changedKey, "")
}

func (h *host) sameDisk(c *config.Config) { c.Deploy.Dir = h.cfg.Deploy.Dir }

func TestClosedNamespaceIsRestoredUnlessItWasDeleted(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		h, name := f.closedCopy("code")
		h.Close()
		f.flush(name, "code")
		h = f.startHost(0, h.sameDisk)
		for _, when := range []string{"before the start", "later"} {
			elapse(pollInterval)
			if got := f.codeInRedis(name); got != "code" {
				t.Errorf("after a loss %s, an instance without a disk copy gets %q", when, got)
			}
			elapse(3 * restorePause)
			f.flush(name, "code")
		}
		h.removed.Store(name, true)
		elapse(3 * restorePause)
		if f.get(store{namespace: name}.recordKey()) != "" {
			t.Error("the record of a deleted namespace was restored")
		}
	})
}

func TestDiskCopyOfAClosedNamespaceCatchesUp(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		h, name := f.closedCopy("one")
		h.Close()
		other := f.startHost(1)
		other.deploy(name, "two")
		other.Close()
		f.startHost(0, h.sameDisk)
		elapse(restorePause)
		f.flush(name, "two")
		elapse(restorePause)
		if got := f.codeInRedis(name); got != "two" {
			t.Errorf("the instance restored %q", got)
		}
	})
}

func TestNothingIsWrittenAfterRemoveCopies(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		a, b, name := f.startHost(1), f.startHost(1), tenantNamespace(0)
		resume := make(chan struct{})
		b.intercept(func(_ *l1.RecordScript, key string) error {
			if key == (store{namespace: name}).recordKey() { // b has not yet created the directory of its first disk copy
				<-resume
			}
			return nil
		})
		a.deploy(name, "code")
		elapse(pollInterval)
		b.removed.Store(name, true)
		b.close(name)
		var returned atomic.Bool
		go func() {
			if _, err := b.RemoveCopies(b.cfg.Deploy.Dir, func(n string) bool { return n == name }); err != nil {
				t.Error(err)
			}
			returned.Store(true)
		}()
		synctest.Wait()
		if returned.Load() {
			t.Error("RemoveCopies returned during a sync")
		}
		close(resume)
		a.Close()
		synctest.Wait()
		f.flush(name, "code")
		elapse(2 * restorePause)
		if !returned.Load() || HasCopy(b.cfg.Deploy.Dir, name) || f.codeInRedis(name) != "" {
			t.Errorf("returned = %v, disk copy = %v, Redis has %q", returned.Load(), HasCopy(b.cfg.Deploy.Dir, name), f.codeInRedis(name))
		}
	})
}

func TestRemoveCopiesReportsWhatItCannotRead(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		h, name := f.closedCopy("code")
		all := func(string) bool { return true }
		loop := filepath.Join(h.cfg.Deploy.Dir, "loop")
		if err := os.Symlink(loop, loop); err != nil { // unlike permissions, this also stops root
			t.Fatal(err)
		}
		if _, err := h.RemoveCopies(loop, all); err == nil {
			t.Error("an unreadable directory counts as empty")
		}
		if n, err := h.RemoveCopies(h.cfg.Deploy.Dir, all); n != 1 || err == nil || HasCopy(h.cfg.Deploy.Dir, name) {
			t.Errorf("beside an unreadable copy: removed %d, error %v", n, err)
		}
		if n, err := h.RemoveCopies(h.cfg.Deploy.Dir, func(n string) bool { return n == name }); n != 0 || err != nil {
			t.Errorf("the second call: removed %d, error %v", n, err)
		}
	})
}

func TestRotationSignsEveryAuthenticCopy(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		h, closed := f.closedCopy("code")
		open, foreign := tenantNamespace(1), tenantNamespace(2)
		h.open(open, &instance{})
		h.deploy(open, "code")
		f.set(store{namespace: foreign}.recordKey(), newSigner(foreign, config.Deploy{Key: "another key"}).encode(record{Revision: 1}))
		both := config.Deploy{Key: "new", PreviousKey: fleetKey, Dir: h.cfg.Deploy.Dir}
		var listable atomic.Bool
		h.intercept(func(*l1.RecordScript, string) error { return errUnreachable })
		h.Rotate(both, func(context.Context) ([]string, error) {
			if !listable.Swap(true) {
				return nil, errUnreachable
			}
			return []string{closed, open, foreign}, nil
		})
		elapse(time.Second)
		if !h.Rotating(both) {
			t.Error("the rotation has ended although Redis is unreachable")
		}
		h.before.Store(nil)
		elapse(pollInterval)
		if h.Rotating(both) {
			t.Error("the rotation has not ended")
		}
		for name, authentic := range map[string]bool{closed: true, open: true, foreign: false} {
			d := newDisk(name, config.Deploy{Key: "new", Dir: both.Dir})
			inRedis, _, _ := d.signer.decode(f.get(store{namespace: name}.recordKey()))
			onDisk, _ := d.record()
			if inRedis.Revision > 0 != authentic || onDisk.Revision > 0 != authentic {
				t.Errorf("%s: the new key opens revision %d in Redis and %d on disk", name, inRedis.Revision, onDisk.Revision)
			}
		}
	})
}

func TestDiskCopyCountsOnlyForTheNamespaceThatWroteIt(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		h, name := f.startHost(1), tenantNamespace(0)
		reopenWithout := func(code string) string {
			elapse(time.Second)
			h.close(name)
			synctest.Wait()
			f.lose(name, code)
			h.open(name, &instance{})
			return h.code(name)
		}
		h.deploy(name, "dropped")
		h.added.Store(name, time.Now().Add(time.Hour)) // by an instance whose clock is ahead
		if got := reopenWithout("dropped"); got != "" {
			t.Errorf("the new namespace runs %q", got)
		}
		h.deploy(name, "own")
		if got := reopenWithout("own"); got != "own" {
			t.Errorf("after a loss in Redis, the namespace runs %q", got)
		}
	})
}
