package cache

import (
	"context"
	"errors"

	"github.com/cocache/cocache/runtime/loader"
)

// LoadUncached calls the loader for a key, under the namespace's load limits, without reading or
// writing either tier. It is for comparing the cache with its source. It fails if the namespace has
// no loader; other errors are those of Get.
func (c *Cache) LoadUncached(ctx context.Context, key string) (Lookup, error) {
	if c.loader == nil {
		return Lookup{}, errors.New("the namespace has no loader")
	}
	if err := c.checkKey(key); err != nil {
		return Lookup{}, err
	}
	if !c.enter() {
		return Lookup{}, ErrClosed
	}
	defer c.tasks.Done()
	if err := c.limiter.Acquire(ctx); err != nil {
		return Lookup{}, err
	}
	defer c.limiter.Release()
	var res loader.Result
	err := c.guardNew(ctx, []string{key}, func(ctx context.Context) (err error) {
		res, err = c.loader.Load(ctx, loader.Request{Key: key})
		return err
	})
	if err != nil {
		return Lookup{}, err
	}
	f, err := c.rules.Loaded(res)
	if err != nil {
		return Lookup{}, err
	}
	return Lookup{Kind: kindOf(f.State), Source: FromLoader, Value: f.Body.Payload, ContentType: f.Body.ContentType, Version: f.Version}, nil
}

// LoadUncached is [Cache.LoadUncached].
func (v *Versioned) LoadUncached(ctx context.Context, key string) (Lookup, error) {
	return v.cache.LoadUncached(ctx, key)
}
