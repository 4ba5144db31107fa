package guest

import (
	"log/slog"

	"github.com/cocache/cocache/runtime/loader"
)

// Warn writes a warning of the platform to the namespace's log. A script that replaces console cannot suppress it.
func (h webHost) Warn(message string) { h.host.Log(h.ctx, slog.LevelWarn, loader.Clean(message)) }
