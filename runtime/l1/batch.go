package l1

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/broadcast"
	"github.com/cocache/cocache/runtime/internal/failover"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// KeyFill is one fill or put of a batch.
type KeyFill struct {
	Key   string
	Token entry.Token // of a fill
	Fill  Fill
}

// FillOutcome is one key's part of a batch of fills.
type FillOutcome struct {
	Filled Filled
	Err    error
}

// FillAll fills keys, each under its own token, in as few round trips as the size of
// the values allows.
func (n *Namespace) FillAll(ctx context.Context, fills []KeyFill) []FillOutcome {
	outcomes, entries := make([]FillOutcome, len(fills)), make([]written, len(fills))
	send := func(t transport.Batch[script.Call]) {
		replies, errs := n.do(ctx, 0, t.Items...)
		for j, i := range t.Indexes {
			outcomes[i].Filled, outcomes[i].Err = filled(replies[j], errs[j])
			entries[i].recycle(errs[j])
			entries[i] = written{}
		}
	}
	var t transport.Batch[script.Call]
	for i, f := range fills {
		e, err := n.encode(f.Fill, f.Token, false)
		if err != nil {
			outcomes[i].Err = err
			continue
		}
		entries[i] = e
		t.Add(n.fillCall(f.Key, f.Token, f.Fill, e), i, len(f.Fill.Body.Payload)+len(f.Fill.Body.Validity.Witnesses), send)
	}
	t.Flush(send)
	return outcomes
}

// PutAll is Put of several keys, in as few round trips as the size of the values
// allows. Of two for a key only the later is sent: a pipeline may be sent in part
// once more, so it keeps no order. It answers one error per key.
func (n *Namespace) PutAll(ctx context.Context, puts []KeyFill) []error {
	return n.putAll(ctx, puts, false)
}

// PutAllSealed is PutAll for a store, whose puts are those of PutSealed.
func (n *Namespace) PutAllSealed(ctx context.Context, puts []KeyFill) []error {
	return n.putAll(ctx, puts, true)
}

// PutsInOneStep reports whether Redis applies that many puts of distinct keys at once, if they
// come from one call of PutAll or PutAllSealed. bytes is the size of their keys and values.
// Each put must also be accepted alone.
func (n *Namespace) PutsInOneStep(puts, bytes int) bool {
	conn := n.client.redis.Conn()
	return conn != nil && script.FitsOneScript(conn, puts, bytes+puts*(len(n.prefix)+entry.HeaderSize+entry.DigestSize))
}

func (n *Namespace) putAll(ctx context.Context, puts []KeyFill, sealed bool) []error {
	errs := make([]error, len(puts))
	later := make(map[string]int, len(puts))
	for i, p := range puts {
		later[p.Key] = i
	}
	ids, entries := make([]entry.Token, len(puts)), make([]written, len(puts))
	send := func(t transport.Batch[broadcast.Write]) {
		sent := time.Now()
		_, failures := n.publisher.Write(ctx, t.Items...)
		for j, err := range failures {
			i := t.Indexes[j]
			entries[i].recycle(err)
			entries[i] = written{}
			if !sealed {
				n.remember(sent, err, failover.Write{Kind: failover.Put, Key: puts[i].Key, ID: ids[i]})
			}
			outlast(err)
			errs[i] = err
		}
	}
	room := min(len(puts), keysPerTrip)
	t := transport.Batch[broadcast.Write]{Items: make([]broadcast.Write, 0, room), Indexes: make([]int, 0, room)}
	for i, p := range puts {
		if later[p.Key] != i {
			continue
		}
		ids[i] = n.tokens.Next()
		e, err := n.encode(p.Fill, ids[i], sealed)
		if err != nil {
			errs[i] = err
			continue
		}
		entries[i] = e
		t.Add(n.putWrite(p.Key, p.Fill, e), i, len(e.tail), send)
	}
	t.Flush(send)
	for i, p := range puts {
		errs[i] = errs[later[p.Key]]
	}
	return errs
}

func (n *Namespace) putWrite(key string, f Fill, e written) broadcast.Write {
	if e.digest != "" {
		return n.putIfMatchWrite(key, f, e, always)
	}
	left := ttl(f.TTL)
	if f.ExpiredFor > 0 {
		left = "-" + milliseconds(max(f.ExpiredFor, 2*time.Millisecond)) // -1 would mean forever
	}
	return n.newPut(script.Put, key, e, e.state, left, e.tail, ttl(f.Keep()))
}

// KeyContent is one reclaim of a batch.
type KeyContent struct{ Key, Content string }

// ReclaimAll is Reclaim of several keys. Each reading is Leased, or a Miss if the content
// has changed.
func (n *Namespace) ReclaimAll(ctx context.Context, keys []KeyContent, leaseTTL, tombstoneTTL time.Duration) []Outcome {
	calls, tokens := make([]script.Call, len(keys)), make([]entry.Token, len(keys))
	for i, k := range keys {
		tokens[i] = n.tokens.Next()
		calls[i] = n.reclaimCall(k.Key, k.Content, tokens[i], leaseTTL, tombstoneTTL)
	}
	outcomes := make([]Outcome, 0, len(keys))
	for r, err := range n.each(ctx, calls) {
		outcome := Outcome{Err: err}
		if r.Tag == script.TagLease {
			outcome.Reading = Reading{Kind: Leased, Token: tokens[len(outcomes)]}
		}
		outcomes = append(outcomes, outcome)
	}
	return outcomes
}

// KeyToken is one release of a batch.
type KeyToken struct {
	Key   string
	Token entry.Token
}

// ReleaseAll is Release of several keys in one round trip. It answers one error per
// key.
func (n *Namespace) ReleaseAll(ctx context.Context, releases []KeyToken) []error {
	calls := make([]script.Call, len(releases))
	for i, r := range releases {
		calls[i] = n.releaseCall(r.Key, r.Token, script.NoPause)
	}
	_, errs := n.do(ctx, 0, calls...)
	return errs
}
