package js_test

import (
	"testing"
	"time"

	"github.com/cocache/cocache/internal/sched"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
)

// The call takes longer than its timeout, but its cap keeps it paused for most of that time.
func TestPauseDoesNotCountTowardTheTimeout(t *testing.T) {
	t.Parallel()
	capped := sched.New(2).Account(sched.AccountOptions{Tenant: "tenant", MaxWait: generous, Share: sched.Share{Max: 0.05}})
	t.Cleanup(capped.Close)
	const script = `export function load() { for (const end = Date.now() + 3500; Date.now() < end; ); return "done" }`
	l := open(t, js.Spec{Name: "loader.js", Source: []byte(script), Codec: "raw", Timeout: 3 * time.Second, CPU: capped})
	if res, err := l.Load(t.Context(), loader.Request{Key: "k"}); err != nil || string(res.Value) != "done" {
		t.Errorf("got %q, %v", res.Value, err)
	}
}
