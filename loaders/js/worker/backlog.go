package worker

import (
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/cocache/cocache/loaders/js/worker/wire"
)

// These estimate the host's memory for a request that is being performed.
const (
	requestBytes = 16 << 10 // mostly the stack of its goroutine
	fieldBytes   = 400      // a header's entry in each copy of the map
	textCopies   = 4        // a text is received, decoded, parsed and sent on
)

// largeValue is the size from which a value of another namespace counts until it has been written to the worker.
const largeValue = 16 << 10

// backlog is the memory that the host holds for a worker. A script can send one text in each of its requests, and
// can ask for values faster than it takes them, so the worker's own memory does not reflect this.
type backlog struct {
	bytes atomic.Int64

	mu     sync.Mutex
	values map[valueID]int // guarded by mu; how many replies share each value
}

// valueID identifies the memory of a value.
type valueID struct {
	address *byte
	size    int64
}

// HostBytes estimates the host's memory for the worker's unanswered requests and unwritten values.
func (p *Process) HostBytes() int64 { return p.backlog.bytes.Load() }

// sizeOf estimates the host's memory for a request.
func sizeOf(request wire.Message) int64 {
	size := requestBytes
	switch m := request.(type) {
	case *wire.Fetch:
		size += len(m.Body) + textCopies*(len(m.Method)+len(m.URL))
		for name, values := range m.Header {
			for _, value := range values {
				size += fieldBytes + textCopies*(len(name)+len(value))
			}
		}
	case *wire.Query:
		size += textCopies * (len(m.Database) + len(m.SQL) + len(m.Params))
	case *wire.Get:
		size += textCopies * (len(m.Namespace) + len(m.Key))
	}
	return int64(size)
}

// hold counts a value until release is called. A cached value counts once, however many replies have it.
func (b *backlog) hold(value string) (release func()) {
	id := valueID{unsafe.StringData(value), int64(len(value))} //nolint:gosec // the address is only compared
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.values == nil {
		b.values = map[valueID]int{}
	}
	b.values[id]++
	if b.values[id] == 1 {
		b.bytes.Add(id.size)
	}
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.values[id]--
		if b.values[id] == 0 {
			delete(b.values, id)
			b.bytes.Add(-id.size)
		}
	}
}
