package deploy

import (
	"context"
	"sync"

	"github.com/cocache/cocache/internal/wait"
)

// workers is the number of namespaces that an instance syncs at a time. Thousands of commands at once
// would time out, and open the circuit breaker that tenants share.
const workers = 32

// priority says whether a client or a rollout is waiting for a job.
type priority bool

const (
	routine priority = false
	urgent  priority = true
)

// job is work on one namespace's copies.
type job struct {
	namespace string
	run       func()
	taken     bool // guarded by queue.mu; a job that became urgent is in both lists
}

// queue runs jobs on a fixed number of workers, and never two of one namespace at a time.
type queue struct {
	// turns has the namespaces whose copies are being used.
	turns   wait.KeyLocks
	workers sync.WaitGroup

	mu      sync.Mutex
	ready   *sync.Cond
	lists   map[priority][]*job // guarded by mu
	merged  map[string]*job     // guarded by mu; the jobs from merge that have not begun
	started bool                // guarded by mu
	closed  bool                // guarded by mu
}

// newQueue returns a queue whose workers start with the first job.
func newQueue() *queue {
	q := &queue{lists: map[priority][]*job{}, merged: map[string]*job{}}
	q.ready = sync.NewCond(&q.mu)
	return q
}

// merge queues run, unless an earlier call for the namespace is still waiting. All calls for one
// namespace must therefore be interchangeable.
func (q *queue) merge(namespace string, p priority, run func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	j, waiting := q.merged[namespace]
	if !waiting {
		j = &job{namespace: namespace, run: run}
		q.merged[namespace] = j
	}
	if !waiting || p == urgent {
		q.addLocked(j, p)
	}
}

// each runs a job for every namespace, and returns the namespaces that failed with one of their errors.
// It leaves half of the workers to other jobs.
func (q *queue) each(namespaces []string, run func(namespace string) error) (failed []string, err error) {
	var running sync.WaitGroup
	slots := make(chan struct{}, workers/2)
	errs := make([]error, len(namespaces))
	for i, namespace := range namespaces {
		slots <- struct{}{}
		running.Add(1)
		q.mu.Lock()
		q.addLocked(&job{namespace: namespace, run: func() {
			defer running.Done()
			errs[i] = run(namespace)
			<-slots
		}}, routine)
		q.mu.Unlock()
	}
	running.Wait()
	for i, namespace := range namespaces {
		if errs[i] != nil {
			failed, err = append(failed, namespace), errs[i]
		}
	}
	return failed, err
}

func (q *queue) addLocked(j *job, p priority) {
	if q.closed {
		return
	}
	if !q.started {
		q.started = true
		for range workers {
			q.workers.Go(q.work)
		}
	}
	q.lists[p] = append(q.lists[p], j)
	q.ready.Signal()
}

func (q *queue) work() {
	for j := q.next(); j != nil; j = q.next() {
		release, _ := q.turns.Lock(context.Background(), j.namespace) // it fails only if the context ends
		q.mu.Lock()
		if q.merged[j.namespace] == j { // only now, so that a slow namespace cannot occupy more and more workers
			delete(q.merged, j.namespace)
		}
		q.mu.Unlock()
		j.run()
		release()
	}
}

// next waits for a job. It returns nil when the queue is closed and empty.
func (q *queue) next() *job {
	q.mu.Lock()
	defer q.mu.Unlock()
	for {
		p := priority(len(q.lists[urgent]) > 0)
		list := q.lists[p]
		switch {
		case len(list) > 0:
			j := list[0]
			list[0], q.lists[p] = nil, list[1:]
			if !j.taken {
				j.taken = true
				return j
			}
		case q.closed:
			return nil
		default:
			q.ready.Wait()
		}
	}
}

// close waits for the queued jobs, and ignores later ones. No call of each may be running or follow.
func (q *queue) close() {
	q.mu.Lock()
	q.closed = true
	q.ready.Broadcast()
	q.mu.Unlock()
	q.workers.Wait()
}
