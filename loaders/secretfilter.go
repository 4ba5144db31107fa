package loaders

import (
	"context"
	"log/slog"

	"github.com/cocache/cocache/loaders/capability"
)

// secretFilter keeps OAuth tokens out of a guest's lines.
// The logs themselves know only the configured values.
type secretFilter struct {
	slog.Handler
	fetch *capability.Fetcher
}

func (f secretFilter) Handle(ctx context.Context, r slog.Record) error {
	r.Message = f.fetch.RedactLine(r.Message)
	return f.Handler.Handle(ctx, r)
}

func (f secretFilter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return secretFilter{f.Handler.WithAttrs(attrs), f.fetch}
}

func (f secretFilter) WithGroup(name string) slog.Handler {
	return secretFilter{f.Handler.WithGroup(name), f.fetch}
}
