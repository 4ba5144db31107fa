package process

import (
	"errors"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

func TestHangingStartDoesNotBlockOpen(t *testing.T) {
	for _, how := range []string{"silent", "stuck"} { // before the handshake, and in Configure
		t.Run(how, func(t *testing.T) {
			s := hostile(how)
			s.StartTimeout, s.Timeout = time.Hour, 10*time.Millisecond
			s.Late = func(err error) { t.Errorf("the start failed: %v", err) }
			_, err := mustOpen(t, s).Load(t.Context(), loader.Request{Key: "k"})
			if e, ok := errors.AsType[*loader.Error](err); !ok || e.Kind != loader.Retry {
				t.Errorf("load during the start: %v, want a retry", err)
			}
		})
	}
}

func TestLoadWaitsForBackgroundStart(t *testing.T) {
	s := hostile("banner")
	s.startGrace, s.Timeout = time.Nanosecond, time.Minute
	s.Late = func(err error) { t.Errorf("the start failed: %v", err) }
	if r, err := mustOpen(t, s).Load(t.Context(), loader.Request{Key: "k"}); err != nil || string(r.Value) != "k" {
		t.Errorf("load = %q, %v", r.Value, err)
	}
}
