package buffers

import (
	"context"
	"sync"
	"time"
)

// uncountedInLine takes the place of Uncounted for an answer that is written after others of its
// connection, because a pipeline has many of them.
const uncountedInLine = 2 << 10

// Holder keeps room for one answer until that has been written. It is safe for concurrent use, and
// its owner must call End. A nil Holder counts and refuses nothing.
//
// Whatever builds the answer calls [Count] as it grows, and whatever writes it first calls Hold or
// HoldValue. If one of them refuses, the listener drops the answer, calls Wait, and builds it again.
type Holder struct {
	share  Share
	client *Client // may be nil

	mu       sync.Mutex   // guards the following fields
	previous *Holder      // may be nil
	room     *reservation // nil until the answer needs some
	size     int64        // of the answer so far
	wanted   int64        // the room to wait for; 0 unless the answer was refused
	key      string       // of the value that was refused, if it was one
	deadline time.Time    // for all its waits; zero until the first
	watch    watch
	done     chan struct{} // nil until a later answer waits for it
	ended    bool
}

// NewHolder returns a Holder for an answer to a client, which may be nil. previous is the Holder of
// the answer that its connection writes before this one, or nil.
func NewHolder(s Share, c *Client, previous *Holder) *Holder {
	return &Holder{share: s, client: c, previous: previous}
}

type holderKey struct{}

// WithHolder returns the context for building the answer of h.
func WithHolder(ctx context.Context, h *Holder) context.Context {
	return context.WithValue(ctx, holderKey{}, h)
}

// HolderOf returns the Holder of a context, or nil.
func HolderOf(ctx context.Context) *Holder {
	h, _ := ctx.Value(holderKey{}).(*Holder)
	return h
}

