package download

// This file finds the transfer that gives a reader what the disk lacks.

import (
	"context"
	"errors"
	"io"
	"slices"
)

// maxLookAhead bounds the search for a stored part, because an origin can announce any length. A transfer also ends when it reaches one.
const maxLookAhead = 4 << 30

// errElsewhere means that the reader's transfer will not bring the next byte, although it has not failed.
var errElsewhere = errors.New("the transfer does not have the byte")

// Begin waits until the origin has answered for the first byte that the disk lacks. Nothing has been read
// before, so the caller can still answer in another way after an error. Unless that is ErrChanged, it is from the reader's own Origin.
func (r *Reader) Begin() error {
	r.calls.Lock()
	defer r.calls.Unlock()
	for isShared := true; ; isShared = false { // the failure of another reader's request says nothing about this one's
		r.attach(r.missing, isShared)
		err := r.awaitAnswer()
		if err == nil || r.isStarter || errors.Is(err, ErrChanged) || r.ctx.Err() != nil {
			return err
		}
	}
}

func (r *Reader) awaitAnswer() error {
	t := r.transfer
	if t == nil { // the part has arrived meanwhile
		return nil
	}
	r.file.mu.Lock()
	defer r.file.mu.Unlock()
	for !t.isAnswered {
		if t.err != nil {
			return t.err
		}
		if err := r.waitLocked(r.ctx); err != nil {
			return err
		}
	}
	return nil
}

// Abandon lets the reader's transfer complete its lead, for at most MaxOverrun, after the client has left. A player asks
// for the rest of a file and leaves early, so the same seek would otherwise reach the origin each time.
func (r *Reader) Abandon() {
	r.calls.Lock()
	defer r.calls.Unlock()
	t := r.transfer
	if t == nil || !r.file.IsResumable {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), MaxOverrun)
	defer cancel()
	r.file.mu.Lock()
	defer r.file.mu.Unlock()
	for ctx.Err() == nil && t.err == nil && t.isStoring && t.window.start < min(r.offset+ReadAhead, r.end) {
		_ = r.waitLocked(ctx) // the loop checks ctx
	}
}

// next waits for the byte at offset. If memory has it, next copies to p. Otherwise it opens r.part, and returns 0.
func (r *Reader) next(p []byte) (int, error) {
	for {
		switch {
		case r.offset == r.end:
			return 0, io.EOF
		case r.ctx.Err() != nil:
			return 0, r.ctx.Err()
		case r.openPart():
			return 0, nil
		}
		n, err := r.follow(p)
		if err != nil && err != io.EOF && r.ctx.Err() == nil {
			err = r.resume(err)
		}
		if n > 0 || err != nil {
			return n, err
		}
	}
}

// follow copies from the transfer's memory. If it returns neither bytes nor an error, the reader must look again.
func (r *Reader) follow(p []byte) (int, error) {
	t := r.transfer
	if t == nil {
		return 0, errElsewhere
	}
	r.file.mu.Lock()
	defer r.file.mu.Unlock()
	available := min(t.published, r.end)
	if t.isStoring {
		available = min(available, r.end-1) // so that a client that has its whole response finds that cached
	}
	switch {
	case r.isCutOff:
		return 0, ErrCutOff
	case r.offset >= t.window.start && r.offset < available:
		n := copy(p, t.window.span(r.offset, available))
		r.offset += int64(n)
		t.wake()
		return n, nil
	case t.willReachLocked(r.offset):
		return 0, r.waitLocked(r.ctx)
	case r.end == unbounded && t.err == io.EOF && r.offset == t.window.end:
		return 0, io.EOF
	case r.body != nil && r.body.Has(r.offset/partBytes): // since the caller has looked
		return 0, nil
	case t.err != nil && t.err != io.EOF && r.offset >= t.window.start:
		return 0, t.err
	}
	return 0, errElsewhere
}

