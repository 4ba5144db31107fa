// Package keylock provides a mutex per key that a caller can stop waiting for.
package keylock

import (
	"context"
	"sync"
)

// Map admits one caller per key at a time. The zero value is ready to use.
type Map struct {
	mu    sync.Mutex
	locks map[string]*keyLock // guarded by mu
}

type keyLock struct {
	slot    chan struct{}
	callers int // guarded by Map.mu
}

// Do runs f after the earlier callers for the key, unless ctx ends first.
func (m *Map) Do(ctx context.Context, key string, f func() error) error {
	lock := m.enter(key)
	defer m.leave(key, lock)
	select {
	case lock.slot <- struct{}{}:
		defer func() { <-lock.slot }()
		return f()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (m *Map) enter(key string) *keyLock {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locks == nil {
		m.locks = map[string]*keyLock{}
	}
	if m.locks[key] == nil {
		m.locks[key] = &keyLock{slot: make(chan struct{}, 1)}
	}
	m.locks[key].callers++
	return m.locks[key]
}

func (m *Map) leave(key string, lock *keyLock) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if lock.callers--; lock.callers == 0 {
		delete(m.locks, key)
	}
}
