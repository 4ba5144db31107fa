package sim

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

// row is one row of the source. Each version is another value, so that an answer
// tells which it is.
type row struct {
	writer chan struct{} // holds one while somebody may not be disturbed in changing it

	mu   sync.Mutex
	gone []bool // guarded by mu; whether there was a row, by version - 1
}

func newRow() *row { return &row{writer: make(chan struct{}, 1), gone: []bool{false}} }

// read is the row as it is, or as a replica has it that lacks the last changes.
func (r *row) read(behind int) (version int, gone bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	version = max(len(r.gone)-behind, 1)
	return version, r.gone[version-1]
}

// change commits the next version.
func (r *row) change(gone bool) (version int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.gone = append(r.gone, gone)
	return len(r.gone)
}

// was reports whether a version was a row, or that there is none.
func (r *row) was(version int, gone bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return version >= 1 && version <= len(r.gone) && r.gone[version-1] == gone
}

// value is the text of a version, long enough to be worth compressing.
// It is larger than a tombstone, or a versioned cache would not evict it. Its entry fits in
// the 512 bytes that a renewal reads, or the observer would not see the renewal.
func value(key string, version int) string {
	return fmt.Sprintf("%s@%d%s", key, version, strings.Repeat(" ", 300))
}

// versionOf is the version that a text is of, 0 for none.
func versionOf(key, text string) (version int) {
	fmt.Sscanf(text, key+"@%d", &version)
	return version
}

var errSource = errors.New("the source is ill")

// source is a namespace's loader in one process.
type source struct {
	w       *world
	process *process
	*namespace
}

// loader is nil where the cache has none, and only puts fill it.
func (w *world) loader(p *process, namespace int) loader.Loader {
	if w.external[namespace] {
		return nil
	}
	s := source{w, p, w.namespaces[namespace]}
	if w.inBatches {
		return batches{s}
	}
	return s
}

func (s source) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	began := s.w.now()
	s.Loading(req.Key)
	f := s.w.fateOfLoad(s.process.watch.name("load", s.name, req.Key))
	if !f.pass(ctx, f.before) {
		return loader.Result{}, context.Cause(ctx)
	}
	res, version := s.read(req.Key, f)
	if !f.pass(ctx, f.after) {
		return loader.Result{}, context.Cause(ctx)
	}
	if f.fails {
		return loader.Result{}, errSource
	}
	s.Loaded(s.process.number, req.Key, version, began, s.w.now())
	return res, nil
}

func (s source) read(key string, f fateOfLoad) (loader.Result, int) {
	behind := 0
	if s.Versioned() { // or a lagging replica is the application's fault
		behind = f.behind
	}
	version, gone := s.rows[key].read(behind)
	if gone {
		return loader.Result{Status: loader.Absent, Version: uint64(version)}, version
	}
	return loader.Result{Value: []byte(value(key, version)), Version: uint64(version)}, version
}

// batches is a source that takes several keys at once.
type batches struct{ source }

func (b batches) LoadAll(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
	began := b.w.now()
	outcomes, versions := make([]loader.Outcome, len(reqs)), make([]int, len(reqs))
	for i, req := range reqs {
		b.Loading(req.Key)
		f := b.w.fateOfLoad(b.process.watch.name("load of several", b.name, req.Key))
		if !f.pass(ctx, f.before) {
			return nil, context.Cause(ctx)
		}
		if outcomes[i].Result, versions[i] = b.read(req.Key, f); f.fails {
			outcomes[i].Err, versions[i] = errSource, 0
		}
	}
	for i, req := range reqs {
		if versions[i] > 0 {
			b.Loaded(b.process.number, req.Key, versions[i], began, b.w.now())
		}
	}
	return outcomes, nil
}

// fateOfLoad is what becomes of one load.
type fateOfLoad struct {
	before, after time.Duration // it reads its row
	deaf          bool          // to its deadline
	fails         bool
	behind        int // the changes that its replica has not heard of
}

func (w *world) fateOfLoad(name string) fateOfLoad {
	r := w.dice.roll(name)
	f := fateOfLoad{before: duration(r, 20*time.Millisecond), after: duration(r, 20*time.Millisecond),
		behind: max(w.dice.roll(name+" behind").IntN(6)-2, 0)}
	if w.calm || r.IntN(4) > 0 || !w.strikes(name+" load") {
		return f
	}
	beyond := w.policies[0].WithDefaults().Loads.Timeout * 3 / 2
	switch r.IntN(4) {
	case 0:
		f.fails = true
	case 1:
		f.before = duration(r, beyond)
	default:
		f.after = duration(r, pick(r, time.Second, beyond))
	}
	f.deaf = r.IntN(3) == 0
	return f
}

// pass lets time pass; false when the load gives up before.
func (f fateOfLoad) pass(ctx context.Context, d time.Duration) bool {
	if f.deaf {
		time.Sleep(d)
		return true
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
