package cache

import (
	"context"
	"sync"
)

// keyQueues admits one caller per key at a time. The zero value is ready to use.
type keyQueues struct {
	mu     sync.Mutex
	queues map[string]*keyQueue // guarded by mu
}

type keyQueue struct {
	slot    chan struct{}
	callers int // guarded by keyQueues.mu
}

// do runs f after the earlier callers for the key, unless ctx ends first.
func (q *keyQueues) do(ctx context.Context, key string, f func() error) error {
	queue := q.enter(key)
	defer q.leave(key, queue)
	select {
	case queue.slot <- struct{}{}:
		defer func() { <-queue.slot }()
		return f()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (q *keyQueues) enter(key string) *keyQueue {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.queues == nil {
		q.queues = map[string]*keyQueue{}
	}
	if q.queues[key] == nil {
		q.queues[key] = &keyQueue{slot: make(chan struct{}, 1)}
	}
	q.queues[key].callers++
	return q.queues[key]
}

func (q *keyQueues) leave(key string, queue *keyQueue) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if queue.callers--; queue.callers == 0 {
		delete(q.queues, key)
	}
}
