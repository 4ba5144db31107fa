package l1

import (
	"context"
	"slices"
	"time"

	"github.com/cocache/cocache/lua"
	"github.com/cocache/cocache/runtime/entry"
)

var transferScript = newScript(lua.Transfer, "transfer",
	[]string{"not-after", "token", "new-token", "lease-ttl"},
	map[string][]string{tagLate: now, tagHeld: {"now", "left"}, tagRefused: now})

// LeaseStatus is the state of one lease.
type LeaseStatus struct {
	Left time.Duration // 0 if the lease has ended
	Err  error
}

// Transfer replaces an unexpired lease or refresh token. After an error the key may have
// either token, so both are released in the background (I5).
func (n *Namespace) Transfer(ctx context.Context, key string, from, to entry.Token, leaseTTL time.Duration) LeaseStatus {
	status := leaseStatus(n.one(ctx, call{transferScript, n.keys(key), []string{string(from[:]), string(to[:]), milliseconds(leaseTTL)}}))
	if status.Err != nil {
		n.client.adopt(orphan{n.releaseCall(key, from, forGood), time.Now()})
		n.client.adopt(orphan{n.releaseCall(key, to, forGood), time.Now()})
	}
	return status
}

// CheckLeases returns the status of each lease, in order. It changes nothing.
func (n *Namespace) CheckLeases(ctx context.Context, leases []KeyToken, leaseTTL time.Duration) []LeaseStatus {
	statuses := make([]LeaseStatus, 0, len(leases))
	for chunk := range slices.Chunk(leases, keysPerTrip) {
		calls := make([]call, len(chunk))
		for i, lease := range chunk {
			calls[i] = call{transferScript, n.keys(lease.Key), []string{string(lease.Token[:]), "", milliseconds(leaseTTL)}}
		}
		replies, errs := n.do(ctx, 0, calls...)
		for i, r := range replies {
			statuses = append(statuses, leaseStatus(r, errs[i]))
		}
	}
	return statuses
}

func leaseStatus(r reply, err error) LeaseStatus {
	if err != nil || r.tag != tagHeld {
		return LeaseStatus{Err: err}
	}
	left, err := number(r, 0)
	return LeaseStatus{time.Duration(left) * time.Millisecond, err}
}
