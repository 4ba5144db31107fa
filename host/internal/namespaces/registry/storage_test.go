package registry

import (
	"testing"

	"github.com/cocache/cocache/host/telemetry/figures"
)

func TestEvictionsNeedNoQuotaAndOutliveReloads(t *testing.T) {
	staged(t, []string{"site: {}", "other: {}"}, func(f fixture) {
		f.CountEvicted("site", 100)
		for _, settings := range []string{"ttl: 1m", "storage: { max-bytes: 2MiB }", "ttl: 2m"} {
			f.apply("site: { "+settings+" }", "other: {}")
			v := f.mustAcquire("site")
			got, last := v.entry.figures(), v.LastEviction()
			v.Release()
			if figures.CountsOf(got).EvictedBytes != 100 || got.Storage != nil && got.Storage.EvictedBytes != 100 || last == nil || last.QuotaBytes != 0 {
				t.Errorf("with %s: %d bytes, the storage %+v and the eviction %+v", settings, got.EvictedBytes, got.Storage, last)
			}
		}
		v := f.mustAcquire("other")
		defer v.Release()
		if last := v.LastEviction(); last != nil {
			t.Errorf("another cache has the eviction %+v", last)
		}
	})
}
