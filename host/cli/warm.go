package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/api/jsonform"
	"github.com/cocache/cocache/host/internal/server/admin"
	"github.com/cocache/cocache/host/internal/server/admin/client"
)

const (
	maxWarmAttempts  = 3  // in a row without progress; waiting for a rate limit is not an attempt
	maxWarmListed    = 20 // keys in the report
	warmPause        = time.Second
	progressInterval = time.Second
)

type warmCommand struct {
	Namespace      string `arg:"" help:"Namespace that has a loader."`
	File           string `arg:"" help:"File with one key per line, or - for standard input."`
	Concurrency    int    `default:"200" placeholder:"N" help:"Maximum number of keys that load at the same time (default ${default})."`
	IgnoreNotFound bool   `help:"Succeed even if the source does not have some of the keys."`
	variantFlags
	tenantAPI
}

// warmReport counts each key once.
type warmReport struct {
	Keys     int `json:"keys"`
	Stored   int `json:"stored"`
	Cached   int `json:"alreadyCached"`
	NotFound int `json:"notFound"`
	Failed   int `json:"failed"`
	NotTried int `json:"notTried,omitempty"` // after an error that ended the command
	// Warning says that the routes' visitors use other variants than those that were stored.
	Warning string `json:"warning,omitempty"`
	// The lists have the first maxWarmListed keys.
	NotFoundKeys []string      `json:"notFoundKeys,omitempty"`
	Failures     []warmFailure `json:"failures,omitempty"`
}

type warmFailure struct {
	Key    string `json:"key"`
	Reason string `json:"reason"`
}

func (r *warmReport) done() int { return r.Stored + r.Cached + r.NotFound + r.Failed }

func (r *warmReport) counts() string {
	return fmt.Sprintf("%d stored, %d already cached, %d not found, %d failed", r.Stored, r.Cached, r.NotFound, r.Failed)
}

func (r *warmReport) String() string {
	lines := []string{fmt.Sprintf("%d %s: %s", r.Keys, word(r.Keys == 1, "key", "keys"), r.counts())}
	if r.NotTried > 0 {
		lines[0] += fmt.Sprintf(", %d not tried", r.NotTried)
	}
	for _, key := range r.NotFoundKeys {
		lines = append(lines, fmt.Sprintf("not found: %q", key))
	}
	for _, f := range r.Failures {
		lines = append(lines, fmt.Sprintf("failed: %q: %s", f.Key, f.Reason))
	}
	if more := r.NotFound + r.Failed - len(r.NotFoundKeys) - len(r.Failures); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return escapeControls(strings.Join(lines, "\n"))
}

// Run reads the keys through the cache, and fails unless Redis then has a value for each.
func (c warmCommand) Run(ctx context.Context, s *streams, api *apiClient) error {
	if c.Concurrency < 1 {
		return misuse("--concurrency must be at least 1")
	}
	from, name := s.in, "standard input"
	if c.File != "-" {
		f, err := os.Open(c.File)
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }()
		from, name = f, c.File
	}
	w := warmer{progress: s.err}
	w.read = func(ctx context.Context, keys []string) ([]warmItem, error) {
		batch := batchRequest(c.Namespace, "get", "keys", keys)
		batch.query = c.query()
		response, body, err := api.read(ctx, batch)
		if err != nil {
			return nil, err
		}
		w.warnOnce(response.Header.Get("Cocache-Warning"))
		var answer struct{ Items []warmItem }
		if err = api.decode(body, &answer); err == nil && len(answer.Items) != len(keys) {
			err = fmt.Errorf("the service answered %d keys with %d items", len(keys), len(answer.Items))
		}
		return answer.Items, err
	}
	w.notCached = func(ctx context.Context, key string) *health.NotCached {
		var e admin.Explanation
		_, _ = api.call(ctx, request{method: http.MethodGet, path: client.Key(c.Namespace, key) + "/explain", query: c.query()}, &e) // without it, the report has the general reason
		return e.NotCached
	}
	if _, err := w.readPatiently(ctx, nil); err != nil { // checks the namespace and the token before a long list is read
		return err
	}
	list, err := readKeyList(from)
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	if list.firstPadded > 0 {
		_, _ = fmt.Fprintf(s.err, "warning: line %d of %s begins or ends with white space, which is part of the key\n", list.firstPadded, name)
	}
	w.report.Keys = len(list.keys)
	err = w.run(ctx, list.keys, c.Concurrency)
	r := &w.report
	if err != nil && r.done() == 0 {
		return err
	}
	if missing := r.Failed + r.NotFound; err == nil && (r.Failed > 0 || r.NotFound > 0 && !c.IgnoreNotFound) {
		err = fmt.Errorf("%d of %d keys were not stored%s", missing, r.Keys, word(r.Failed == 0, "; pass --ignore-not-found if that is expected", ""))
	}
	return errors.Join(err, api.show(s, r, r.String()))
}

