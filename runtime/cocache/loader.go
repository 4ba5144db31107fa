package cocache

import (
	"context"
	"errors"

	"github.com/cocache/cocache/runtime/loader"
)

// encoder turns what a typed loader returned into the runtime's result. found is false for a missing key.
type encoder[V any] interface {
	encodeResult(value V, found bool) (loader.Result, error)
}

// newLoader adapts typed functions, either of which may be nil, to the runtime's
// loader interfaces.
func newLoader[V any](codec encoder[V], load func(context.Context, string) (V, error),
	loadMany func(context.Context, []string) (map[string]V, error)) loader.Loader {
	switch {
	case loadMany != nil:
		return batchLoader[V]{singleLoader[V]{codec, load}, loadMany}
	case load != nil:
		return singleLoader[V]{codec, load}
	}
	return nil
}

type singleLoader[V any] struct {
	codec encoder[V]
	load  func(context.Context, string) (V, error)
}

func (l singleLoader[V]) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	ctx, added := collectTags(ctx)
	value, err := l.load(ctx, req.Key)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return loader.Result{}, err
	}
	found := err == nil
	tags, err := added.of(req.Key)
	if err != nil {
		return loader.Result{}, err
	}
	return l.result(value, found, tags[req.Key])
}

func (l singleLoader[V]) result(value V, found bool, tags []string) (loader.Result, error) {
	result, err := l.codec.encodeResult(value, found)
	result.Tags = tags
	return result, err
}

type batchLoader[V any] struct {
	singleLoader[V]
	loadMany func(context.Context, []string) (map[string]V, error)
}

func (l batchLoader[V]) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	if l.load != nil {
		return l.singleLoader.Load(ctx, req)
	}
	outcomes, err := l.LoadAll(ctx, []loader.Request{req})
	if err != nil {
		return loader.Result{}, err
	}
	return outcomes[0].Result, outcomes[0].Err
}

func (l batchLoader[V]) LoadAll(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
	keys := make([]string, len(reqs))
	for i, req := range reqs {
		keys[i] = req.Key
	}
	ctx, added := collectTags(ctx)
	values, err := l.loadMany(ctx, keys)
	if errors.Is(err, ErrNotFound) { // readers would conclude that every key of the batch is missing
		return nil, errors.New("LoadMany returned ErrNotFound; omit missing keys from its result instead")
	}
	if err != nil {
		return nil, err
	}
	tags, err := added.of(keys...)
	if err != nil {
		return nil, err
	}
	outcomes := make([]loader.Outcome, len(reqs))
	for i, req := range reqs {
		value, found := values[req.Key]
		outcomes[i].Result, outcomes[i].Err = l.result(value, found, tags[req.Key])
	}
	return outcomes, nil
}
