package guest

// A gap is a feature that Node.js and workerd have and cocache lacks. A library may catch its exception and continue
// with other text, so the log warns.

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

const maxGapWarnings = 16 // per program and minute

// gapWarnings limits the warnings of a script.
type gapWarnings struct {
	mu     sync.Mutex
	since  time.Time // guarded by mu
	logged []string  // guarded by mu
}

func (w *gapWarnings) allow(message string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.since) >= time.Minute {
		w.since = time.Now()
		w.logged = nil
	}
	if len(w.logged) == maxGapWarnings || slices.Contains(w.logged, message) {
		return false
	}
	w.logged = append(w.logged, message)
	return true
}

// NoteGap logs that a result may be wrong, unless it has just done so.
func (h webHost) NoteGap(message string) {
	h.lastGap = message
	warning := loader.Clean(message + ". A script that continues without it may return a wrong result")
	if h.script.Program.gapWarnings.allow(warning) {
		h.host.Log(h.ctx, slog.LevelWarn, warning)
	}
}
