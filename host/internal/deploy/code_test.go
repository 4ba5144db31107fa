package deploy

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/runtime/l1"
)

// openUnread opens a namespace, and returns its code after the first sync.
func (h *host) openUnread(name string) *StoredCode {
	h.open(name, &instance{})
	elapse(0)
	return h.loaders[name].Running().Stored
}

func (h *host) removeDiskCopy(name string) {
	if err := os.RemoveAll(filepath.Join(h.cfg.Deploy.Dir, name)); err != nil {
		h.fleet.Fatal(err)
	}
}

func TestOnlyTheFirstLoadWaitsForMemoryForCode(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		name, code, errShort := tenantNamespace(0), strings.Repeat("x", 1<<20), errors.New("no memory")
		f.startHost(1).deploy(name, code)
		h := f.startHost(0)
		h.memory = loadmem.New(1 << 30)
		defer h.memory.Close()
		h.memory.SetCeiling(loadmem.Ceiling{Bytes: 8 << 20, Err: errShort, Warn: func(string, int64) {}})
		other, err := h.memory.Claim(t.Context(), loadmem.Options{}, loadmem.Size{Mapped: 8 << 20})
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		stored := h.openUnread(name)
		if waited := time.Since(began); waited > 0 || stored.InMemory() != nil {
			t.Errorf("the opening has waited for %v, and read %d bytes", waited, len(stored.InMemory()))
		}
		if _, err := stored.Read(t.Context()); !errors.Is(err, errShort) || stored.InMemory() != nil {
			t.Errorf("without memory: %d bytes, and the error %v", len(stored.InMemory()), err)
		}
		h.intercept(func(*l1.RecordScript, string) error { return errUnreachable }) // the opening has made a disk copy
		time.AfterFunc(time.Second, other.Remove)
		if got, err := stored.Read(t.Context()); err != nil || string(got) != code {
			t.Errorf("after a wait: %d bytes, and the error %v", len(got), err)
		}
	})
}

func TestCodeThatChangesBeforeTheFirstLoad(t *testing.T) {
	name := tenantNamespace(0)
	for situation, c := range map[string]struct {
		change func(author, h *host)
		want   string // empty if the code is missing
	}{
		"replaced": {func(author, _ *host) { author.deploy(name, "two") }, "one"},
		"pruned": {func(author, _ *host) {
			for _, code := range []string{"two", "three", "four"} {
				author.deploy(name, code)
			}
		}, ""},
		"removed from the disk": {func(_, h *host) { h.removeDiskCopy(name) }, "one"},
		"modified on the disk and in Redis": {func(author, h *host) {
			author.close(name)
			h.fleet.set(store{namespace: name}.artifactKey(sum("one")), "eno")
			if err := os.WriteFile(filepath.Join(h.cfg.Deploy.Dir, name, sum("one")+artifactSuffix), []byte("eno"), 0o600); err != nil {
				h.fleet.Fatal(err)
			}
		}, ""},
	} {
		t.Run(situation, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f fleet) {
				author, h := f.startHost(1), f.startHost(0)
				author.deploy(name, "one")
				stored := h.openUnread(name)
				c.change(author, h)
				elapse(heartbeat)
				if got, err := stored.Read(t.Context()); string(got) != c.want || errors.Is(err, errNoArtifact) != (c.want == "") {
					t.Errorf("got %q and the error %v, want %q", got, err, c.want)
				}
			})
		})
	}
}

func TestAFirstLoadAsksForMissingCode(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		name, author, h := tenantNamespace(0), f.startHost(1), f.startHost(0)
		author.deploy(name, "one")
		stored := h.openUnread(name)
		elapse(heartbeat + heartbeat/2)
		author.removeDiskCopy(name) // so it has the code only in memory
		h.removeDiskCopy(name)
		f.set(store{namespace: name}.artifactKey(sum("one")), "")
		if _, err := stored.Read(t.Context()); !errors.Is(err, errNoArtifact) {
			t.Fatalf("the error is %v", err)
		}
		elapse(2 * pollInterval)
		if got, err := stored.Read(t.Context()); string(got) != "one" {
			t.Errorf("got %q and the error %v", got, err)
		}
	})
}

func TestLargeCodeReturnsToRedisOneAtATime(t *testing.T) {
	inFleet(t, func(t *testing.T, f fleet) {
		const namespaces = 2
		h, code := f.startHost(namespaces), strings.Repeat("x", maxRestoringBytes/2+1)
		for i := range namespaces {
			h.deploy(tenantNamespace(i), code)
		}
		var uploads atomic.Int64
		proceed := make(chan struct{})
		h.intercept(func(s *l1.RecordScript, _ string) error {
			if s == uploadScript {
				uploads.Add(1)
				<-proceed
			}
			return nil
		})
		for i := range namespaces {
			if err := (store{h, tenantNamespace(i)}).deleteArtifact(t.Context(), sum(code)); err != nil {
				t.Fatal(err)
			}
		}
		elapse(2 * heartbeat)
		atOnce := uploads.Load()
		close(proceed)
		elapse(0)
		if atOnce != 1 || uploads.Load() != namespaces {
			t.Errorf("%d uploads at once, and %d in all", atOnce, uploads.Load())
		}
	})
}
