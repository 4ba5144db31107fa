package cache_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

func TestCheckResult(t *testing.T) {
	p := policy.Policy{Limits: policy.Limits{MaxValueBytes: 4}}
	for cause, result := range map[string]loader.Result{
		"":                       {Status: loader.Value, Value: []byte("1")},
		"limits.max-value-bytes": {Status: loader.Value, Value: []byte("12345")},
		"codec json":             {Status: loader.Value, Value: []byte("{")},
		"content type":           {Status: loader.Value, Value: []byte("1"), ContentType: "image/png"},
		"under 1ms":              {Status: loader.Absent, TTL: time.Microsecond},
		"tags":                   {Status: loader.Absent, Tags: []string{""}},
	} {
		if err := cache.CheckResult(p, result); (err == nil) != (cause == "") || err != nil && !strings.Contains(err.Error(), cause) {
			t.Errorf("%+v: got %v, want %q", result, err, cause)
		}
	}
}
