package gateway

import (
	"log/slog"
	"strings"
)

// maxLoggedBytes bounds each text that the client chose.
const maxLoggedBytes = 1024

// logAccess writes the request's line. It leaves out the query, which often holds credentials.
func (x *exchange) logAccess() {
	clip := func(text string) string { return text[:min(len(text), maxLoggedBytes)] }
	x.Log.LogAttrs(x.Request.Context(), slog.LevelInfo, "request",
		slog.String("client", x.clientAddress()),
		slog.String("method", clip(x.Request.Method)),
		slog.String("host", clip(x.Request.Host)),
		slog.String("path", clip(x.Request.URL.EscapedPath())),
		slog.Int("status", x.Status()),
		slog.Int64("bytes", x.bodyBytes),
		slog.Duration("took", x.Elapsed()),
		slog.String("namespace", x.Acquired),
		slog.String("cache", clip(strings.Join(x.cacheStatus, ", "))),
		slog.String("requestId", x.ID()))
}
