package sched

import "time"

// Account is one loader's CPU time. It is safe for concurrent use.
type Account struct {
	scheduler *Scheduler
	tenant    *tenant
	opts      AccountOptions

	total     time.Duration
	processes map[*Process]struct{}
}

// AccountOptions describe a loader.
type AccountOptions struct {
	Tenant  string        // accounts of the same tenant have one share
	MaxWait time.Duration // before a task starts
	ErrBusy error         // returned by Start after MaxWait
}

// Account returns a new account. The caller must close it once, after the loader.
func (s *Scheduler) Account(o AccountOptions) *Account {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tenants[o.Tenant]
	if t == nil {
		t = &tenant{name: o.Tenant, updated: time.Now(), typicalCost: initialCost}
		s.tenants[o.Tenant] = t
	}
	t.accounts++
	return &Account{scheduler: s, tenant: t, opts: o}
}

// Close forgets the tenant if this was its last account.
func (a *Account) Close() {
	if a == nil {
		return
	}
	a.scheduler.mu.Lock()
	defer a.scheduler.mu.Unlock()
	if a.tenant.accounts--; a.tenant.accounts == 0 {
		delete(a.scheduler.tenants, a.tenant.name)
	}
}

// SetShare sets the share of the account's tenant.
func (a *Account) SetShare(share Share) {
	if a == nil {
		return
	}
	a.scheduler.mu.Lock()
	defer a.scheduler.mu.Unlock()
	a.tenant.share = share
}

// Charge adds CPU time that belongs to no task or watched process.
func (a *Account) Charge(cpu time.Duration) {
	if a == nil {
		return
	}
	a.scheduler.mu.Lock()
	defer a.scheduler.mu.Unlock()
	a.charge(cpu)
}

func (a *Account) charge(cpu time.Duration) {
	if cpu > 0 {
		a.total += cpu
		a.tenant.charge(cpu)
	}
}

// CPUTime returns all CPU time of the account so far. It never decreases.
func (a *Account) CPUTime() time.Duration {
	if a == nil {
		return 0
	}
	a.scheduler.mu.Lock()
	defer a.scheduler.mu.Unlock()
	for p := range a.processes {
		p.measure()
	}
	return a.total
}
