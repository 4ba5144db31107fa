package cocache_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cocache"
	"github.com/cocache/cocache/tests/capture"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/decoy"
)

func TestRegionLogsWrites(t *testing.T) {
	redis := redistest.Start(t)
	url := "redis://" + redis.Addr
	warns := func() bool {
		var log capture.Buffer
		client := must(cocache.Open(ctx, cocache.Options{URL: url, CommandTimeout: time.Minute, Logger: slog.New(slog.NewTextHandler(&log, nil))}))
		wantError(t, client.Close(), nil)
		return strings.Contains(log.String(), "set Options.Region")
	}
	wantEqual(t, warns(), false)

	client := open(t, cocache.Options{URL: url, Region: "eu"})
	for mode, want := range map[string][2]bool{"": {true, true}, "writes": {true, true}, "deletes": {false, true}, "off": {false, false}} {
		c := must(cocache.NewCache(ctx, client, "mode"+mode, nil, &cocache.CacheOptions[int]{CrossRegion: mode}))
		ctx, position := cocache.WithPosition(ctx)
		wantError(t, c.Put(ctx, "k", 1), nil)
		afterPut := position()
		wantError(t, c.Invalidate(ctx, "k"), nil)
		wantEqual(t, [2]bool{afterPut != "", position() != afterPut}, want)
		if id, ok := strings.CutPrefix(position(), "eu:"); want[1] && (!ok || !strings.Contains(redis.Do(t, "XRANGE", "cocache:{}!region:log", id, id), "mode"+mode)) {
			t.Errorf("position %q is not that of a record of the cache", position())
		}
	}
	wantEqual(t, warns(), true)
}

func TestRegionOptionsAreChecked(t *testing.T) {
	url := "redis://" + decoy.Address(t)
	for message, opts := range map[string]cocache.Options{
		"requires a URL":    {Region: "eu"},
		"requires a Region": {URL: url, RegionLogLength: 1000},
		"at least 1048576":  {URL: url, Region: "eu", RegionLogMaxBytes: 1000},
		"at least 100":      {URL: url, Region: "eu", RegionLogLength: -1},
		`Region "EU"`:       {URL: url, Region: "EU"},
	} {
		wantMessage(t, errOf(cocache.Open(ctx, opts)), message)
	}
	_, err := cocache.NewCache(ctx, open(t, cocache.Options{}), "users", nil, &cocache.CacheOptions[int]{CrossRegion: "all"})
	wantMessage(t, err, `invalid CrossRegion "all"`)
}
