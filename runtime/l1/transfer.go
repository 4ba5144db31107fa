package l1

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/script"
)

// LeaseStatus is the state of one lease.
type LeaseStatus struct {
	Left time.Duration // 0 if the lease has ended
	Err  error
}

// Transfer replaces an unexpired lease or refresh token. After an error the key may have
// either token, so both are released in the background (I5).
func (n *Namespace) Transfer(ctx context.Context, key string, from, to entry.Token, leaseTTL time.Duration) LeaseStatus {
	status := leaseStatus(n.one(ctx, script.Transfer.Call(n.keys(key), string(from[:]), string(to[:]), milliseconds(leaseTTL))))
	if status.Err != nil {
		n.client.orphans.Add(n.releaseCall(key, from, script.NoPause))
		n.client.orphans.Add(n.releaseCall(key, to, script.NoPause))
	}
	return status
}

// CheckLeases returns the status of each lease, in order. It changes nothing.
func (n *Namespace) CheckLeases(ctx context.Context, leases []KeyToken, leaseTTL time.Duration) []LeaseStatus {
	calls := make([]script.Call, len(leases))
	for i, lease := range leases {
		calls[i] = script.Transfer.Call(n.keys(lease.Key), string(lease.Token[:]), "", milliseconds(leaseTTL))
	}
	statuses := make([]LeaseStatus, 0, len(leases))
	for r, err := range n.each(ctx, calls) {
		statuses = append(statuses, leaseStatus(r, err))
	}
	return statuses
}

func leaseStatus(r script.Reply, err error) LeaseStatus {
	if err != nil || r.Tag != script.TagHeld {
		return LeaseStatus{Err: err}
	}
	return LeaseStatus{time.Duration(r.Uint(0)) * time.Millisecond, r.Err()}
}
