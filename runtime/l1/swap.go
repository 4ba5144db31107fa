package l1

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/failover"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/invalidation"
)

// Revision identifies one write of a value together with its current expiry. A key without a
// live value has the empty revision.
type Revision string

// RevisionOf returns the revision of a live value.
func RevisionOf(e *entry.Entry) Revision {
	return Revision(fmt.Sprintf("%015d", e.Until) + string(e.WriteID[:]))
}

// Swap is a write that is applied only if the key has the expected revision.
type Swap struct {
	Expected Revision
	// Value replaces the entry; its TTL and Grace are ignored. If it is nil, only the expiry changes.
	Value *Fill
	// ExpiresAt is the new expiry in Unix milliseconds on the server's clock, or entry.Never.
	// A time in the past deletes the key. If it is 0, TTL applies.
	ExpiresAt int64
	TTL       time.Duration
	// Grace is how long the value stays in Redis after its expiry.
	Grace time.Duration
}

// Swap applies s and publishes an invalidation. If the key has another revision, it changes
// nothing and returns that revision. Only a store seals its values, and may change one.
func (n *Namespace) Swap(ctx context.Context, key string, s Swap, sealed bool) (applied bool, actual Revision, err error) {
	var e written
	sent, write := time.Now(), failover.Write{Kind: invalidation.KindKey, Key: key}
	if s.Value != nil {
		write.Kind, write.ID = failover.Put, n.tokens.Next()
		if e, err = n.encode(*s.Value, write.ID, sealed); err != nil {
			return false, "", err
		}
	}
	r, err := n.writeOne(ctx, n.newPut(script.Swap, key, e, string(s.Expected), ttl(s.TTL), strconv.FormatInt(s.ExpiresAt, 10), e.state, e.tail,
		milliseconds(s.Grace), writer(sealed)))
	e.recycle(err)
	if err != nil || r.Tag == script.TagDone {
		if s.Value != nil || s.ExpiresAt != 0 && s.ExpiresAt <= r.Now { // a new expiry alone invalidates nothing
			n.remember(sent, err, write)
		}
		return err == nil, "", err
	}
	return false, Revision(r.Text(0)), r.Err()
}
