// Package loading opens the loaders that a configuration names, and replaces them while
// they are used.
//
// An Opener compiles and tries each loader before it is asked for a key; what is broken is
// a fault of the configuration, at its place in the file. The loader of a namespace is a
// Source. A reload keeps those whose code stays as it is; another one gives way to its
// successor: what it has begun it ends, and what comes late goes to the successor. Which
// other namespaces a loader may read is settled here, too.
//
// How code runs is not: that is package loaders. Nor is it judged here what a loader
// answers: that is the cache.
package loading

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/instance/memory"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/host/telemetry/logging"
	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/internal/recovery"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/loaders/wasm"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// Error: loaders cannot run, which is a fault of the configuration unless it is Transient.
type Error struct {
	// Faults has one for each of them, where the configuration names it.
	Faults *config.Error
	// Transient reports that each of them only ran out of time or of the host's resources, as on
	// a busy machine. The same configuration may work later.
	Transient bool
}

func (e *Error) Error() string {
	if e.Transient {
		return "failed to open loaders, possibly because the machine is busy\n" + e.Faults.Error()
	}
	return "failed to open loaders\n" + e.Faults.Error()
}

func (e *Error) Unwrap() error { return e.Faults }

// isPermanent reports whether err is a failure that an idle machine would have too.
func isPermanent(err error) bool {
	if e, ok := errors.AsType[*loader.Error](err); ok && e.Kind == loader.TimedOut {
		return false
	}
	return err != nil && !errors.Is(err, loader.ErrHostResources) && !errors.As(err, new(*cache.OverloadedError))
}

// Opener opens loaders. What it has compiled it keeps for the next one that needs it, and
// for the next start.
type Opener struct {
	log        *slog.Logger
	worker     []string
	modules    *wasm.Library
	supervisor *js.Supervisor // may be nil
	resources  memory.Resources
	logs       *tenantlog.Store // may be nil
	disk       *bodystore.Store // may be nil

	turns
	uploadCache uploadCache
	reportCPU   func(tenant string, cpu time.Duration) // may be nil

	opened, wanted atomic.Int64  // loaders of the last Open
	Reloads        atomic.Uint64 // incremented after each reload, so that loaders renew their OAuth tokens

	interpreterWarning sync.Once
}

// Options of an Opener. Only Log is required.
type Options struct {
	// Log gets the loaders' lines, and so do the tenants' Logs.
	Log  *slog.Logger
	Logs *tenantlog.Store
	// Worker is the command line of a process that calls ServeWorker. Without one, only trusted scripts can run.
	Worker []string
	// Resources are shared by the loaders. With a scheduler, scripts also get shared and spare workers.
	Resources memory.Resources
	// Disk keeps the large responses of http loaders.
	Disk *bodystore.Store
	// ReportCPU receives the tenants' CPU time that no serving loader counts. It names no namespace, because a dry run
	// can invent any number of them.
	ReportCPU func(tenant string, cpu time.Duration)
}

// NewOpener returns an Opener, which the caller must close after its loaders.
func NewOpener(opts Options) *Opener {
	dir := wasm.FindCacheDir(opts.Log)
	o := &Opener{log: opts.Log, logs: opts.Logs, worker: opts.Worker, resources: opts.Resources, disk: opts.Disk, reportCPU: opts.ReportCPU,
		modules: wasm.NewLibrary(dir), uploadCache: newUploadCache(dir), turns: newTurns()}
	if opts.Resources.CPU != nil {
		o.supervisor = js.NewSupervisor(opts.Worker, opts.Resources.Memory)
	}
	return o
}

// Close ends the spare workers.
func (o *Opener) Close() {
	if o.supervisor != nil {
		o.supervisor.Close()
	}
}

// Progress is how many loaders Open has opened, and how many it has to.
func (o *Opener) Progress() (opened, wanted int) { return int(o.opened.Load()), int(o.wanted.Load()) }

// Sources are the loaders of one configuration, by the names of their namespaces.
type Sources map[string]*Source

// Open answers the loaders of a configuration: of those that are open the ones that are
// what it asks for, and new ones for the rest. If one cannot run, no new one stays open, and
// an *Error says all that is wrong; if ctx ends, the error is its. The loaders of a dry run
// leave nothing behind; see trial.Check.
func (o *Opener) Open(ctx context.Context, cfg *config.Config, open Sources, dryRun bool) (Sources, error) {
	return o.sources(ctx, cfg, open, opening{dryRun: dryRun})
}

// Start is Open for a service that has none yet. What keeps one program from running, such as
// a back end that is away, is no reason to keep all others down: it is started again until it
// runs, as one that ends later, and meanwhile its own loads fail. Likewise, a script or module
// that fails after a request or a query gets a source from Defer.
func (o *Opener) Start(ctx context.Context, cfg *config.Config) (Sources, error) {
	return o.sources(ctx, cfg, nil, opening{patient: true})
}

func (o *Opener) sources(ctx context.Context, cfg *config.Config, open Sources, how opening) (Sources, error) {
	found, errs := o.openAll(ctx, cfg, open, how)
	sources, faults := Sources{}, &config.Error{Files: cfg.Files}
	for i, ns := range cfg.Namespaces {
		if errs[i] != nil {
			fault := ns.Code().At
			fault.Message = loader.Clean(errs[i].Error())
			faults.Faults = append(faults.Faults, fault)
		} else if found[i] != nil {
			sources[ns.Name] = found[i]
		}
	}
	switch {
	case len(faults.Faults) == 0:
		return sources, nil
	case ctx.Err() != nil: // which no loader is to blame for
		return nil, errors.Join(fmt.Errorf("open loaders: %w", context.Cause(ctx)), sources.Abandon(open))
	}
	return nil, errors.Join(&Error{Faults: faults, Transient: !slices.ContainsFunc(errs, isPermanent)}, sources.Abandon(open))
}

