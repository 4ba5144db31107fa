package directory

// This file has what a tenant needs to debug and repair one of its namespaces: a key's
// entry, verification, and the limit on scans.
//
// A scan walks all keys of the shared Redis, whoever owns them. Each tenant may therefore start
// only a few per minute, counted in Redis across all instances and all of the tenant's namespaces.

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/diagnosis/verify"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/l1"
)

// Maintenance is a cache or a store. It is not modified once it is in use.
type Maintenance struct {
	Space  cache.Space
	L1     *l1.Namespace
	Redis  *l1.Client
	Tenant string // whose scans are counted together
	// Verify is nil unless the namespace is a cache with a loader.
	Verify func(context.Context, verify.Options) (verify.Report, error)
	// ExplainedKey returns the key of the entry that explain describes for a URL. It is nil unless keys are URLs.
	ExplainedKey func(ctx context.Context, url string) string
	// RateLimit is the namespace's keys per second, or 0.
	RateLimit int
	// HideValues is set with an http loader, whose entries can be for one user's credentials.
	HideValues bool
}

// Entry is the value or the "not found" that Redis holds for a key. It may have expired.
type Entry struct {
	HasValue    bool
	Value       string // the body, if the value is an HTTP response
	ContentType string
	Status      int       // of an HTTP response, otherwise 0
	LoadedAt    time.Time // when its load began or it was written, by Redis's clock; zero if that is not recorded
}

// Entry reads a key from Redis without side effects. It returns the zero Entry if there is none.
func (n *Maintenance) Entry(ctx context.Context, key string) (found Entry, err error) {
	if n.ExplainedKey != nil {
		key = n.ExplainedKey(ctx, key)
	}
	held, err := n.L1.Inspect(ctx, key, n.Space.Policy().Limits.MaxValueBytes)
	if err != nil || held.Kind != l1.Hit && held.Kind != l1.Miss {
		return found, err
	}
	e := held.Entry
	if e.State != entry.Value && e.State != entry.Negative {
		return found, nil
	}
	if e.Token == (entry.Token{}) && e.IssuedAt != 0 { // otherwise it is the time of a refresh
		found.LoadedAt = time.UnixMilli(e.IssuedAt).UTC()
	}
	if n.HideValues {
		return found, nil
	}
	found.HasValue, found.Value, found.ContentType = e.State == entry.Value, e.Payload, e.ContentType
	if found.HasValue && httpvalue.IsCodec(e.Codec) {
		r, err := httpvalue.Parse(e.Payload)
		isForHost := r.Kind == httpvalue.Complete && r.Flags&httpvalue.FlagOfHandler != 0
		if err != nil || !httpvalue.IsForEverybody(r.Meta) && !isForHost { // it is a marker, or an earlier http loader has left it
			return Entry{LoadedAt: found.LoadedAt}, nil
		}
		found.Value, found.ContentType, found.Status = r.Body, r.Get("Content-Type"), r.Status
	}
	return found, nil
}

// NotInvalidated completes the refusal of an invalidate-all.
func NotInvalidated(refusal problem.Problem) *problem.Problem {
	refusal.Detail += "; the namespace was not invalidated"
	return &refusal
}

// AfterFailedInvalidation tells a client what an error of InvalidateEverything means for the namespace.
func AfterFailedInvalidation(err error) string {
	if errors.As(err, new(*cache.ReadError)) {
		return "the namespace is invalidated nevertheless, and a background scan frees its entries"
	}
	return "the namespace may not be invalidated, so repeat the request"
}

// scanScript counts a scan in a window that begins with the first one. It returns the milliseconds
// to wait, or nothing. A full Redis cannot count, but must not prevent the scan that frees memory.
var scanScript = l1.NewRecordScript("count-scan", `
local count, left = tonumber(redis.call('GET', KEYS[1]) or '0') or 0, redis.call('PTTL', KEYS[1])
if left <= 0 then count, left = 0, 60000 end
if count >= tonumber(ARGV[1]) then return {string.format('%d', left)} end
redis.pcall('SET', KEYS[1], string.format('%d', count + 1), 'PX', string.format('%d', left))
return {}`)

// scanKey returns the key that counts the scans for a config.Namespace.TenantName. The key has
// no tenant ID. Its slash keeps the tenant apart from those in the files.
func scanKey(tenant string) string {
	if name := nsname.Parse(tenant).Tenant; name != "" {
		tenant = name + "/"
	}
	return records.ScanCount.Key(tenant)
}

var deleteScans = records.Deleter("forget-scans")

// ForgetScans deletes a tenant's count.
func ForgetScans(ctx context.Context, redis records.Redis, tenant string) error {
	_, err := deleteScans(ctx, redis, scanKey(tenant))
	return err
}

// CountScan counts a scan against a tenant's limit. If the limit is reached, it counts nothing and
// returns how long the scan must wait.
func CountScan(ctx context.Context, redis records.Redis, tenant string, perMinute int) (wait time.Duration, _ error) {
	reply, err := redis.Eval(ctx, scanScript, scanKey(tenant), strconv.Itoa(perMinute))
	if err != nil || len(reply) == 0 {
		return 0, err
	}
	left, _ := strconv.Atoi(reply[0]) // the script has formatted it
	return time.Duration(left) * time.Millisecond, nil
}

// TakeScan counts a scan against the tenant's limit, or refuses it.
func (n *Maintenance) TakeScan(ctx context.Context, perMinute int) *problem.Problem {
	wait, err := CountScan(ctx, n.Redis, n.Tenant, perMinute)
	if err != nil {
		return problem.Of(ctx, &cache.ReadError{Err: err})
	}
	if wait == 0 {
		return nil
	}
	limit, seconds := strconv.Itoa(perMinute), (wait.Milliseconds()+999)/1000
	return &problem.Problem{Status: http.StatusTooManyRequests, Code: "rate-limited", RetryAfter: time.Duration(seconds) * time.Second,
		Detail:  fmt.Sprintf("this operation scans Redis, and the tenant has reached limits.max-scans-per-minute = %s; retry in %d s", limit, seconds),
		Members: problem.Members{Limit: "limits.max-scans-per-minute", Value: limit}}
}
