package httpresult

import (
	"net/http"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

func TestWhatIsStored(t *testing.T) {
	for _, c := range []struct {
		status       int
		cacheControl string
		ttl          time.Duration
		stored       bool
	}{
		{200, "max-age=0", 0, true}, {404, "", 0, true}, {301, "", 0, true},
		{500, "", 0, false}, {429, "", 0, false}, {408, "", 0, false}, {200, "max-age=5, Private", 0, false}, {200, "no-store", 0, false},
		{503, "no-store", time.Second, true},
	} {
		r, err := Response{Status: c.status, Header: http.Header{"Cache-Control": {c.cacheControl}}}.Result(loader.Result{TTL: c.ttl}, 0)
		if err != nil || r.NoStore == c.stored || r.TTL != c.ttl {
			t.Errorf("%+v: %+v, %v", c, r, err)
		}
	}
}

// FuzzParse checks that a module's message either fails or gives a value that the cache accepts.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"200\n\n", "404\na: 1\nSet-Cookie:x\n\nbody\n\n", "200\na\n\n", "x\n\n", "200\nage: 7\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, message []byte) {
		response, err := Parse(message)
		if err != nil {
			return
		}
		if r, err := response.Result(loader.Result{}, 1<<20); err == nil {
			if err := httpvalue.Check(string(r.Value)); err != nil {
				t.Error(err)
			}
		}
	})
}
