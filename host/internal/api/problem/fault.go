package problem

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/storefull"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/join"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// gone reports whether err is only that the client did not wait.
func gone(ctx context.Context, err error) bool {
	return ctx.Err() != nil && (errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx)))
}

// OfRead is the problem of a read that failed. What is nothing else came from a
// loader written in Go, as it was, if one was asked.
func OfRead(ctx context.Context, err error, asked bool) *Problem {
	if !asked {
		return Of(ctx, err)
	}
	if p := fault(ctx, err); p != nil {
		return p
	}
	return &Problem{Status: http.StatusBadGateway, Code: "loader-failed", Detail: "the loader failed",
		Cause: err, Level: slog.LevelWarn}
}

// Of is the problem of what failed without a loader.
func Of(ctx context.Context, err error) *Problem {
	if p := fault(ctx, err); p != nil {
		return p
	}
	return &Problem{Status: http.StatusInternalServerError, Code: "internal", Detail: "internal error; see the server log for details",
		Cause: err, Level: slog.LevelError}
}

// fault is the problem of an error that a namespace or a loader documents; nil for any
// other. What Redis said stays in the log: it names addresses.
func fault(ctx context.Context, err error) *Problem {
	if limited, ok := errors.AsType[*auth.LimitedError](err); ok { // the first: who has too many refused must not cost much
		return &Problem{Status: http.StatusTooManyRequests, Code: "rate-limited", Detail: err.Error(), RetryAfter: limited.RetryAfter}
	}
	if busy, ok := errors.AsType[*wait.BusyError](err); ok {
		return &Problem{Status: http.StatusTooManyRequests, Code: "rate-limited", Detail: busy.Error(), RetryAfter: time.Second}
	}
	if full, ok := errors.AsType[*auth.InflightError](err); ok {
		return &Problem{Status: http.StatusServiceUnavailable, Code: "overloaded", Detail: full.Error(), RetryAfter: time.Second,
			Members: Members{Limit: "limits.max-inflight-bytes", Value: strconv.FormatInt(full.Max, 10)}}
	}
	if full, ok := errors.AsType[*buffers.FullError](err); ok {
		return &Problem{Status: http.StatusServiceUnavailable, Code: "overloaded", Detail: full.Error(), RetryAfter: time.Second,
			Members: Members{Limit: "limits.max-buffer-bytes", Value: strconv.FormatInt(full.Limit, 10)}}
	}
	if over, ok := errors.AsType[*QuotaError](err); ok {
		if over.RedisIsFull { // as if Redis had refused it
			return &Problem{Status: http.StatusServiceUnavailable, Code: "write-failed", Detail: over.Error(),
				Members: Members{OutcomeUnknown: new(false)}, Level: slog.LevelDebug}
		}
		return &Problem{Status: http.StatusInsufficientStorage, Code: "storage-quota-exceeded", Detail: over.Error(),
			Members: Members{Limit: "storage.max-bytes", Value: strconv.FormatInt(over.MaxBytes, 10)}}
	}
	if gone(ctx, err) {
		return &Problem{Status: StatusGone, Code: "client-gone", Cause: err, Level: slog.LevelDebug}
	}
	if p := cmp.Or(loadFault(err), lagFault(err), redisFault(err), keyFault(err), fillFault(err)); p != nil {
		return p
	}
	if errors.Is(err, cache.ErrClosed) {
		return Draining()
	}
	return nil
}

// loadFault is the problem of a load that failed.
func loadFault(err error) *Problem {
	if failure, ok := errors.AsType[*loader.Error](err); ok {
		return loaderFault(failure)
	}
	if overloaded, ok := errors.AsType[*cache.OverloadedError](err); ok {
		return &Problem{Status: http.StatusServiceUnavailable, Code: "overloaded", Detail: overloaded.Error(),
			RetryAfter: atLeastSecond(overloaded.RetryAfter), Members: Members{Limit: overloaded.Limit, Value: overloaded.Value}}
	}
	if errors.Is(err, loader.ErrHostResources) {
		return &Problem{Status: http.StatusServiceUnavailable, Code: "overloaded", Detail: loader.ErrHostResources.Error(),
			RetryAfter: time.Second, Cause: err, Level: slog.LevelError}
	}
	if timeout, ok := errors.AsType[*cache.LoadTimeoutError](err); ok {
		return &Problem{Status: http.StatusGatewayTimeout, Code: "load-timeout", Detail: timeout.Error(),
			Members: Members{Limit: "loads.timeout", Value: policy.Text(timeout.Timeout)}}
	}
	if errors.Is(err, cache.ErrRecursion) {
		return &Problem{Status: http.StatusBadGateway, Code: "loader-failed", Detail: cache.ErrRecursion.Error()}
	}
	return nil
}

// lagFault is the problem of a read that max-lag refused.
func lagFault(err error) *Problem {
	lag, ok := errors.AsType[*cache.LagError](err)
	if !ok {
		return nil
	}
	return &Problem{Status: http.StatusServiceUnavailable, Code: "max-lag-exceeded", Detail: lag.Error(), RetryAfter: time.Second,
		Members: Members{Limit: "max-lag", Value: policy.Text(lag.Max)}}
}

// redisFault is the problem of what Redis did not do.
func redisFault(err error) *Problem {
	if _, ok := errors.AsType[*cache.ReadError](err); ok {
		return &Problem{Status: http.StatusServiceUnavailable, Code: "l1-unavailable", Detail: "reading from Redis failed",
			Cause: err, Level: slog.LevelDebug}
	}
	if write, ok := errors.AsType[*cache.WriteError](err); ok {
		return writeFault(write)
	}
	return nil
}

