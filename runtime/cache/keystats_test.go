package cache_test

import (
	"context"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/internal/keystats"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// keyFollower is an Observer that has only samples of keys.
type keyFollower struct{ stats *keystats.Namespace }

func (keyFollower) Read(cache.Source, time.Duration) {}
func (keyFollower) Load(time.Duration)               {}
func (keyFollower) Waited(time.Duration)             {}
func (f keyFollower) KeyStats() *keystats.Namespace  { return f.stats }

func TestCausesOfMissesWithRemoteLeases(t *testing.T) {
	bubble(t, func(w *world) {
		sampler := keystats.New("a")
		stats := sampler.Open("n")
		a := w.lessor(func(o *cache.Options) {
			o.Policy.TTL = time.Minute
			o.Observer = keyFollower{stats}
		})
		for range 3 {
			a.mustFill("k", a.ticket("k"), "v")
			time.Sleep(2 * time.Minute)
		}
		sampler.Advance()
		sampler.Advance()
		if got := stats.Misses(); got["new"] != 1 || got["expired"] != 2 || got["invalidated"] != 0 {
			t.Errorf("the misses of a key that expired twice are %v", got)
		}
	})
}

func TestExpiriesOfAbsentKeysAreCounted(t *testing.T) {
	bubble(t, func(w *world) {
		sampler := keystats.New("a")
		stats := sampler.Open("n")
		a := w.instance(func(o *cache.Options) { o.Observer = keyFollower{stats} })
		a.get(t, "missing")
		time.Sleep(time.Minute)
		a.get(t, "missing")
		sampler.Advance()
		if got := stats.Summary().Details.Expiries; !got.MostlyAbsent() {
			t.Errorf("the expiries of a negative entry are %+v", got)
		}
	})
}

func TestExpiriesOfErrorResponsesCountAsAbsent(t *testing.T) {
	for name, c := range map[string]struct {
		status int
		ttl    time.Duration
		want   bool
	}{
		"404":                  {status: 404, want: true},
		"404 with its own TTL": {status: 404, ttl: 30 * time.Second},
		"200":                  {status: 200},
	} {
		t.Run(name, func(t *testing.T) {
			response, err := httpvalue.Encode(httpvalue.Meta{Status: c.status}, nil, nil, 1024)
			if err != nil {
				t.Fatal(err)
			}
			bubble(t, func(w *world) {
				sampler := keystats.New("a")
				stats := sampler.Open("n")
				a := w.instance(func(o *cache.Options) {
					o.Policy.TTL = 30 * time.Second
					o.Observer = keyFollower{stats}
					o.Loader = loader.Func(func(context.Context, loader.Request) (loader.Result, error) {
						return loader.Result{Value: response, ContentType: httpvalue.ContentType, TTL: c.ttl}, nil
					})
				})
				a.get(t, "k")
				time.Sleep(time.Minute)
				a.get(t, "k")
				sampler.Advance()
				got := stats.Summary().Details.Expiries
				if _, age := got.Typical(); age == 0 || got.MostlyAbsent() != c.want {
					t.Errorf("the expiries are %+v", got)
				}
			})
		})
	}
}
