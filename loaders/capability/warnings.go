package capability

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// warningInterval is how often the same warning is logged. The namespace's log keeps only recent entries.
const warningInterval = time.Minute

// warnings tells a loader's author about its requests. There must be only a bounded number of different messages.
type warnings struct {
	log *slog.Logger // nil discards them

	mu     sync.Mutex
	logged map[string]time.Time // guarded by mu
}

func (w *warnings) add(ctx context.Context, message string) {
	if w.log != nil && w.isDue(message) {
		w.log.WarnContext(ctx, message)
	}
}

func (w *warnings) isDue(message string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if last, ok := w.logged[message]; ok && time.Since(last) < warningInterval {
		return false
	}
	if w.logged == nil {
		w.logged = map[string]time.Time{}
	}
	w.logged[message] = time.Now()
	return true
}