// Count adds a part of an answer that is being built to the Holder of ctx. If it reports false, the
// answer will be dropped, so the caller should stop and return any error. It must precede a copy of
// shared memory, which many readers could otherwise make at once. Negative bytes correct an estimate.
func Count(ctx context.Context, bytes int) bool {
	h := HolderOf(ctx)
	if h == nil {
		return true
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.size += int64(bytes)
	if !h.takeLocked(Essential) {
		h.wanted = 2 * h.size // more may follow
	}
	return h.wanted == 0
}

// SizeOf returns the memory of a list.
func SizeOf(list []string) int {
	const header = 16
	size := header * len(list)
	for _, text := range list {
		size += len(text)
	}
	return size
}

// Hold counts the complete answer in place of its parts, and reports whether it may be written.
func (h *Holder) Hold(bytes int, claim Claim) bool {
	if h == nil {
		return true
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.holdLocked(int64(bytes), claim)
}

// HoldValue is Hold for an answer that is a key's value. A value counts once, however many clients
// read it, so the caller must send the result instead of its own copy.
func (h *Holder) HoldValue(key, data string, claim Claim) (shared string, ok bool) {
	if h == nil || h.share.Budget == nil || len(data) <= Uncounted {
		return data, h.Hold(len(data), claim)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.wanted > 0 || h.ended {
		return data, h.wanted == 0
	}
	if r := h.share.Budget.join(valueKey{h.share.Tenant, key}, data, h.isAnonymous(), !h.deadline.IsZero()); r != nil {
		h.setRoomLocked(r)
		if h.client != nil && len(data) > maxMedium {
			h.client.Conn.LimitBuffering()
		}
		return r.data, true
	}
	if !h.holdLocked(int64(len(data)), claim) {
		h.key = key
		return "", false
	}
	h.share.Budget.offer(h.room, key, data)
	return data, true
}

func (h *Holder) holdLocked(size int64, claim Claim) bool {
	if h.wanted > 0 {
		return false
	}
	h.size = size
	if !h.takeLocked(claim) {
		h.wanted = size
		return false
	}
	h.shrinkLocked()
	return true
}

// takeLocked takes room for h.size without waiting.
func (h *Holder) takeLocked(claim Claim) bool {
	if h.wanted > 0 {
		return false
	}
	if h.ended || h.share.Budget == nil || h.size <= uncountedInLine {
		return true
	}
	// Only the first answer of a connection may exceed the share, or it could wait for a later one.
	isFirst := h.previous.hasEnded()
	if isFirst && h.size <= Uncounted {
		return true
	}
	return h.share.Budget.grow(h.roomLocked(), h.size, claim, isFirst && claim == Essential)
}

// shrinkLocked returns the room that the answer does not need.
func (h *Holder) shrinkLocked() {
	if h.size <= uncountedInLine {
		h.setRoomLocked(nil)
	} else if h.room != nil {
		h.share.Budget.shrink(h.room, h.size)
	}
}

func (h *Holder) isAnonymous() bool { return h.client != nil && h.client.Anonymous }

func (h *Holder) roomLocked() *reservation {
	if h.room == nil {
		h.setRoomLocked(&reservation{audience: audience{h.share.Tenant, class{anonymous: h.isAnonymous()}}, users: 1})
	}
	return h.room
}

func (h *Holder) setRoomLocked(r *reservation) {
	if h.room != nil {
		h.share.Budget.leave(h.room)
	}
	h.room = r
	if r != nil {
		h.startWatchLocked()
	}
}

// Refused reports whether the answer must be dropped.
func (h *Holder) Refused() bool {
	if h == nil {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.wanted > 0
}

// Drop returns the room of an answer that will not be written, and forgets a refusal. It returns
// the room that was refused.
func (h *Holder) Drop() (wanted int64) {
	if h == nil {
		return 0
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	wanted = h.wanted
	h.size, h.wanted = 0, 0
	h.setRoomLocked(nil)
	return wanted
}

// Wait drops a refused answer, and waits for the room to build it again. Its error is a *FullError,
// or the cause of ctx.
func (h *Holder) Wait(ctx context.Context) error {
	wanted := h.Drop()
	err := h.Reserve(ctx, wanted)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.size = 0
	return err
}

// Reserve is like Count, but waits for room. It is for a part that would be expensive to build again.
func (h *Holder) Reserve(ctx context.Context, bytes int64) error {
	h.mu.Lock()
	h.size += bytes
	ok := h.takeLocked(Essential)
	refused := h.wanted > 0
	previous := h.previous
	h.mu.Unlock()
	if ok {
		return nil
	}
	_, limit := h.share.Budget.Usage()
	if refused {
		return &FullError{limit}
	}
	// The earlier answers have their own deadlines, and their client decides how fast it takes them.
	if err := previous.awaitEnd(ctx); err != nil {
		return err
	}
	w, deadline := h.beginWait()
	if w == nil {
		return nil
	}
	ctx, cancel := context.WithDeadlineCause(ctx, deadline, &FullError{limit})
	defer cancel()
	if !h.share.Budget.await(ctx, w) {
		return context.Cause(ctx)
	}
	return nil
}

// beginWait returns nil if the answer, which is now the first of its connection, needs none.
func (h *Holder) beginWait() (_ *waiter, deadline time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.size <= Uncounted {
		return nil, deadline
	}
	if h.deadline.IsZero() {
		h.deadline = time.Now().Add(MaxWait)
	}
	w := &waiter{room: h.roomLocked(), size: h.size, key: h.key}
	h.key = ""
	return w, h.deadline
}

// Return undoes Reserve for some of its bytes.
func (h *Holder) Return(bytes int64) {
	if bytes > 0 {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.size -= bytes
		h.shrinkLocked()
	}
}

// End returns the room. It may be called again, but not during Wait or Reserve.
func (h *Holder) End() {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.done != nil && !h.ended {
		close(h.done)
	}
	h.ended, h.previous = true, nil
	h.watch.stop()
	h.setRoomLocked(nil)
}

func (h *Holder) hasEnded() bool {
	if h == nil {
		return true
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.ended
}

func (h *Holder) awaitEnd(ctx context.Context) error {
	if h == nil {
		return nil
	}
	h.mu.Lock()
	if h.done == nil {
		h.done = make(chan struct{})
	}
	done, ended := h.done, h.ended
	h.mu.Unlock()
	if ended {
		return nil
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
