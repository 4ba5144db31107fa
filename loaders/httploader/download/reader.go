package download

// This file is one client's side of a body.

import (
	"context"
	"io"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/bodystore"
)

// Reader reads a range of a body. It must be closed, which may interrupt Begin and Read.
type Reader struct {
	file   *file
	origin Origin
	ctx    context.Context
	cancel context.CancelFunc
	length int64

	calls    sync.Mutex      // held during a call; guards the following
	body     *bodystore.Body // where its parts are; nil if it uses no disk
	isCopy   bool            // body is a complete copy, and the reader's own handle
	part     *os.File        // has the byte at offset; may be nil
	partEnd  int64
	missing  int64 // the first offset that the disk lacked at Select
	transfer *transfer
	// attachedAt is the reader's offset when it got the transfer.
	attachedAt int64
	isStarter  bool // its request has caused the transfer
	usedOrigin bool // it has had a transfer
	isClosed   bool

	// Guarded by file.mu. Only the reader changes offset and end, so it reads them without the lock.
	offset, end int64
	heldUp      time.Duration // how long others have waited for it
	isCutOff    bool
}

// Open returns a reader for b. The end of ctx ends its waits. Call Select, then Begin if the disk lacks something, and then read.
func (t *Table) Open(ctx context.Context, b Body, origin Origin) *Reader {
	r := t.newReader(ctx, b, origin)
	if b.IsResumable {
		return r
	}
	if complete, length := t.Disk.CompleteCopy(b.ID); complete != nil {
		r.body, r.isCopy = complete, true
		r.length, r.end = length, length
	}
	return r
}

func (t *Table) newReader(ctx context.Context, b Body, origin Origin) *Reader {
	ctx, cancel := context.WithCancel(ctx)
	f := t.acquire(b)
	return &Reader{file: f, origin: origin, ctx: ctx, cancel: cancel, length: b.Length, end: b.end(), body: f.parts}
}

// Length returns that of the whole body, or -1 if it is unknown.
func (r *Reader) Length() int64 { return r.length }

// CanSeek reports whether Select accepts less than the whole body.
func (r *Reader) CanSeek() bool { return r.file.IsResumable || r.isCopy }

// OriginIgnoresRanges reports whether a running transfer has shown that.
func (r *Reader) OriginIgnoresRanges() bool {
	r.file.mu.Lock()
	defer r.file.mu.Unlock()
	for _, t := range r.file.transfers {
		if t.ignoresRanges {
			return true
		}
	}
	return false
}

// Select limits the reader to length bytes from start, and reports whether the disk has them all. length is -1 for a
// whole body of unknown length.
func (r *Reader) Select(start, length int64) (isOnDisk bool) {
	if length >= 0 {
		r.offset, r.end = start, start+length
	}
	if r.isCopy || r.offset == r.end {
		return true
	}
	r.missing = r.offset
	if !r.openPart() { // which notices a disk that has been emptied
		return false
	}
	r.missing = r.partEnd
	for r.missing < r.end && r.body.Has(r.missing/partBytes) {
		r.missing += partBytes
	}
	return r.missing >= r.end
}

// StartsOnDisk reports whether Select has found the first byte there.
func (r *Reader) StartsOnDisk() bool { return r.part != nil }

// UsedOrigin reports whether the reader has needed more than the disk so far.
func (r *Reader) UsedOrigin() bool { return r.usedOrigin }

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	r.calls.Lock()
	defer r.calls.Unlock()
	for {
		n, err := r.next(p)
		if r.part == nil || err != nil {
			return n, err
		}
		n, err = r.part.ReadAt(p[:min(int64(len(p)), r.partEnd-r.offset)], r.offset%partBytes)
		r.advanceInPart(int64(n), err != nil)
		if n > 0 {
			return n, nil
		}
	}
}

// ClientError wraps the error of Send's writer.
type ClientError struct{ error }

var copyBuffers = sync.Pool{New: func() any { return new([smallWindow]byte) }}

// Send writes the selected bytes to w, except for the last partsLeft parts. It passes the parts as files, so that w can
// use sendfile, and flushes w before it waits.
func (r *Reader) Send(w http.ResponseWriter, partsLeft int64) error {
	r.calls.Lock()
	defer r.calls.Unlock()
	buffer, _ := copyBuffers.Get().(*[smallWindow]byte)
	defer copyBuffers.Put(buffer)
	for r.end-r.offset > partsLeft*partBytes {
		if !r.openPart() {
			_ = http.NewResponseController(w).Flush() // a failure shows at the next write
		}
		n, err := r.next(buffer[:])
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case r.part == nil:
			_, err = w.Write(buffer[:n])
		default:
			err = r.sendPart(w, buffer[:])
		}
		if err != nil {
			return ClientError{err}
		}
	}
	return nil
}

func (r *Reader) sendPart(w io.Writer, buffer []byte) (err error) {
	var sent int64
	wanted := r.partEnd - r.offset
	if _, seekErr := r.part.Seek(r.offset%partBytes, io.SeekStart); seekErr == nil {
		sent, err = io.CopyBuffer(w, &io.LimitedReader{R: r.part, N: wanted}, buffer)
	}
	r.advanceInPart(sent, sent < wanted)
	return err
}

// advanceInPart follows a read of the open part. One that has failed or was truncated is opened, and so verified, again.
func (r *Reader) advanceInPart(n int64, hasFailed bool) {
	r.file.mu.Lock()
	r.offset += n
	r.file.mu.Unlock()
	if r.offset < r.partEnd && !hasFailed {
		return
	}
	_ = r.part.Close()
	r.part = nil
	if hasFailed && n == 0 && hasPart(r.body, r.offset/partBytes) { // the store sees no fault, so this would repeat
		r.leaveDisk()
	}
	if r.transfer != nil {
		r.transfer.wake()
	}
}

// openPart reports whether the disk has the byte at offset, whose part is then open.
func (r *Reader) openPart() bool {
	index := r.offset / partBytes
	if r.part != nil || r.body == nil || !r.body.Has(index) {
		return r.part != nil
	}
	part, size := r.body.Open(index)
	switch end := index*partBytes + size; {
	case part != nil && r.offset < end:
		r.part, r.partEnd = part, min(end, r.end)
	case part != nil: // the end of a body of unknown length
		_ = part.Close()
		r.leaveDisk()
	case r.body.Has(index): // for example, the process has no file descriptors left
		r.leaveDisk()
	}
	return r.part != nil
}

func (r *Reader) leaveDisk() {
	if r.isCopy {
		r.body.Close()
	}
	r.body, r.isCopy = nil, false
}

// Close implements io.Closer.
func (r *Reader) Close() error {
	r.cancel()
	r.calls.Lock()
	defer r.calls.Unlock()
	if r.isClosed {
		return nil
	}
	r.isClosed = true
	if r.part != nil {
		_ = r.part.Close()
		r.part = nil
	}
	r.leaveDisk()
	r.detach()
	r.file.release()
	return nil
}
