package logging

import (
	"bytes"
	"io"
	"sync"
	"time"
)

// maxQueued is how much may wait to be written, in bytes.
const maxQueued = 4 << 20

// Queue writes lines where a reader may be slow, stall or be gone, and nobody who has
// something to say waits for it. What cannot be written at once waits in order, up to 4 MiB;
// then the oldest lines are lost, since the last ones say why a process ends. A line in their
// place says how many.
type Queue struct {
	to     io.Writer
	format Format

	mu      sync.Mutex
	lines   [][]byte      // guarded by mu; those that wait
	size    int           // guarded by mu; theirs, in bytes
	lost    int           // guarded by mu; lines before them that nothing was said of yet
	dropped uint64        // guarded by mu; lines ever
	written chan struct{} // guarded by mu; closed once none waits; nil: none does
}

// NewQueue is for lines of a Log of that format; others may be among them.
func NewQueue(to io.Writer, f Format) *Queue { return &Queue{to: to, format: f} }

// Write takes a whole line. It never fails.
func (q *Queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.written != nil {
		q.keepLocked(bytes.Clone(line))
		return len(line), nil
	}
	rest := line
	if q.lost == 0 {
		rest = line[atOnce(q.to, line):]
	}
	if len(rest) > 0 {
		q.written = make(chan struct{})
		go q.drain(bytes.Clone(rest), q.lost) // Flush waits for it
		q.lost = 0
	}
	return len(line), nil
}

func (q *Queue) keepLocked(line []byte) {
	q.lines, q.size = append(q.lines, line), q.size+len(line)
	for q.size > maxQueued {
		q.takeLocked()
		q.lost++
		q.dropped++
	}
}

func (q *Queue) takeLocked() []byte {
	line := q.lines[0]
	q.lines[0] = nil // the rest of the slice lives on
	q.lines, q.size = q.lines[1:], q.size-len(line)
	return line
}

// drain writes a line, before which others were lost, and then all that have come meanwhile.
func (q *Queue) drain(line []byte, lost int) {
	for line != nil {
		if lost > 0 {
			line = append(q.gap(lost), line...)
		}
		_, err := q.to.Write(line)
		line, lost = q.next(lost, err)
	}
}

// next is the line to write after one that was written, or was not.
func (q *Queue) next(lost int, err error) ([]byte, int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if err != nil {
		q.lost += lost + 1
		q.dropped++
	}
	if len(q.lines) == 0 {
		close(q.written)
		q.written = nil
		return nil, 0
	}
	lost, q.lost = q.lost, 0
	return q.takeLocked(), lost
}

// gap is the line that stands for lost ones.
func (q *Queue) gap(lost int) []byte {
	var line bytes.Buffer
	New(&line, Options{Format: q.format}).Warn("log lines were dropped because the output was blocked or failing", "lost", lost)
	return line.Bytes()
}

// Dropped is how many lines were lost.
func (q *Queue) Dropped() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}

// Flush waits until all lines are written, for as long as limit.
func (q *Queue) Flush(limit time.Duration) {
	q.mu.Lock()
	written := q.written
	q.mu.Unlock()
	if written == nil {
		return
	}
	select {
	case <-written:
	case <-time.After(limit):
	}
}
