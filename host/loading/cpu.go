package loading

import (
	"fmt"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/internal/sched"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
)

// cpuSettings are the parts of a namespace's definition that the CPU scheduler needs.
type cpuSettings struct {
	tenant    string
	share     sched.Share
	queueWait time.Duration
}

func cpuSettingsOf(ns config.Namespace) cpuSettings {
	return cpuSettings{ns.TenantName(), sched.Share(ns.CPU), ns.Policy.WithDefaults().Loads.QueueWait}
}

// account returns a new account. The share is set later, when the loader starts to serve, so that
// a reload that fails changes nothing.
func (c cpuSettings) account(s *sched.Scheduler) *sched.Account {
	return s.Account(sched.AccountOptions{Tenant: c.tenant, MaxWait: c.queueWait, ErrBusy: fmt.Errorf("wait for the tenant's share of the CPU: %w",
		&cache.OverloadedError{Limit: "loads.queue-wait", Value: policy.Text(c.queueWait), RetryAfter: c.queueWait})})
}
