package tenantlog

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/loaders/masking"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
	"github.com/cocache/cocache/runtime/diagnosis/outbound"
	"github.com/cocache/cocache/runtime/loader"
)

type (
	requestIDKey struct{}
	cacheKeyKey  struct{}
)

// WithRequestID labels the entries of the loads that ctx starts.
func WithRequestID(ctx context.Context, id string) context.Context {
	return context.WithValue(ctx, requestIDKey{}, id)
}

// WithKey labels the log lines of one loader call. The key is empty for a batch.
func WithKey(ctx context.Context, key string) context.Context {
	return lazyctx.WithValue(ctx, cacheKeyKey{}, key)
}

type mutedKey struct{}

// Mute discards the entries of the loads that ctx starts.
func Mute(ctx context.Context) context.Context { return context.WithValue(ctx, mutedKey{}, true) }

// Writer adds the entries of one version of a namespace's loader. A nil Writer discards them.
type Writer struct {
	store     *Store // nil after Detach
	namespace string
	loader    Loader
	secrets   *masking.Redactor

	mu        sync.Mutex // guards the following fields
	recording bool
	recorded  []Entry
}

// Writer returns a Writer that redacts the given secrets, or nil if s is nil. Pass only the
// namespace's own secrets: masking another tenant's would let a loader confirm guesses of them.
func (s *Store) Writer(namespace string, code Loader, secrets []string) *Writer {
	if s == nil {
		return nil
	}
	code.SHA256 = code.SHA256[:min(len(code.SHA256), 12)]
	return &Writer{store: s, namespace: namespace, loader: code, secrets: masking.NewRedactor(secrets...)}
}

// Detach keeps the entries of w out of the log, so that only Record gets them. It must precede the first use of
// w, which may be nil.
func Detach(w *Writer) {
	if w != nil {
		w.store = nil
	}
}

// Failure records a failed load, with the code and message that its reader gets. Errors of the host
// therefore stay in the operator's log.
func (w *Writer) Failure(ctx context.Context, key string, err error) {
	if w == nil {
		return
	}
	note := outbound.Note(err)
	err = w.secrets.Error(err)
	p := problem.OfRead(context.WithoutCancel(ctx), err, true)
	e := Entry{Kind: "failure", Level: "error", Code: p.Code, Message: p.Detail, Key: key}
	if failure, ok := errors.AsType[*loader.Error](err); ok {
		e.Message, e.Stack = failure.Error(), failure.Stack
	}
	e.Message += note
	w.add(ctx, e)
}

// Warn records a warning of the service.
func (w *Writer) Warn(message string) {
	if w != nil {
		w.add(context.Background(), Entry{Kind: "log", Level: levelName(slog.LevelWarn), Message: message})
	}
}

func (w *Writer) add(ctx context.Context, e Entry) {
	if ctx.Value(mutedKey{}) != nil {
		return
	}
	if masked := keystats.Mask(e.Key); masked != e.Key { // a route's key can have a visitor's token, and loaders quote their keys
		e.Message, e.Key = strings.ReplaceAll(e.Message, e.Key, masked), masked
	}
	e.Message, e.Key = w.clean(e.Message), w.clean(e.Key)
	e.RequestID, _ = ctx.Value(requestIDKey{}).(string)
	e.Loader = w.loader
	if w.store != nil {
		w.store.add(w.namespace, e)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.recording {
		w.recorded = append(w.recorded, e)
	}
}

// Record makes w also keep its entries, for a loader that makes only a few calls. take returns those
// since it was last called.
func (w *Writer) Record() (take func() []Entry) {
	if w == nil {
		return func() []Entry { return nil }
	}
	take = func() (entries []Entry) {
		w.mu.Lock()
		defer w.mu.Unlock()
		entries, w.recorded = w.recorded, nil
		w.recording = true
		return entries
	}
	take()
	return take
}

func (w *Writer) clean(text string) string { return loader.Clean(w.secrets.Text(text)) }

// Tee returns a logger that writes to log, and also records the loader's own lines, whatever log's
// level is. Those are the lines of derived loggers with the attribute guest.
func (w *Writer) Tee(log *slog.Logger) *slog.Logger {
	if w == nil {
		return log
	}
	return slog.New(tee{next: log.Handler(), writer: w})
}

type tee struct {
	next   slog.Handler
	writer *Writer
	guest  bool
}

func (t tee) Enabled(ctx context.Context, level slog.Level) bool {
	return t.guest || t.next.Enabled(ctx, level)
}

func (t tee) Handle(ctx context.Context, r slog.Record) error {
	if t.guest {
		key, _ := ctx.Value(cacheKeyKey{}).(string)
		t.writer.add(ctx, Entry{Kind: "log", Level: levelName(r.Level), Message: t.message(r), Key: key})
	}
	if !t.next.Enabled(ctx, r.Level) {
		return nil
	}
	return t.next.Handle(ctx, r)
}

// message appends the attributes that the process engine adds to its reports about a plug-in.
func (t tee) message(r slog.Record) string {
	parts := []string{t.writer.secrets.Text(r.Message)}
	for a := range r.Attrs {
		parts = append(parts, a.Key+"="+t.writer.secrets.Text(a.Value.String()))
	}
	return strings.Join(parts, " ")
}

func (t tee) WithAttrs(attrs []slog.Attr) slog.Handler {
	for _, a := range attrs {
		t.guest = t.guest || a.Key == "guest"
	}
	t.next = t.next.WithAttrs(attrs)
	return t
}

func (t tee) WithGroup(name string) slog.Handler {
	t.next = t.next.WithGroup(name)
	return t
}

func levelName(level slog.Level) string {
	switch {
	case level >= slog.LevelError:
		return "error"
	case level >= slog.LevelWarn:
		return "warn"
	case level >= slog.LevelInfo:
		return "info"
	}
	return "debug"
}
