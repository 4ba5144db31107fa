package gateway

import (
	"log/slog"
	"strings"
	"time"
)

// maxLoggedBytes bounds each text that the client chose.
const maxLoggedBytes = 1024

// logAccess writes the request's line. It leaves out the query, which often holds credentials.
func (x *exchange) logAccess() {
	clip := func(text string) string { return text[:min(len(text), maxLoggedBytes)] }
	x.Log.LogAttrs(x.r.Context(), slog.LevelInfo, "request",
		slog.String("client", x.clientAddress()),
		slog.String("method", clip(x.r.Method)),
		slog.String("host", clip(x.r.Host)),
		slog.String("path", clip(x.r.URL.EscapedPath())),
		slog.Int("status", x.answer.Status),
		slog.Int64("bytes", x.bodyBytes),
		slog.Duration("took", time.Since(x.began)),
		slog.String("namespace", x.answer.Namespace),
		slog.String("cache", clip(strings.Join(x.cacheStatus, ", "))),
		slog.String("requestId", x.id()))
}
