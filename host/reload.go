package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/effective"
	"github.com/cocache/cocache/runtime/l1"
)

// Reloaded is what a reload did.
type Reloaded struct {
	Generation int      // that serves now; it grows by one with each configuration
	Changed    []string // fields, by their paths; none: nothing to do
}

// Errors of Reload, besides those of the configuration itself.
var (
	ErrReloading = admin.ErrReloading
	ErrNoFile    = errors.New("the configuration came from standard input, which cannot be read again")
	ErrEnding    = admin.ErrEnding
)

// UnreadError: the configuration's file cannot be read.
type UnreadError struct{ Err error }

func (e *UnreadError) Error() string { return e.Err.Error() }
func (e *UnreadError) Unwrap() error { return e.Err }

// RestartError: these fields cannot change while the service runs, so that nothing did.
type RestartError struct{ Fields []string }

func (e *RestartError) Error() string {
	return "a restart is needed to change " + strings.Join(e.Fields, ", ")
}

// Reload reads the configuration again and serves by it, or changes nothing and says why.
// Whatever is new is opened and tried beside what runs; requests under way end by the
// configuration they began with. A dry run stops where the change would begin.
func (h *Host) Reload(ctx context.Context, dryRun bool) (Reloaded, error) {
	if !h.reloads.one.TryLock() {
		return Reloaded{}, ErrReloading
	}
	defer h.reloads.one.Unlock()
	return h.reloadLocked(ctx, dryRun)
}

// reloadInTurn is Reload for who is not there to try again: one that is under way may have
// read what was in the files before.
func (h *Host) reloadInTurn(ctx context.Context) (Reloaded, error) {
	h.reloads.one.Lock()
	defer h.reloads.one.Unlock()
	return h.reloadLocked(ctx, false)
}

func (h *Host) reloadLocked(ctx context.Context, dryRun bool) (Reloaded, error) {
	if h.stays.Err() != nil {
		return Reloaded{}, ErrEnding
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(h.stays, func() { cancel(ErrEnding) })()
	if dryRun {
		return h.reload(ctx, true)
	}
	h.manager.Reloading()
	done, err := h.reload(ctx, false)
	if errors.Is(err, ErrEnding) {
		h.log.Info("reload canceled because the service is shutting down")
		return done, err
	}
	h.manager.Ready(h.summary())
	h.reloads.last.Store(&attempt{time.Now(), err})
	switch {
	case err != nil:
		h.refused(err, done.Generation)
	case len(done.Changed) == 0:
		h.log.Debug("reload found no changes", "generation", done.Generation)
	default:
		h.log.Info("configuration reloaded", "generation", done.Generation, "changed", done.Changed)
	}
	return done, err
}

// obey reloads whenever it is told to, until ctx ends.
func (h *Host) obey(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.o.ReloadOn:
		}
		if done, err := h.reloadInTurn(ctx); err == nil && len(done.Changed) == 0 {
			h.log.Info("configuration unchanged", "generation", done.Generation)
		}
	}
}

// refused has a line for each fault, so that none hides behind another.
func (h *Host) refused(err error, generation int) {
	const said = "reload failed; the previous configuration stays active"
	if faults := new(config.Error); errors.As(err, &faults) {
		for _, f := range faults.Faults {
			h.log.Error("configuration error", at(f)...)
		}
		h.log.Error(said, "generation", generation, "faults", len(faults.Faults))
		return
	}
	h.log.Error(said, "generation", generation, "error", err)
}

// at is a fault as attributes of a line.
func at(f config.Fault) []any {
	return []any{"at", fmt.Sprintf("%s:%d:%d", f.File, f.Line, f.Column), "path", f.Path, "fault", f.Message}
}

func (h *Host) reload(ctx context.Context, dryRun bool) (Reloaded, error) {
	h.reloads.swap.Lock()
	defer h.reloads.swap.Unlock()
	old := h.now.Load()
	done := Reloaded{Generation: old.number}
	if h.o.Read == nil {
		return done, ErrNoFile
	}
	cfg, err := h.read(dryRun)
	if err != nil {
		return done, err
	}
	if !dryRun {
		h.renewCertificates()
	}
	changed, err := changes(old.cfg, cfg)
	if err == nil && len(changed) == 0 && !dryRun {
		h.credentials.use(cfg.Redis) // the same values may now come from other files
	}
	if err != nil || len(changed) == 0 {
		return done, err
	}
	if err := staysShut(old.cfg, cfg); err != nil {
		return done, err
	}
	if err := h.mayEvict(ctx, cfg); err != nil {
		return done, err
	}
	if dryRun {
		done.Changed = changed
		return done, h.try(ctx, cfg, old)
	}
	previous := h.credentials.use(cfg.Redis) // new namespaces need Redis, which may reject the old login by now
	next, err := h.prepare(ctx, cfg)
	if err != nil {
		h.credentials.use(previous)
		return done, err
	}
	h.adopt(next)
	return Reloaded{next.number, changed}, nil
}

