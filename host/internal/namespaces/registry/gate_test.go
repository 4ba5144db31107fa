package registry

import (
	"errors"
	"testing"

	"github.com/cocache/cocache/runtime/cache"
)

var errGateClosed = errors.New("the gate is closed")

type closedGate struct{}

func (closedGate) Reserve(int64) error   { return errGateClosed }
func (closedGate) TryReserve(int64) bool { return false }
func (closedGate) HasRoom(int64) bool    { return false }

func TestNearlyFullRedisHoldsBackEveryCacheAndNoStore(t *testing.T) {
	namespaces := []string{"free: {}", "limited: { storage: { max-bytes: 1MiB } }",
		"freestore: { type: store }", "limitedstore: { type: store, storage: { max-bytes: 1MiB } }"}
	staged(t, namespaces, func(f fixture) {
		for _, name := range []string{"free", "limited"} {
			c, s := f.mustAcquire(name), f.mustAcquire(name+"store")
			if err := c.api.Cache.Put(f.Context(), "k", []byte("1"), cache.PutOptions{}); !errors.Is(err, errGateClosed) {
				f.Errorf("the %s cache: %v", name, err)
			}
			if _, err := s.api.Store.Put(f.Context(), "k", []byte("1"), cache.PutOptions{}); err != nil {
				f.Errorf("the %s store: %v", name, err)
			}
			if quota := c.storage.Figures(); quota != nil && quota.Refused != 0 {
				f.Errorf("the refusal counts as the quota's: %+v", quota)
			}
			c.Release()
			s.Release()
		}
	}, func(o *Options) { o.Gate = closedGate{} })
}
