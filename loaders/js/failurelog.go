package js

// While a script's calls keep failing, such as during an outage of its origin, a warning for each failed request would
// flood the log, which reports the failed loads already. Those warnings are then held back until a call succeeds.

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/loaders/capability"
)

// maxLoggedFailures is the number of consecutive failed calls from which warnings are held back.
const maxLoggedFailures = 16

// failureStreak counts a loader's consecutive failed calls.
type failureStreak struct{ calls atomic.Int64 }

// hold diverts the warnings of h if the streak is long, and otherwise returns nil.
func (s *failureStreak) hold(h *host) *heldLines {
	if s.calls.Load() < maxLoggedFailures {
		return nil
	}
	held := new(heldLines)
	h.fetch.Log = capability.NewLog(slog.New(held), 0)
	return held
}

// end counts a call, and logs the warnings of one that has succeeded. held may be nil.
func (s *failureStreak) end(ctx context.Context, err error, held *heldLines, log *capability.Log) {
	if err != nil {
		s.calls.Add(1)
		return
	}
	if s.calls.Load() > 0 {
		s.calls.Store(0)
	}
	if held != nil {
		for _, text := range held.take() {
			log.Line(ctx, slog.LevelWarn, text)
		}
	}
}

// heldLines is a slog.Handler that keeps the messages.
type heldLines struct {
	mu    sync.Mutex
	texts []string // guarded by mu
}

func (h *heldLines) Enabled(context.Context, slog.Level) bool { return true }
func (h *heldLines) WithAttrs([]slog.Attr) slog.Handler       { return h }
func (h *heldLines) WithGroup(string) slog.Handler            { return h }

func (h *heldLines) Handle(_ context.Context, r slog.Record) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.texts = append(h.texts, r.Message)
	return nil
}

func (h *heldLines) take() (texts []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	texts, h.texts = h.texts, nil
	return texts
}
