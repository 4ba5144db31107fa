package l1

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/entry"
)

// Bounds of what is sent or asked for in one round trip: each has a command
// timeout to itself.
const (
	keysPerTrip  = 512
	bytesPerTrip = 1 << 20 // of values sent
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

// trip is the part of a batch that is sent at once.
type trip[T any] struct {
	items []T
	at    []int // where each stands in the batch
	bytes int
}

// add adds an item, sending what is gathered first when there is no more room.
func (t *trip[T]) add(item T, at, size int, send func(trip[T])) {
	if len(t.items) == keysPerTrip || t.bytes+size > bytesPerTrip {
		t.end(send)
	}
	t.items, t.at, t.bytes = append(t.items, item), append(t.at, at), t.bytes+size
}

// end sends what is gathered.
func (t *trip[T]) end(send func(trip[T])) {
	if len(t.items) > 0 {
		send(*t)
	}
	*t = trip[T]{}
}

// FillAll fills keys, each under its own token, in as few round trips as the size of
// the values allows.
func (n *Namespace) FillAll(ctx context.Context, fills []KeyFill) []FillOutcome {
	outcomes := make([]FillOutcome, len(fills))
	send := func(t trip[call]) {
		replies, errs := n.do(ctx, 0, t.items...)
		for j, i := range t.at {
			outcomes[i].Filled, outcomes[i].Err = filled(replies[j], errs[j])
		}
	}
	var t trip[call]
	for i, f := range fills {
		call, err := n.fillCall(f.Key, f.Token, f.Fill)
		if err != nil {
			outcomes[i].Err = err
			continue
		}
		t.add(call, i, len(f.Fill.Body.Payload), send)
	}
	t.end(send)
	return outcomes
}

// PutAll is Put of several keys, in as few round trips as the size of the values
// allows. Of two for a key only the later is sent: a pipeline may be sent in part
// once more, so it keeps no order. It answers one error per key.
func (n *Namespace) PutAll(ctx context.Context, puts []KeyFill) []error {
	errs := make([]error, len(puts))
	later := make(map[string]int, len(puts))
	for i, p := range puts {
		later[p.Key] = i
	}
	send := func(t trip[telling]) {
		_, failures := n.write(ctx, t.items...)
		for j, err := range failures {
			outlast(err)
			errs[t.at[j]] = err
		}
	}
	var t trip[telling]
	for i, p := range puts {
		if later[p.Key] != i {
			continue
		}
		e, err := n.encode(p.Fill, n.tokens.Next(), false)
		if err != nil {
			errs[i] = err
			continue
		}
		t.add(telling{script: putScript, names: []string{p.Key},
			args: []string{e.state, ttl(p.Fill.TTL), e.tail, ttl(p.Fill.Keep())}}, i, len(e.tail), send)
	}
	t.end(send)
	for i, p := range puts {
		errs[i] = errs[later[p.Key]]
	}
	return errs
}

// KeyContent is one reclaim of a batch.
type KeyContent struct{ Key, Content string }

// ReclaimAll is Reclaim of several keys. Each reading is Leased, or a Miss if the content
// has changed.
func (n *Namespace) ReclaimAll(ctx context.Context, keys []KeyContent, leaseTTL, tombstoneTTL time.Duration) []Outcome {
	calls, tokens := make([]call, len(keys)), make([]entry.Token, len(keys))
	for i, k := range keys {
		tokens[i] = n.tokens.Next()
		calls[i] = n.reclaimCall(k.Key, k.Content, tokens[i], leaseTTL, tombstoneTTL)
	}
	outcomes := make([]Outcome, len(keys))
	n.each(ctx, calls, func(i int, r reply, err error) {
		if outcomes[i].Err = err; r.tag == tagLease {
			outcomes[i].Reading = Reading{Kind: Leased, Token: tokens[i]}
		}
	})
	return outcomes
}

// each runs calls that have small replies, keysPerTrip in a round trip.
func (n *Namespace) each(ctx context.Context, calls []call, visit func(i int, r reply, err error)) {
	for start := 0; start < len(calls); start += keysPerTrip {
		replies, errs := n.do(ctx, 0, calls[start:min(start+keysPerTrip, len(calls))]...)
		for i, r := range replies {
			visit(start+i, r, errs[i])
		}
	}
}

// KeyToken is one release of a batch.
type KeyToken struct {
	Key   string
	Token entry.Token
}

// ReleaseAll is Release of several keys in one round trip. It answers one error per
// key.
func (n *Namespace) ReleaseAll(ctx context.Context, releases []KeyToken) []error {
	calls := make([]call, len(releases))
	for i, r := range releases {
		calls[i] = n.releaseCall(r.Key, r.Token, forGood)
	}
	_, errs := n.do(ctx, 0, calls...)
	return errs
}
