package l1

import (
	"context"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// SizeOf returns the bytes that f would count toward a storage quota. A sealed entry has a digest.
// Tags that have no ID yet count as new keys, although they may exist.
func (n *Namespace) SizeOf(key string, f Fill, sealed bool) int64 {
	bytes := entry.Size(n.compressed(f))
	if sealed {
		bytes += entry.DigestSize
	}
	size := transport.KeySize(n.prefix+key, int64(bytes))
	for _, w := range f.Body.Validity.Witnesses.List() {
		if w.Tag && w.ID == "" { // the ID will be stored in the entry and in the tag's key
			size += transport.KeySize(n.client.tagKey(w.Namespace, w.Name), 2*int64(len(entry.Token{})))
		}
	}
	return size
}

// Sizes returns the bytes that each key now counts toward a storage quota, 0 for a missing key.
func (n *Namespace) Sizes(ctx context.Context, keys []string) ([]int64, error) {
	return transport.MeasureKeys(ctx, n.client.redis, n.keys(keys...))
}

// ReplaceGrowth returns the bytes by which Replace would grow a set. It is negative if the set would shrink.
func (s Sets) ReplaceGrowth(ctx context.Context, key string, list []string) (int64, error) {
	return transport.ReplaceGrowth(ctx, s.client.redis, s.prefix+key, list)
}

// AddGrowth returns the bytes by which Add would grow a set.
func (s Sets) AddGrowth(ctx context.Context, key string, list []string) (int64, error) {
	return transport.AddGrowth(ctx, s.client.redis, s.prefix+key, list)
}

// MeasureStorage scans Redis once and returns the bytes that each of the namespaces stores, in its
// entries and in its hidden keys ("namespace!…"). It calls pause after each page of keys, and stops
// if that fails. Keys that change during the scan may or may not be counted.
func (c *Client) MeasureStorage(ctx context.Context, namespaces []string, pause func() error) (map[string]int64, error) {
	return c.ScanStorage(ctx, namespaces, func(string, []string) {}, pause)
}

// ScanStorage is MeasureStorage that passes the keys of each page to visit, by namespace, before it
// measures them. Hidden keys are not passed.
func (c *Client) ScanStorage(ctx context.Context, namespaces []string, visit func(namespace string, keys []string), pause func() error) (map[string]int64, error) {
	return transport.SizesByNamespace(ctx, c.redis, c.opts.KeyPrefix+"{}", namespaces, visit, pause)
}