// minCompileTimeout applies to compilations in this process. A lower deploy.compile-timeout is meant for
// uploads, which a child process compiles first.
const minCompileTimeout = time.Minute

// maxPluginStarts is the number of process plug-ins that are opened at once. They have
// their own limit, so that one that hangs does not hold up the other engines.
const maxPluginStarts = 32

// openAll answers a source or an error for each namespace with code; as many are opened side
// by side as there are processors.
func (o *Opener) openAll(ctx context.Context, cfg *config.Config, open Sources, how opening) ([]*Source, []error) {
	namespaces := cfg.Namespaces
	found, errs := make([]*Source, len(namespaces)), make([]error, len(namespaces))
	var wanted []int
	for i, ns := range namespaces {
		switch s := open[ns.Name]; {
		case ns.Code() == nil:
		case s.runs(ns):
			found[i] = s
		default:
			wanted = append(wanted, i)
		}
	}
	o.opened.Store(0)
	o.wanted.Store(int64(len(wanted)))
	how.modules, how.scripts, how.compileTimeout = o.modules, &js.Library{}, cfg.Deploy.CompileTimeout
	if o.supervisor != nil {
		defer o.supervisor.CloseCheckers()
	}
	places := make(chan struct{}, runtime.GOMAXPROCS(0))
	pluginSlots := make(chan struct{}, maxPluginStarts)
	var running sync.WaitGroup
	for _, i := range wanted {
		slots := places
		if namespaces[i].Code().Engine == config.Process {
			slots = pluginSlots
		}
		running.Go(func() {
			slots <- struct{}{}
			found[i], errs[i] = o.open(ctx, namespaces[i], how)
			if how.patient && errors.As(errs[i], new(*loaders.ExternalError)) && ctx.Err() == nil {
				found[i], errs[i] = o.Defer(namespaces[i], cfg.Deploy, nil, func(context.Context) {}), nil
			}
			o.opened.Add(1)
			<-slots
		})
	}
	running.Wait()
	return found, errs
}

// opening says how a loader is opened.
type opening struct {
	modules *wasm.Library
	scripts *js.Library // nil unless many loaders are opened together
	patient bool        // a program that fails is started again
	check   bool        // the loader will not serve
	dryRun  bool        // it leaves nothing behind; see trial.Check

	reportTopLevel func(js.TopLevel) // may be nil; see js.Spec
	compileTimeout time.Duration     // 0 without a deploy section, which selects the same default
}

func (o *Opener) open(ctx context.Context, ns config.Namespace, how opening) (*Source, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if ns.Code().Engine == "" {
		return o.placeholder(ns, errNoCode), nil
	}
	s := &Source{of: ns, calls: wait.NewDrainGroup(), log: o.tenantLog(ns)}
	if how.dryRun {
		tenantlog.Detach(s.log)
	}
	spec := Spec(ns)
	spec.Modules, spec.Scripts, spec.Worker, spec.Log = how.modules, how.scripts, o.worker, s.log.Tee(logging.Bounded(o.log))
	spec.Supervisor, spec.Memory = o.supervisor, o.resources.Memory
	spec.Reloads, spec.DryRun, spec.ReportTopLevel = &o.Reloads, how.dryRun, how.reportTopLevel
	if spec.HTTP != nil {
		spec.HTTP.Log = o.log.With("namespace", ns.Name)
	}
	if how.compileTimeout > 0 {
		spec.CompileTimeout = max(how.compileTimeout, minCompileTimeout)
	}
	if spec.Engine == loaders.Wasm {
		o.interpreterWarning.Do(o.warnIfInterpreted)
	}
	spec.BehindHTTPCache = !how.check
	if spec.HTTP != nil {
		spec.HTTP.Buffers = o.resources.Of(ns).Buffers
		if !how.check && !how.dryRun {
			spec.HTTP.Disk = o.disk.Namespace(spec.HTTP.Buffers.Tenant, ns.Name)
		}
	}
	if how.check && js.Isolation(spec.Isolation) == js.Shared {
		// A worker of its own can be measured, slowed down and killed without affecting other tenants.
		spec.Isolation = string(js.Process)
	}
	if how.patient {
		spec.Late = func(err error) { s.Late = err }
	}
	if allowed := ns.Code().AllowNamespaces; len(allowed) > 0 {
		s.neighbours = &neighbours{allowed: allowed}
		spec.Namespaces = s.neighbours
	}
	s.cpu = cpuSettingsOf(ns).account(o.resources.CPU, o.resources.Of(ns).Turns, how.check)
	spec.CPU = s.cpu
	var err error
	s.loader, err = recovery.Result("opening of a loader", func() (loaders.Loader, error) { return loaders.Open(ctx, spec) })
	s.cpu.Excuse()
	if err != nil {
		s.cpu.Close()
		o.reportUsage(ns, s.cpu)
		return nil, err
	}
	return s, nil
}

func (o *Opener) warnIfInterpreted() {
	if reason := wasm.WhyInterpreted(); reason != nil {
		o.log.Warn("Wasm modules are interpreted, which is many times slower", "reason", reason)
	}
}

// Abandon closes those that are not among open: their configuration will not serve.
func (s Sources) Abandon(open Sources) error {
	var errs []error
	for name, opened := range s {
		errs = append(errs, opened.GiveWay(context.Background(), open[name])) // nobody has called it
	}
	return errors.Join(errs...)
}
