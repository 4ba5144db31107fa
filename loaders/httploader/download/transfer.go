package download

// This file copies one response of the origin into memory and onto the disk.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/internal/recovery"
)

// publishDelay is how long readers wait for the rest of a part. From a fast origin they then get whole
// parts, which the kernel sends from the disk's cache without a copy.
const publishDelay = 10 * time.Millisecond

var (
	errIdle    = fmt.Errorf("the origin sent nothing for %s", MaxIdle)
	errTooLong = errors.New("the origin sent more bytes than it had announced")
)

// transfer is one response of the origin. It has a goroutine, for which its last reader waits.
type transfer struct {
	file   *file
	body   *bodystore.Body // nil if it has never stored anything
	cancel context.CancelCauseFunc
	demand chan struct{} // wakes the goroutine after a reader has come, advanced or left
	done   chan struct{}

	// Guarded by file.mu. Only the goroutine changes window and end, so it reads them without the lock.
	window        window
	end           int64 // of the response in the file
	buffered      int64 // see Source.Buffered
	published     int64 // up to where readers may use the window
	publishing    bool  // a timer will advance published
	isAnswered    bool
	ignoresRanges bool
	isStoring     bool  // the disk has got every part before the window
	isJoinable    bool  // implies isStoring
	err           error // io.EOF if it has ended without a failure
	readers       map[*Reader]struct{}
	changed       chan struct{} // closed and replaced when readers may have more to do
	unclaimed     *time.Timer   // closes the reader that stands in for the first one; see Adopt
}

// startLocked begins a transfer. The caller must attach a reader before it unlocks.
func (f *file) startLocked(ctx context.Context, start, end int64, isShared bool, open func(context.Context, *transfer) (Source, error)) *transfer {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	t := &transfer{file: f, cancel: cancel, demand: make(chan struct{}, 1), done: make(chan struct{}), changed: make(chan struct{}),
		window: window{share: f.table.Buffers, start: start, end: start}, end: end, published: start,
		isStoring: isShared, isJoinable: isShared, readers: map[*Reader]struct{}{}}
	if isShared && f.IsResumable {
		t.body = f.parts
	} else if isShared {
		t.body = f.table.Disk.NewCopy(f.ID)
	}
	f.transfers = append(f.transfers, t)
	go func() {
		defer close(t.done)
		// A panic in the code that parses and masks the body ends only this transfer.
		t.finish(recovery.Run(nil, "download", func() error {
			source, err := open(ctx, t)
			if err != nil {
				return err
			}
			return t.copy(ctx, source)
		}))
	}()
	return t
}

// copy returns io.EOF if it has read all of source, or all that the readers need. It closes source.
func (t *transfer) copy(ctx context.Context, source Source) error {
	closeSource := sync.OnceFunc(func() { _ = source.Close() })
	defer closeSource()
	defer context.AfterFunc(ctx, closeSource)()
	idle := time.AfterFunc(MaxIdle, t.onIdle)
	defer idle.Stop()
	t.noteAnswer(source)
	for {
		idle.Stop()
		room, err := t.awaitRoom(ctx)
		if err != nil {
			return err
		}
		idle.Reset(MaxIdle)
		n, err := t.read(source, room)
		if err != nil && err != io.EOF {
			err = cmp.Or(context.Cause(ctx), err)
		}
		if isLast := t.append(n, err == io.EOF); isLast || err != nil {
			return cmp.Or(err, io.EOF)
		}
	}
}

func (t *transfer) noteAnswer(source Source) {
	t.file.mu.Lock()
	defer t.file.mu.Unlock()
	t.isAnswered, t.ignoresRanges = true, source.IgnoresRanges
	t.window.start, t.window.end, t.published = source.Start, source.Start, source.Start
	t.buffered = source.Buffered
	t.end = Body{Length: source.End}.end()
	t.notifyLocked()
}

func (t *transfer) onIdle() {
	if t.file.IsResumable {
		t.cancel(errIdle)
	}
	t.file.mu.Lock()
	defer t.file.mu.Unlock()
	t.isJoinable = false
}

