package js

import (
	"errors"
	"log/slog"
	"slices"
	"testing"

	"github.com/cocache/cocache/loaders/capability"
)

func TestAFailingScriptLogsOnlyTheFailedRequestsOfCallsThatSucceed(t *testing.T) {
	var streak failureStreak
	var logged heldLines
	errDown := errors.New("the origin is down")
	call := func(result error) []string {
		log := capability.NewLog(slog.New(&logged), 0)
		h := &host{fetch: &capability.FetchBudget{Log: log}}
		held := streak.hold(h)
		h.fetch.Log.Failure(t.Context(), "fetch", errDown)
		streak.end(t.Context(), result, held, log)
		return logged.take()
	}
	warning := []string{"fetch failed: the origin is down"}
	for i := range maxLoggedFailures {
		if got := call(errDown); !slices.Equal(got, warning) {
			t.Fatalf("failure %d logs %q", i, got)
		}
	}
	if got := call(errDown); got != nil {
		t.Errorf("a further failure logs %q", got)
	}
	for _, result := range []error{nil, errDown} {
		if got := call(result); !slices.Equal(got, warning) {
			t.Errorf("the call with the result %v logs %q", result, got)
		}
	}
}
