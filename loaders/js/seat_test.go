package js

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/loaders/js/worker"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/runtime/loader"
)

func TestScriptsDoNotQueueForLongForASharedWorkersMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget := loadmem.New(1 << 30)
		defer budget.Close()
		budget.SetCeiling(loadmem.Ceiling{Bytes: 100 << 20, Err: loader.ErrHostResources, Warn: func(string, int64) {}})
		if _, err := budget.Claim(t.Context(), loadmem.Options{}, loadmem.Size{Mapped: 100 << 20}); err != nil {
			t.Fatal(err)
		}
		s := NewSupervisor(nil, budget)
		defer s.Close()
		var scripts sync.WaitGroup
		for range 20 {
			scripts.Go(func() {
				began := time.Now()
				_, err := s.place(t.Context(), &Spec{MaxMemory: 64 << 20}, &worker.Spec{Sharing: &worker.Sharing{Footprint: 1}})
				if waited := time.Since(began); !errors.Is(err, errNoSharedMemory) || waited != sharedMemoryWait {
					t.Errorf("after %v: %v", waited, err)
				}
			})
			time.Sleep(sharedMemoryWait / 7)
		}
		scripts.Wait()
	})
}

func TestWaitingLoadsFollowIntoADedicatedWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSupervisor(nil, nil)
		defer s.Close()
		var started atomic.Int64
		p := newPool(&Spec{Isolation: Shared, Supervisor: s}, defaultHeavyCalls, &tally.Tally{}, func(_ context.Context, shared bool) (instance, error) {
			if shared {
				time.Sleep(sharedMemoryWait)
				return nil, errNoSharedMemory
			}
			started.Add(1)
			return &trusted{}, nil
		})
		defer p.close()
		began := time.Now()
		var loads sync.WaitGroup
		for range 10 {
			loads.Go(func() {
				a := &attempt{pool: p}
				if err := p.acquire(t.Context(), a); err != nil {
					t.Error(err)
					return
				}
				p.withdraw(a)
			})
		}
		loads.Wait()
		if waited := time.Since(began); waited != sharedMemoryWait || started.Load() != 1 || len(p.members) > 0 {
			t.Errorf("the loads took %v and %d dedicated workers, of which %d remain", waited, started.Load(), len(p.members))
		}
	})
}