// warmItem is one key's part of a batch's response. Its TTL is 0 if Redis does not have the value.
type warmItem jsonform.Item

// mayRecover reports whether another read could store the key. A value that was not stored may
// have been waiting for another instance's load, or for its revalidation.
func (i warmItem) mayRecover() bool {
	switch i.Status {
	case http.StatusOK, http.StatusRequestEntityTooLarge, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}

func (i warmItem) reason() string {
	if i.Status == http.StatusOK {
		return "Redis did not store the value; check that Redis is up, the storage quota, and the TTL that the loader returns (" + i.CacheStatus + ")"
	}
	return fmt.Sprintf("%s (%s)", i.Detail, i.Code)
}

// warmer reads one batch at a time, so the size of a batch bounds the load on the origin.
type warmer struct {
	read func(ctx context.Context, keys []string) ([]warmItem, error)
	// notCached returns why an http loader did not cache a response, or nil.
	notCached func(ctx context.Context, key string) *health.NotCached
	progress  io.Writer
	report    warmReport
}

func (w *warmer) warnOnce(warning string) {
	if warning != "" && w.report.Warning == "" {
		w.report.Warning = warning
		_, _ = fmt.Fprintln(w.progress, "warning:", escapeControls(warning))
	}
}

func (w *warmer) run(ctx context.Context, keys []string, batchSize int) error {
	defer func() { w.report.NotTried = w.report.Keys - w.report.done() }()
	for shown := time.Now(); len(keys) > 0; {
		batch := keys[:min(batchSize, len(keys))]
		items, err := w.readPatiently(ctx, batch)
		if isTooLarge(err) && len(batch) > 1 {
			batchSize = len(batch) / 2
			continue
		}
		if err == nil {
			err = w.settle(ctx, batch, items)
		}
		if err != nil {
			return err
		}
		keys = keys[len(batch):]
		if len(keys) > 0 && time.Since(shown) >= progressInterval {
			shown = time.Now()
			_, _ = fmt.Fprintf(w.progress, "%d of %d keys: %s\n", w.report.done(), w.report.Keys, w.report.counts())
		}
	}
	return nil
}

// settle counts the keys of a batch, and reads those again that may yet be stored.
func (w *warmer) settle(ctx context.Context, keys []string, items []warmItem) (err error) {
	r := &w.report
	for attempts, repeated := 1, false; ; attempts, repeated = attempts+1, true {
		var again []string
		for n, item := range items {
			inRedis := item.Status == http.StatusOK && item.TTL.Left != 0
			switch {
			case inRedis && (item.Source == "loader" || repeated): // the earlier read caused the load
				r.Stored++
			case inRedis:
				r.Cached++
			case item.Status == http.StatusNotFound:
				if r.NotFound++; r.NotFound <= maxWarmListed {
					r.NotFoundKeys = append(r.NotFoundKeys, keys[n])
				}
			case item.mayRecover() && attempts < maxWarmAttempts:
				again = append(again, keys[n])
			default:
				if r.Failed++; r.Failed <= maxWarmListed {
					r.Failures = append(r.Failures, warmFailure{keys[n], w.reason(ctx, keys[n], item)})
				}
			}
		}
		if len(again) == 0 {
			return nil
		}
		if len(again) < len(keys) {
			attempts = 0
		} else if err := sleep(ctx, warmPause); err != nil {
			return err
		}
		keys = again
		if items, err = w.readPatiently(ctx, keys); err != nil {
			return err
		}
	}
}

// reason prefers what the origin's response says to the item's own reason.
func (w *warmer) reason(ctx context.Context, key string, item warmItem) string {
	if item.Status == http.StatusOK {
		if n := w.notCached(ctx, key); n != nil {
			return fmt.Sprintf("%s %s (%s)", n.Meaning, n.Remedy, n.Reason)
		}
	}
	return item.reason()
}

// readPatiently waits as long as rate limits require, and outlasts a brief outage.
func (w *warmer) readPatiently(ctx context.Context, keys []string) ([]warmItem, error) {
	for failures := 0; ; {
		items, err := w.read(ctx, keys)
		if err == nil || !isTemporary(err) {
			return items, err
		}
		p, answered := errors.AsType[*client.Problem](err)
		pause := warmPause
		if answered {
			pause = max(pause, p.RetryAfter)
		}
		if answered && p.Status == http.StatusTooManyRequests {
			err = awaitRateLimit(ctx, w.progress, p)
		} else if failures++; failures < maxWarmAttempts {
			err = sleep(ctx, pause)
		}
		if err != nil {
			return nil, err
		}
	}
}

// awaitRateLimit waits for as long as a 429 asks.
func awaitRateLimit(ctx context.Context, progress io.Writer, p *client.Problem) error {
	pause := max(warmPause, p.RetryAfter)
	if pause > progressInterval {
		_, _ = fmt.Fprintf(progress, "waiting %s for the rate limit\n", pause)
	}
	return sleep(ctx, pause)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}
