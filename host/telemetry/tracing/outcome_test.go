package tracing

import (
	"context"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

// lateTimer is a context whose deadline has passed but whose timer has not fired yet.
type lateTimer struct{ context.Context }

func (lateTimer) Deadline() (time.Time, bool) { return time.Now().Add(-time.Millisecond), true }

func TestTimeoutOutcomeFollowsTheClock(t *testing.T) {
	if got := outcomeOf(lateTimer{t.Context()}, loader.Result{}, context.DeadlineExceeded); got != "timeout" {
		t.Errorf("outcome after the deadline = %s, want timeout", got)
	}
	if got := outcomeOf(t.Context(), loader.Result{}, context.DeadlineExceeded); got != failed {
		t.Errorf("outcome of the loader's own timeout = %s, want %s", got, failed)
	}
}
