package eviction

import (
	"context"
	"crypto/rand"
	_ "embed"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/l1"
)

const leaseTTL = 6 * time.Second

var (
	//go:embed lease.lua
	leaseSource string
	leaseScript = l1.NewRecordScript("storage-lease", leaseSource)
)

// UnderLease runs scan, unless another instance holds the lease in key. The lease is kept for the rest that
// scan returns, so that the whole fleet pauses. The ID is new for each scan. A scan goes on if its lease is lost.
func UnderLease(ctx context.Context, redis records.Redis, key string, scan func(id string) (rest time.Duration)) (ran bool, _ error) {
	id := rand.Text()
	hold := func(ttl time.Duration) (held bool, _ error) {
		holder, err := redis.Eval(ctx, leaseScript, key, id, strconv.FormatInt(max(ttl.Milliseconds(), 1), 10))
		return slices.Equal(holder, []string{id}), err
	}
	if held, err := hold(leaseTTL); !held {
		return false, err
	}
	renewing, stop := context.WithCancel(ctx)
	var renewer sync.WaitGroup
	renewer.Go(func() {
		for wait.Sleep(renewing, leaseTTL/3) {
			_, _ = hold(leaseTTL)
		}
	})
	rest := scan(id)
	stop()
	renewer.Wait()
	_, _ = hold(rest) // on failure the lease expires by itself
	return true, nil
}