// read reads the configuration, and remembers the state of its files unless it is only tried.
func (h *Host) read(dryRun bool) (*config.Config, error) {
	before := marksOf(h.reloads.read.Load().files())
	cfg, err := h.o.Read()
	files, faults := before.files(), new(config.Error)
	switch {
	case err == nil:
		files = cfg.Files
	case errors.As(err, &faults):
		files = append(files, faults.Files...)
	default:
		err = &UnreadError{err}
	}
	if !dryRun {
		read := marksOf(files)
		for name := range read {
			if mark, ok := before[name]; ok { // what changed while it was read is read again
				read[name] = mark
			}
		}
		h.reloads.read.Store(&read)
	}
	return cfg, err
}

// renewCertificates reads them again. They were sound when the configuration was read; one
// that no longer is leaves the old one in its place.
func (h *Host) renewCertificates() {
	for _, f := range h.fronts {
		if err := f.listener.Reload(); err != nil {
			h.log.Error("failed to reload the TLS certificate; keeping the previous one", "listener", f.name, "error", err)
		}
	}
}

// changes are the fields that differ; those that only a restart can change are an error.
func changes(old, next *config.Config) ([]string, error) {
	var all, fixed []string
	for _, c := range effective.Changes(old, next) {
		all = append(all, c.Path)
		if c.Restart {
			fixed = append(fixed, c.Path)
		}
	}
	if len(fixed) > 0 {
		return nil, &RestartError{fixed}
	}
	return all, nil
}

// staysShut refuses to let everybody in because no token is left: a file that was away for
// a moment is the likelier reason.
func staysShut(old, next *config.Config) error {
	if len(old.Auth.Tokens) == 0 || len(next.Auth.Tokens) > 0 || next.Auth.Anonymous {
		return nil
	}
	return &config.Error{Files: next.Files, Faults: []config.Fault{{Path: "auth.tokens",
		Message: "removing the last token would disable authentication; set auth.anonymous: true if that is intended"}}}
}

// mayEvict asks Redis whether it may have what the configuration keeps there. One that is
// away is asked when it is back.
func (h *Host) mayEvict(ctx context.Context, cfg *config.Config) error {
	if cfg.Redis.Embedded() {
		return nil
	}
	options, err := redisOptions(cfg.Redis, newEvictions(cfg, slog.New(slog.DiscardHandler)), h.log)
	if err != nil {
		return err
	}
	client := l1.Open(options)
	defer client.Close()
	if refused := new(EvictionError); errors.As(client.Probe(ctx), &refused) {
		return refused
	}
	return nil
}

// try opens what is new, and closes it again.
func (h *Host) try(ctx context.Context, cfg *config.Config, old *generation) error {
	next := &generation{cfg: cfg}
	err := h.openSources(ctx, next, old)
	return errors.Join(err, next.sources.Abandon(old.sources))
}

// adopt serves by a new generation from now on.
func (h *Host) adopt(next *generation) {
	for _, w := range next.cfg.Warnings {
		h.log.Warn("configuration warning", at(w)...)
	}
	h.evictions.cfg.Store(next.cfg)
	h.metrics.SetMaxNamespaces(next.cfg.Metrics.MaxNamespaces)
	h.opener.SetMemoryBudget(next.cfg.Limits.MaxLoaderMemory)
	old := h.now.Load()
	for name, n := range next.namespaces {
		if old.has(name) {
			n.counted = old.namespaces[name].counted
			n.counted.Hand(n.figures)
		} else {
			n.counted = h.metrics.Watch(name, n.figures)
			h.reloads.backlogs.handOver(n)
		}
	}
	h.publish(next, old)
	h.deployments.Configure(next.cfg)
	h.replicate(next.cfg)
}

// publish makes next the current generation and retires old.
func (h *Host) publish(next, old *generation) {
	for _, s := range next.sources {
		s.Serve(next, h.metrics)
	}
	h.now.Store(next)
	h.reloads.retire(old, next, h.log)
}
