package store

import (
	"context"

	"github.com/cocache/cocache/runtime/cache"
)

// setSizer is the part of l1.Sets that measures changes for cache.Options.Reserve.
type setSizer interface {
	AddGrowth(ctx context.Context, key string, list []string) (int64, error)
	ReplaceGrowth(ctx context.Context, key string, list []string) (int64, error)
}

// admit asks the storage quota for the bytes by which a change would grow a set.
func (s *Sets) admit(ctx context.Context, key string, op cache.Op, list []string) error {
	if op == cache.OpRemove {
		return nil
	}
	return s.write.AdmitGrowth(key, op, func() int64 {
		if in, ok := s.l1.(setSizer); ok {
			measure := in.AddGrowth
			if op == cache.OpReplace {
				measure = in.ReplaceGrowth
			}
			if growth, err := measure(ctx, key, list); err == nil {
				return growth
			}
		}
		growth := len(key) // the set's content is unknown, so count every member as new
		for _, member := range list {
			growth += len(member)
		}
		return int64(growth)
	})
}
