package usage

// This file counts what no open namespace's meter sees.

import (
	"cmp"
	"time"
)

// wholeTenant has a record's counts that belong to no namespace. No namespace's name starts like it.
const wholeTenant = "_tenant"

// AddCPU implements account.Ledger.
func (l *Ledger) AddCPU(tenant, id, namespace string, cpu time.Duration) {
	l.add(tenant, id, namespace, counts{cpuMicroseconds: uint64(max(cpu, 0) / time.Microsecond)})
}

// AddAdminRequest implements account.Ledger.
func (l *Ledger) AddAdminRequest(tenant, id string) { l.add(tenant, id, "", counts{adminRequests: 1}) }

func (l *Ledger) add(tenant, id, namespace string, added counts) {
	namespace = cmp.Or(namespace, wholeTenant)
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.accountLocked(tenant, id)
	a.pending[namespace] = a.pending[namespace].plus(added)
}
