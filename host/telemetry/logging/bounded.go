package logging

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

const (
	// maxLines is how many lines a bounded logger writes within window: a whole
	// call of a talkative loader, and so few that some of them do not use up what
	// journald takes from the service.
	maxLines = 500
	window   = 10 * time.Second
)

// Bounded is log for one of many who share it, such as a namespace's loader. What is
// more than 500 lines in ten seconds is left out, and their number told with the next
// line. All loggers that are made of it have one bound.
func Bounded(log *slog.Logger) *slog.Logger {
	return slog.New(bounded{log.Handler(), &account{}})
}

type bounded struct {
	slog.Handler
	*account
}

func (b bounded) Handle(ctx context.Context, r slog.Record) error {
	n, leftOut := b.count()
	switch {
	case n > maxLines+1:
		return nil
	case n == maxLines+1:
		r = slog.NewRecord(r.Time, max(r.Level, slog.LevelWarn), "log rate limit exceeded; dropping lines temporarily", 0)
	case leftOut > 0:
		r = r.Clone()
		r.AddAttrs(slog.Int("leftOut", leftOut))
	}
	return b.Handler.Handle(ctx, r)
}

func (b bounded) WithAttrs(attrs []slog.Attr) slog.Handler {
	return bounded{b.Handler.WithAttrs(attrs), b.account}
}

func (b bounded) WithGroup(name string) slog.Handler {
	return bounded{b.Handler.WithGroup(name), b.account}
}

// account counts lines.
type account struct {
	mu    sync.Mutex
	began time.Time // guarded by mu; of the window
	lines int       // guarded by mu; since began
}

// count is the number of the line that comes now within its window; with the first one,
// how many were left out in the window before.
func (a *account) count() (n, leftOut int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now := time.Now(); now.Sub(a.began) >= window {
		leftOut = max(a.lines-maxLines, 0)
		a.began, a.lines = now, 0
	}
	a.lines++
	return a.lines, leftOut
}