// keyFault is the problem of what was asked of a key, or of what it holds.
func keyFault(err error) *Problem {
	if invalid, ok := errors.AsType[*cache.InvalidError](err); ok {
		return invalidFault(invalid)
	}
	if notNewer, ok := errors.AsType[*cache.NotNewerError](err); ok {
		return &Problem{Status: http.StatusConflict, Code: "version-not-newer", Detail: notNewer.Error(),
			Members: Members{CurrentVersion: strconv.FormatUint(notNewer.Current, 10)}}
	}
	if different, ok := errors.AsType[*cache.UnmatchedError](err); ok {
		p := Unmatched(ETag(different.Current))
		if different.OutcomeUnknown {
			p.OutcomeUnknown = &different.OutcomeUnknown
			p.Detail += "; the original write may have been applied and then overwritten"
		}
		return p
	}
	if corrupt, ok := errors.AsType[*cache.CorruptError](err); ok {
		return &Problem{Status: http.StatusInternalServerError, Code: "value-corrupt", Detail: corrupt.Error(),
			Cause: errDamaged, Level: slog.LevelError}
	}
	if unjoined, ok := errors.AsType[*join.Error](err); ok {
		return &Problem{Status: http.StatusBadGateway, Code: "join-failed", Detail: loader.Clean(unjoined.Error())}
	}
	if errors.Is(err, join.ErrOnlyCopy) {
		return &Problem{Status: http.StatusConflict, Code: "wrong-type", Detail: err.Error(), Members: Members{NamespaceType: "join"}}
	}
	return nil
}

// errDamaged is what the log is told of a damaged value: not its key.
var errDamaged = errors.New("the stored value is corrupt, or a namespace of another type with the same name has written it; overwrite or delete the key")

// Unmatched is the problem of a condition that the value with an entity tag, or a key
// without a value, does not meet.
func Unmatched(etag string) *Problem {
	return &Problem{Status: http.StatusPreconditionFailed, Code: "precondition-failed",
		Detail: "the current value does not satisfy the If-Match or If-None-Match condition", Members: Members{CurrentETag: etag}}
}

// loaderFault is a tenant's failure. A loader's text is its author's to answer
// for, but that about a refused key: it can hardly help quoting the key.
func loaderFault(e *loader.Error) *Problem {
	p := &Problem{Detail: loader.Clean(e.Error()), Members: Members{LoaderCode: e.Code, Limit: e.Limit, Value: e.Value}}
	switch e.Kind {
	case loader.Limited:
		p.Status, p.Code = http.StatusBadGateway, "loader-limit"
	case loader.TimedOut:
		p.Status, p.Code = http.StatusGatewayTimeout, "load-timeout"
	case loader.Retry:
		p.Status, p.Code, p.RetryAfter = http.StatusServiceUnavailable, "loader-retry", atLeastSecond(e.After)
	case loader.BadKey:
		p.Status, p.Code, p.Detail = http.StatusBadRequest, "invalid-key", "the loader rejected the key as invalid"
	default:
		p.Status, p.Code = http.StatusBadGateway, "loader-failed"
	}
	return p
}

func writeFault(e *cache.WriteError) *Problem {
	p := &Problem{Status: http.StatusServiceUnavailable, Code: "write-failed", Detail: "the write was not applied: Redis is unavailable",
		Members: Members{OutcomeUnknown: &e.OutcomeUnknown}, Cause: e, Level: slog.LevelDebug}
	if text, full := storefull.Explanation(e); full {
		p.Detail = text
	} else if evictable, ok := errors.AsType[*l1.EvictableError](e); ok {
		p.Detail = "the write was not applied: " + evictable.Error()
	} else if refusal, ok := errors.AsType[*l1.Error](e); ok && refusal.Answered() {
		p.Detail = "the write was not applied: " + l1.Trouble(refusal)
	}
	if e.OutcomeUnknown {
		p.Detail = "the outcome is unknown: the write may have been applied, and other instances may not have been notified"
		if e.WriteID != (entry.Token{}) {
			p.WriteID = e.WriteID.String()
			p.Detail += "; retry the same request with writeId in the Cocache-Write-Id header"
		}
	}
	return p
}

func invalidFault(e *cache.InvalidError) *Problem {
	p := &Problem{Status: http.StatusBadRequest, Detail: e.Error()}
	switch e.What {
	case "key":
		p.Code = "invalid-key"
	case "ttl":
		p.Code = "invalid-ttl"
	case "version":
		p.Code = "invalid-version"
	case "tag":
		p.Code = "invalid-tag"
	case "prefix":
		p.Code = "invalid-prefix"
	case "ticket":
		p.Code = "invalid-ticket"
	case "cursor":
		p.Code = "invalid-request"
	case "batch":
		p.Status, p.Code, p.Limit, p.Value = http.StatusRequestEntityTooLarge, "batch-too-large", e.Limit, e.Value
	case "content-type":
		p.Status, p.Code = http.StatusUnsupportedMediaType, "unsupported-media-type"
	default:
		p.Code = "invalid-value"
		if e.Limit != "" {
			p.Status, p.Code, p.Limit, p.Value = http.StatusRequestEntityTooLarge, "value-too-large", e.Limit, e.Value
		}
		if e.Limit == "max-set-members" {
			p.Code = "set-too-large"
		}
	}
	return p
}

// atLeastSecond makes a pause that was not said one that can be.
func atLeastSecond(d time.Duration) time.Duration { return max(d, time.Second) }
