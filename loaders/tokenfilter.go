package loaders

import (
	"context"
	"log/slog"

	"github.com/cocache/cocache/loaders/capability"
)

// tokenFilter keeps OAuth tokens out of a guest's lines. The logs themselves know only the configured secrets.
type tokenFilter struct {
	slog.Handler
	fetch *capability.Fetcher
}

func (f tokenFilter) Handle(ctx context.Context, r slog.Record) error {
	r.Message = f.fetch.Tokens().Text(r.Message)
	return f.Handler.Handle(ctx, r)
}

func (f tokenFilter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return tokenFilter{f.Handler.WithAttrs(attrs), f.fetch}
}

func (f tokenFilter) WithGroup(name string) slog.Handler {
	return tokenFilter{f.Handler.WithGroup(name), f.fetch}
}
