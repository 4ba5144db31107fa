package loading

import (
	"cmp"
	"log/slog"

	"github.com/cocache/cocache/host/internal/memory"
	"github.com/cocache/cocache/internal/sched"
	"github.com/cocache/cocache/loaders/js"
)

// NewSupervisedOpener is like NewOpener, but its loaders share the CPUs, a memory budget and spare
// workers. The caller must close it after the loaders.
func NewSupervisedOpener(log *slog.Logger, worker []string) *Opener {
	o := NewOpener(log, worker)
	o.supervisor = js.NewSupervisor(worker, memory.LoaderBudget())
	o.scheduler = sched.NewForProcess()
	return o
}

// SetMemoryBudget sets the memory budget of a supervised opener in bytes. 0 selects the default.
func (o *Opener) SetMemoryBudget(limit int64) {
	if o.supervisor != nil {
		o.supervisor.Budget().SetLimit(cmp.Or(limit, memory.LoaderBudget()))
	}
}

// Close ends the spare workers of a supervised opener.
func (o *Opener) Close() {
	if o.supervisor != nil {
		o.supervisor.Close()
	}
}