// waitLocked unlocks until the transfer has changed.
func (r *Reader) waitLocked(ctx context.Context) error {
	changed := r.transfer.changed
	r.file.mu.Unlock()
	defer r.file.mu.Lock()
	select {
	case <-changed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// resume gives the reader another transfer, or returns the error that ends it. It asks the origin at most twice for
// one offset: first for all readers and the disk, and then for itself.
func (r *Reader) resume(why error) error {
	isElsewhere := why == errElsewhere
	if isElsewhere {
		why = ErrPartLost
	}
	if !r.file.IsResumable || errors.Is(why, ErrChanged) {
		return why // I51: another response may be another version
	}
	isStuck := r.transfer != nil && r.offset == r.attachedAt
	if isStuck && r.isStarter {
		wasShared := r.transfer.body != nil
		if mayWorkAlone := isElsewhere || errors.Is(why, ErrUnusable); !wasShared || !mayWorkAlone {
			return why
		}
	}
	hasOnlyEnded := isElsewhere && !r.isStarter
	r.attach(r.offset, !isStuck || hasOnlyEnded)
	return nil
}

// attach replaces the reader's transfer with one that brings the byte at offset, or with none if the disk now has that.
func (r *Reader) attach(offset int64, mayShare bool) {
	f := r.file
	mayShare = mayShare && (r.body != nil || !f.IsResumable)
	for {
		r.detach()
		stored := r.joinOrStart(offset, mayShare)
		if f.IsResumable || r.hasPartsBefore(stored) {
			return
		}
		f.mu.Lock()
		r.transfer.isJoinable = false
		f.mu.Unlock()
	}
}

// joinOrStart returns up to where the reader's new transfer has passed.
func (r *Reader) joinOrStart(offset int64, mayShare bool) (passed int64) {
	f := r.file
	f.mu.Lock()
	defer f.mu.Unlock()
	if i := slices.IndexFunc(f.transfers, func(t *transfer) bool { return mayShare && t.acceptsLocked(offset) }); i >= 0 {
		r.attachLocked(f.transfers[i])
		return r.transfer.window.start
	}
	if mayShare && f.IsResumable && r.body.Has(offset/partBytes) { // a transfer stores a part before it passes it
		return 0
	}
	isShared := mayShare && !r.origin.IsPrivate && f.table.Disk.AcceptsWrites()
	start, end := offset, r.end
	if isShared && f.IsResumable {
		start, end = offset-offset%partBytes, min(f.Length, (end-1)/partBytes*partBytes+partBytes)
	}
	r.attachLocked(f.startLocked(r.ctx, start, end, isShared, f.request(r.origin, r.body != nil && f.IsResumable)))
	r.isStarter = true
	return 0
}

// acceptsLocked reports whether a reader that needs the byte at offset should wait for this transfer.
func (t *transfer) acceptsLocked(offset int64) bool {
	if !t.file.IsResumable {
		return t.isJoinable
	}
	return t.isJoinable && t.willReachLocked(offset) && (offset-t.window.start < ReadAhead || t.ignoresRanges)
}

// hasPartsBefore checks the parts of a copy that is being written, because the reader could get them from nowhere else.
func (r *Reader) hasPartsBefore(end int64) bool {
	for index := int64(0); index*partBytes < end; index++ {
		if !hasPart(r.body, index) {
			return false
		}
	}
	return true
}

// request returns how a new transfer opens its source. With skipsStored, it asks only for the run of missing parts.
func (f *file) request(origin Origin, skipsStored bool) func(context.Context, *transfer) (Source, error) {
	return func(ctx context.Context, t *transfer) (Source, error) {
		start, end := t.window.start, t.end
		for index := start/partBytes + 1; skipsStored && index*partBytes < min(end, start+maxLookAhead); index++ {
			if hasPart(f.parts, index) {
				end = index * partBytes
			}
		}
		if end == unbounded {
			end = -1
		}
		source, err := origin.Fetch(ctx, start, end, t.body != nil)
		if errors.Is(err, ErrChanged) && origin.Changed != nil {
			f.changed.Do(func() { origin.Changed(context.WithoutCancel(ctx)) })
		}
		return source, err
	}
}

func (r *Reader) attachLocked(t *transfer) {
	r.transfer, r.attachedAt = t, r.offset
	r.isStarter, r.usedOrigin = false, true
	if !r.file.IsResumable {
		r.body = t.body
	}
	t.readers[r] = struct{}{}
	t.wake()
	if t.unclaimed != nil {
		t.unclaimed.Reset(0)
		t.unclaimed = nil
	}
}

func (r *Reader) detach() {
	if t := r.transfer; t != nil {
		r.transfer = nil
		t.detach(r)
	}
}
