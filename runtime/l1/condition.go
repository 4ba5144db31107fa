package l1

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/broadcast"
	"github.com/cocache/cocache/runtime/internal/failover"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/invalidation"
)

// Match says what a key must hold for a write to be done. The zero Match is never
// fulfilled.
type Match struct {
	Digests []string // of the value; one of them will do
	Exists  bool     // any value
	Absent  bool     // none
}

// always is the condition that every key fulfils.
const always = "any"

func (m Match) text() string {
	switch {
	case m.Exists:
		return "exists"
	case m.Absent:
		return "absent"
	}
	var digests strings.Builder
	for _, d := range m.Digests {
		if len(d) == entry.DigestSize {
			digests.WriteString(d)
		}
	}
	return digests.String()
}

// Swapped is what became of a write that compared first.
type Swapped struct {
	Done    bool
	Digest  string      // of what was stored, or else of what is there
	WriteID entry.Token // that of the write; who repeats it hands it in again
}

// ReplayTTL is how long a deletion that compared first is remembered, for who repeats
// it.
const ReplayTTL = time.Minute

// PutSealed stores a value with its digest over whatever is there, and tells every
// instance.
func (n *Namespace) PutSealed(ctx context.Context, key string, f Fill) (Swapped, error) {
	return n.swap(ctx, key, f, always, entry.Token{})
}

// PutIfMatch is PutSealed if the key holds what m says. The id is that of the write that
// this one repeats, or zero.
func (n *Namespace) PutIfMatch(ctx context.Context, key string, f Fill, m Match, id entry.Token) (Swapped, error) {
	return n.swap(ctx, key, f, m.text(), id)
}

// DeleteIfMatch removes the value if it is what m says.
func (n *Namespace) DeleteIfMatch(ctx context.Context, key string, m Match, id entry.Token) (Swapped, error) {
	return n.swap(ctx, key, Fill{State: entry.Tombstone, TTL: ReplayTTL}, m.text(), id)
}

func (n *Namespace) swap(ctx context.Context, key string, f Fill, condition string, id entry.Token) (Swapped, error) {
	if id == (entry.Token{}) {
		id = n.tokens.Next()
	}
	e, err := n.encode(f, id, true)
	if err != nil {
		return Swapped{}, err
	}
	r, err := n.writeOne(ctx, n.putIfMatchWrite(key, f, e, condition))
	e.recycle(err)
	if err == nil && r.Tag == script.TagUnmatched {
		return Swapped{Digest: r.Text(0), WriteID: id}, r.Err()
	}
	return Swapped{Done: err == nil, Digest: e.digest, WriteID: id}, err
}

func (n *Namespace) putIfMatchWrite(key string, f Fill, e written, condition string) broadcast.Write {
	return n.newPut(script.PutIfMatch, key, e, condition, e.state, ttl(f.TTL), e.tail)
}

// writeOne runs one write of one key; it returns when the write can no longer begin.
func (n *Namespace) writeOne(ctx context.Context, w broadcast.Write) (script.Reply, error) {
	replies, errs := n.publisher.Write(ctx, w)
	outlast(errs[0])
	return replies[0], errs[0]
}

// writeVersion is writeOne for a write that outdates the versions below the given one. It is
// remembered even if it changes nothing, because Redis may lose the later version that it found.
func (n *Namespace) writeVersion(ctx context.Context, version uint64, w broadcast.Write) (script.Reply, error) {
	sent := time.Now()
	r, err := n.writeOne(ctx, w)
	n.remember(sent, err, failover.Write{Kind: invalidation.KindFloor, Key: w.FrameKeys[0], Version: version})
	return r, err
}

// Delete removes whatever is under the key and what is remembered of it, and tells
// every instance; existed is whether there was a value or a set.
func (n *Namespace) Delete(ctx context.Context, key string) (existed bool, err error) {
	return n.delete(ctx, key, true)
}

// DeleteCopy is Delete for a cache. It leaves a store's value as it is.
func (n *Namespace) DeleteCopy(ctx context.Context, key string) (existed bool, err error) {
	return n.delete(ctx, key, false)
}

func (n *Namespace) delete(ctx context.Context, key string, isStore bool) (existed bool, err error) {
	sent := time.Now()
	r, err := n.writeOne(ctx, n.newWrite(script.Delete, []string{key}, writer(isStore)))
	n.remember(sent, err, failover.Write{Kind: invalidation.KindPurge, Key: key})
	return yes(r, err)
}

// Evict removes a cache's value, remembers its version for a tombstoneTTL, and tells every
// instance.
func (n *Namespace) Evict(ctx context.Context, key string, tombstoneTTL time.Duration) error {
	sent := time.Now()
	_, err := n.writeOne(ctx, n.newWrite(script.Invalidate, []string{key}, "0", milliseconds(tombstoneTTL), writer(false)))
	n.remember(sent, err, failover.Write{Kind: invalidation.KindKey, Key: key})
	return err
}

// yes reads a reply whose first part is 1 or 0.
func yes(r script.Reply, err error) (bool, error) {
	if err != nil {
		return false, err
	}
	return r.Text(0) == "1", r.Err()
}

// PutIfNewer stores a value if its version is later than that of the key; if not,
// current is the key's. Where there is no value, one that equals the remembered version
// will do if equal says so. A sealed value has its digest.
func (n *Namespace) PutIfNewer(ctx context.Context, key string, f Fill, equal, sealed bool) (current uint64, err error) {
	e, err := n.encode(f, n.tokens.Next(), sealed)
	if err != nil {
		return 0, err
	}
	r, err := n.writeVersion(ctx, f.Version, n.newPut(script.PutIfNewer, key, e, ttl(f.TTL), e.tail, flag(equal), e.state[:1], ttl(f.Keep())))
	e.recycle(err)
	if err == nil && r.Tag == script.TagAlike {
		return n.alike(r, f)
	}
	return older(r, err)
}

// alike compares a value with the one that the key holds under the same version; current
// is 0 where they are the same.
func (n *Namespace) alike(r script.Reply, f Fill) (current uint64, err error) {
	content := r.Text(0)
	if err := r.Err(); err != nil {
		return 0, err
	}
	var held entry.Entry
	err = n.client.decode(&held, content, int64(len(f.Body.Payload)))
	if err != nil || held.Body != f.Body {
		return f.Version, nil // what cannot be read is another value
	}
	return 0, nil
}

func older(r script.Reply, err error) (current uint64, failure error) {
	if err != nil || r.Tag != script.TagOlder {
		return 0, err
	}
	return r.Uint(0), r.Err()
}

// DropIfNewer removes what is older than a version, which then is the least that may
// be stored; if the key is at that version or a later one, current is the key's.
func (n *Namespace) DropIfNewer(ctx context.Context, key string, version uint64, remains Remains) (existed bool, current uint64, err error) {
	r, err := n.writeVersion(ctx, version, n.newWrite(script.DropIfNewer, []string{key}, fmt.Sprintf("%020d", version),
		milliseconds(remains.TombstoneTTL), milliseconds(remains.StaleTTL), remains.writer()))
	if err == nil && r.Tag == script.TagDropped {
		existed, err = yes(r, nil)
		return existed, 0, err
	}
	current, err = older(r, err)
	return false, current, err
}
