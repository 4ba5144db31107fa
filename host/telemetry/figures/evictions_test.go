package figures_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/telemetry/figures"
)

func TestHowLongAnEvictionExplainsMisses(t *testing.T) {
	for name, c := range map[string]struct {
		quotaThen       int64
		now             *figures.Storage
		atOnce, anyTime bool
	}{
		"same quota":                {1000, &figures.Storage{MaxBytes: 1000, UsedBytes: 500}, true, true},
		"flushed":                   {1000, &figures.Storage{MaxBytes: 1000, UsedBytes: 100}, false, false},
		"raised quota":              {1000, &figures.Storage{MaxBytes: 4000, UsedBytes: 500}, true, false},
		"removed quota":             {1000, nil, true, false},
		"maxmemory":                 {0, &figures.Storage{MaxBytes: 1000}, true, false},
		"maxmemory without a quota": {0, nil, true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var r figures.Recorder
			r.Evicted(7, c.quotaThen)
			r.Evicted(0, 1) // a cleanup of expired entries
			if last := r.LastEviction(c.now); (last != nil) != c.atOnce || last != nil && last.QuotaBytes != c.quotaThen {
				t.Errorf("%s: got %+v", name, last)
			}
			time.Sleep(time.Hour)
			if last := r.LastEviction(c.now); (last != nil) != c.anyTime {
				t.Errorf("%s: an hour later, got %+v", name, last)
			}
		})
	}
}
