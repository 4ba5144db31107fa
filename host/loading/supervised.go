package loading

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/service/memory"
	"github.com/cocache/cocache/host/internal/tenants/owner"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/dryrun"
	"github.com/cocache/cocache/internal/sched"
	"github.com/cocache/cocache/loaders/js"
)

// NewSupervisedOpener is like NewOpener, but its loaders share the CPUs, a memory budget and spare
// workers. The caller must close it after the loaders.
func NewSupervisedOpener(log *slog.Logger, worker []string) *Opener {
	o := NewOpener(log, worker)
	o.supervisor = js.NewSupervisor(worker, memory.LoaderBudget())
	o.scheduler = sched.NewForProcess()
	o.buffers = buffers.New(memory.BufferBudget())
	o.code = new(memory.Code)
	return o
}

// Resources returns what the loaders share with the host's requests.
func (o *Opener) Resources() owner.Resources {
	return owner.Resources{Buffers: o.buffers, CPU: o.scheduler, Loaders: o.supervisor.Budget(), Code: o.code}
}

// SetMemoryBudget sets the memory budget of a supervised opener in bytes. 0 selects the default.
func (o *Opener) SetMemoryBudget(limit int64) {
	if o.supervisor != nil {
		o.supervisor.Budget().SetLimit(cmp.Or(limit, memory.LoaderBudget()))
	}
}

// LendMemory lets others use the loaders' memory while no script, module or plug-in is open. reclaim is
// called before one starts, and release when it has closed. LendMemory must precede the first use of o.
func (o *Opener) LendMemory(reclaim func() (release func())) { o.reclaim = reclaim }

// SetTrialReserver replaces the reclaim of LendMemory for checks and dry runs, which need only so many bytes.
// It must precede the first use of o.
func (o *Opener) SetTrialReserver(reserve func(bytes int64) (release func())) {
	o.reserveTrial = reserve
}

// reservation keeps the loaders' memory from being lent. A nil reservation keeps nothing.
type reservation struct{ end func() }

// compileFactor is the memory for compiling code, as a multiple of its size.
const compileFactor = 40

func (o *Opener) reserveMemory(ctx context.Context, l *config.Loader, how opening) *reservation {
	switch {
	case o.reclaim == nil || l.Engine != config.JS && l.Engine != config.Wasm && l.Engine != config.Process:
		return nil
	case o.reserveTrial != nil && (how.check || dryrun.Is(ctx)):
		need := l.Limits.MaxMemory + compileFactor*int64(len(l.Source))
		return &reservation{end: o.reserveTrial(max(need-memory.TrialAllowance, 0))}
	}
	return &reservation{end: o.reclaim()}
}

// tenantOfModule returns "" unless a tenant has deployed a module. The operator's own are part of the configuration.
func tenantOfModule(ns config.Namespace) string {
	if ns.Code().Engine != config.Wasm {
		return ""
	}
	return nsname.Parse(ns.Name).Tenant
}

// checkCode saves the compilation of a module that reserveCode would refuse.
func (o *Opener) checkCode(ns config.Namespace, how opening) error {
	if tenant := tenantOfModule(ns); tenant != "" {
		return o.code.Check(tenant, ns.Name, len(ns.Code().Source), how.check)
	}
	return nil
}

// reserveCode accounts for a module that has been opened. Until then, the memory for decoding it includes its code.
func (o *Opener) reserveCode(ns config.Namespace, how opening) (*reservation, error) {
	tenant := tenantOfModule(ns)
	if tenant == "" {
		return nil, nil
	}
	release, err := o.code.Reserve(tenant, ns.Name, len(ns.Code().Source), how.check)
	if err != nil {
		return nil, err
	}
	return &reservation{end: release}, nil
}

func (r *reservation) release() {
	if r != nil {
		r.end()
	}
}

// SetBufferBudget limits the large answers that a supervised opener's instance holds in memory.
// 0 selects the default.
func (o *Opener) SetBufferBudget(limit int64) {
	if o.buffers != nil {
		o.buffers.SetLimit(cmp.Or(limit, memory.BufferBudget()))
	}
}

// BufferUsage returns the used bytes of that budget, and its limit.
func (o *Opener) BufferUsage() (used, limit int64) {
	if o.buffers == nil {
		return 0, 0
	}
	return o.buffers.Usage()
}

// Close ends the spare workers of a supervised opener.
func (o *Opener) Close() {
	if o.supervisor != nil {
		o.supervisor.Close()
	}
}