// read returns io.EOF only at the announced end. It returns the last bytes only together with that, because
// a client that has them all would take the response for complete (I52).
func (t *transfer) read(source Source, room []byte) (int, error) {
	n, err := source.Read(room)
	if t.window.end+int64(n) < t.end {
		if err == io.EOF && t.end != unbounded {
			err = io.ErrUnexpectedEOF
		}
		return n, err
	}
	if err == nil {
		_, err = io.ReadFull(source, make([]byte, 1))
	}
	if err != io.EOF {
		return 0, cmp.Or(err, errTooLong)
	}
	return n, io.EOF
}

// append adds n bytes that have been read into the window, and stores a part that they complete. It reports whether
// the disk has the following part, so that the rest of the response is not needed.
func (t *transfer) append(n int, isEOF bool) (isLast bool) {
	f, w := t.file, &t.window
	end := w.end + int64(n)
	isEndOfBody := isEOF && (f.Length < 0 || end == f.Length)
	completesPart := t.isStoring && (end-w.start == partBytes || isEndOfBody)
	isStored := completesPart && t.store(end, isEndOfBody)
	isLast = isStored && f.IsResumable && !t.ignoresRanges && hasPart(t.body, end/partBytes)

	f.mu.Lock()
	defer f.mu.Unlock()
	w.end = end
	switch {
	case isStored:
		w.start = end
	case completesPart:
		t.stopStoringLocked()
	case t.isStoring:
		t.publishLaterLocked()
		return false
	}
	t.publishLocked()
	return isLast
}

// store puts the window's bytes up to end on the disk, and reports whether they are there.
func (t *transfer) store(end int64, isEndOfBody bool) bool {
	f, start := t.file, t.window.start
	if !f.IsResumable && end > f.table.maxCopyBytes() {
		f.table.noteOversized(f.ID)
		return false
	}
	return t.body.Put(start/partBytes, t.window.span(start, end), isEndOfBody && !f.IsResumable) == nil // the store reports its failures
}

func (t *transfer) stopStoringLocked() {
	t.isStoring, t.isJoinable = false, false
	t.publishLocked()
}

func (t *transfer) publishLaterLocked() {
	if t.publishing {
		return
	}
	t.publishing = true
	time.AfterFunc(publishDelay, func() {
		t.file.mu.Lock()
		defer t.file.mu.Unlock()
		t.publishing = false
		t.publishLocked()
	})
}

func (t *transfer) publishLocked() {
	t.published = t.window.end
	t.notifyLocked()
}

func (t *transfer) notifyLocked() {
	close(t.changed)
	t.changed = make(chan struct{})
}

func (t *transfer) wake() {
	select {
	case t.demand <- struct{}{}:
	default:
	}
}

func (t *transfer) finish(err error) {
	t.file.mu.Lock()
	defer t.file.mu.Unlock()
	t.err = err
	if t.window.isEmpty() {
		t.window.free()
	}
	if t.window.isEmpty() && err == io.EOF {
		t.notifyLocked()
	} else {
		t.stopStoringLocked()
	}
}

// willReachLocked reports whether the transfer has the byte at offset in memory, or may still get it.
func (t *transfer) willReachLocked(offset int64) bool {
	return offset >= t.window.start && (offset < t.window.end || t.err == nil && offset < t.end)
}

// detach removes a reader. The last one ends the transfer.
func (t *transfer) detach(r *Reader) {
	f := t.file
	f.mu.Lock()
	delete(t.readers, r)
	isLast := len(t.readers) == 0 && !r.isCutOff
	if isLast {
		f.transfers = slices.DeleteFunc(f.transfers, func(other *transfer) bool { return other == t })
	}
	f.mu.Unlock()
	if !isLast {
		t.wake()
		return
	}
	t.cancel(nil)
	<-t.done
	t.window.free()
	if t.body != nil && !f.IsResumable {
		t.body.Close()
	}
}
