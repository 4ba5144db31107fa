package wait

import (
	"context"
	"maps"
	"slices"
	"sync"
)

// KeyLocks is a mutex per key. The zero value is ready to use.
type KeyLocks struct {
	mu    sync.Mutex
	locks map[string]*keyLock // guarded by mu
}

// keyLock exists while a caller holds it or waits for it.
type keyLock struct {
	slot    chan struct{}
	callers int // guarded by KeyLocks.mu
}

// Lock waits for the earlier callers with the same key. It fails only if ctx ends first.
func (k *KeyLocks) Lock(ctx context.Context, key string) (unlock func(), err error) {
	lock := k.enter(key)
	select {
	case lock.slot <- struct{}{}:
		return func() {
			<-lock.slot
			k.leave(key, lock)
		}, nil
	case <-ctx.Done():
		k.leave(key, lock)
		return nil, context.Cause(ctx)
	}
}

// Keys returns the keys that are locked or awaited.
func (k *KeyLocks) Keys() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Collect(maps.Keys(k.locks))
}

func (k *KeyLocks) enter(key string) *keyLock {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.locks == nil {
		k.locks = map[string]*keyLock{}
	}
	if k.locks[key] == nil {
		k.locks[key] = &keyLock{slot: make(chan struct{}, 1)}
	}
	k.locks[key].callers++
	return k.locks[key]
}

func (k *KeyLocks) leave(key string, lock *keyLock) {
	k.mu.Lock()
	defer k.mu.Unlock()
	lock.callers--
	if lock.callers == 0 {
		delete(k.locks, key)
	}
}
