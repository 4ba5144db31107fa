package respapi

import (
	"context"
	"time"

	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/respapi/resp"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/policy"
)

// read reads one value.
func (k *call) read() (reply, error) {
	found, err := k.space.Reader.Get(k.ctx, k.key)
	if err := useContent(&found, err); err != nil {
		return nil, k.readFault(k.space, err)
	}
	kind := found.Kind
	shared, ok := k.holder.HoldValue(k.key, found.Value, buffers.Essential)
	if !ok {
		return nil, errNoRoom
	}
	k.sight = sight{found.Source, kind}
	if k.cmd == k.server.get {
		k.served = len(shared)
	}
	return func(w *resp.Writer) { k.cmd.shows(w, kind, shared) }, nil
}

// useContent reduces an HTTP response to its body, which this protocol passes on as bytes. It returns
// the error of the read, or else its own.
func useContent(found *cache.Lookup, err error) error {
	if err == nil && found.ContentType == httpvalue.ContentType {
		*found, err = found.Content(policy.Raw)
	}
	return err
}

// value is what GET shows.
func value(w *resp.Writer, kind cache.Kind, text string) {
	if kind == cache.Value {
		w.Bulk(text)
	} else {
		w.Null()
	}
}

// length is what STRLEN shows.
func length(w *resp.Writer, _ cache.Kind, text string) { w.Int(len(text)) }

// values reads several values.
func (k *call) values(p part) []outcome {
	all := make([]outcome, len(p.keys))
	items := p.space.Reader.GetAll(k.ctx, p.keys)
	for i := range items {
		found := &items[i].Lookup
		if err := useContent(found, items[i].Err); err != nil {
			all[i].Err = k.readFault(p.space, err)
		}
		all[i].kind, all[i].value = found.Kind, found.Value
	}
	return all
}

// allValues answers them in their order.
func allValues(all []outcome) reply {
	return func(w *resp.Writer) {
		w.Array(len(all))
		for _, o := range all {
			value(w, o.kind, o.value)
		}
	}
}

// total answers a sum.
func total(all []outcome) reply {
	sum := 0
	for _, o := range all {
		sum += o.count
	}
	return number(sum)
}

func number(n int) reply { return func(w *resp.Writer) { w.Int(n) } }

// peek looks for a key without a load. What is held has a value, and a life of 0 when it is
// held by this process alone.
func (k *call) peek(space *directory.Namespace, key string) (held bool, left time.Duration, err error) {
	var at interface {
		Peek(ctx context.Context, key string) (cache.Lookup, error)
	} = space.Reader
	if space.Sets != nil {
		at = space.Sets
	}
	found, err := at.Peek(k.ctx, key)
	if err != nil {
		return false, 0, k.fault(space, err)
	}
	found, unusable := found.Content(policy.Raw)
	return unusable == nil && found.Kind == cache.Value, found.TTL, nil
}

func (k *call) exists(p part) []outcome {
	all := make([]outcome, len(p.keys))
	spread(len(p.keys), func(i int) {
		held, _, err := k.peek(p.space, p.keys[i])
		if all[i].Err = err; held {
			all[i].count = 1
		}
	})
	return all
}

func (k *call) pttl() (reply, error) { return k.rest(time.Millisecond) }
func (k *call) ttl() (reply, error)  { return k.rest(time.Second) }

// rest answers what is left of a value's life, rounded as Redis does it.
func (k *call) rest(unit time.Duration) (reply, error) {
	held, left, err := k.peek(k.space, k.key)
	switch {
	case err != nil:
		return nil, err
	case !held:
		return number(-2), nil
	case left == cache.Forever:
		return number(-1), nil
	}
	return number(int(left.Truncate(time.Millisecond).Round(unit) / unit)), nil
}
