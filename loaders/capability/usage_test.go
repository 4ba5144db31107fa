package capability

import (
	"maps"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

func TestMeasure(t *testing.T) {
	home := newMirror(t, httptest.NewServer)
	fetch := newFetcher(t, FetchConfig{Origins: []string{home.URL}, Networks: loopback})
	ctx, usage := Measure(t.Context())
	var calls sync.WaitGroup
	for i := range 4 {
		calls.Go(func() {
			Spend(ctx, 100, int64(i))
			if _, err := fetch.Begin().Do(ctx, FetchRequest{URL: home.URL}); err != nil {
				t.Error(err)
			}
		})
	}
	calls.Wait()
	Spend(t.Context(), 1, 1000) // nobody measures this one
	if _, err := fetch.Begin().Do(ctx, FetchRequest{URL: forbidden(t)}); err == nil {
		t.Error("a request that is not allowed was sent")
	}
	got := usage.Cost()
	if want := map[string]int{strings.TrimPrefix(home.URL, "http://"): 4}; got.Fuel != 400 || got.Memory != 3 || !maps.Equal(got.Requests, want) {
		t.Errorf("%+v, want fuel 400, memory 3 and requests %v", got, want)
	}
}
