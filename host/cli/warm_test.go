package cli

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/api/jsonform"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/server/admin/client"
	"github.com/cocache/cocache/runtime/policy"
)

func parseKeys(data []byte) ([]string, error) {
	list, err := parseKeyList(data)
	return list.keys, err
}

func TestKeyListNamesTheFirstLineWithSpaceAroundItsKey(t *testing.T) {
	for text, want := range map[string]int{"a\r\n \r\nnew york\r\n": 0, "a\n\nb \nc ": 3, "\ta": 1, "a\nb\u00a0": 2} {
		if list, err := parseKeyList([]byte(text)); err != nil || list.firstPadded != want {
			t.Errorf("%q: got line %d, %v; want line %d", text, list.firstPadded, err, want)
		}
	}
}

func allocated(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

func TestKeyListAboveTheLimitIsNotRead(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "keys"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	if err := f.Truncate(maxInput + 1); err != nil {
		t.Fatal(err)
	}
	if bytes := allocated(func() { _, err = readKeyList(f) }); !errors.Is(err, errInputTooLarge) || bytes > 1<<20 {
		t.Errorf("a file above the limit took %d bytes: %v", bytes, err)
	}
}

func TestKeyLists(t *testing.T) {
	t.Parallel()
	want := []string{"a", "é b "}
	for name, text := range map[string]string{
		"no final line break":     "a\né b ",
		"CRLF and a mark":         "\ufeffa\r\né b \r\n",
		"CR":                      "a\ré b \r",
		"blank lines, duplicates": "\n \t\na\na\n\né b \na\n",
		"concatenated files":      "\ufeffa\n\ufeffé b \n",
		"UTF-16LE":                "\xff\xfea\x00\r\x00\n\x00\xe9\x00 \x00b\x00 \x00",
		"UTF-16BE":                "\xfe\xff\x00a\x00\n\x00\xe9\x00 \x00b\x00 ",
	} {
		if got, err := parseKeys([]byte(text)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for text, message := range map[string]string{"": "no keys", "\r\n \n": "no keys", "a\n\xe9\n": "line 2 is not", "a\x00\n\x00": "line 1 is not",
		"a\r\n" + strings.Repeat("b", maxKeyLine+1): "line 2 is longer than 1 MiB"} {
		if got, err := parseKeys([]byte(text)); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func FuzzKeyList(f *testing.F) {
	f.Add([]byte("\ufeffa\r\n\nb \na"))
	f.Fuzz(func(t *testing.T, data []byte) {
		keys, err := parseKeys(data)
		if err != nil {
			return
		}
		if again, err := parseKeys([]byte(strings.Join(keys, "\n"))); err != nil || !slices.Equal(again, keys) {
			t.Errorf("%q became %q, %v", keys, again, err)
		}
	})
}

var loadedItem = warmItem{Status: 200, Source: "loader", TTL: jsonform.TTL{Left: time.Minute, IsSet: true}}

func refusal(status int, code string, retryAfter time.Duration) error {
	return &client.Problem{Body: problem.Body{Status: status, Code: code}, RetryAfter: retryAfter}
}

func TestWarmCountsEachKeyOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cached, unstored := warmItem{Status: 200, Source: "l1", TTL: jsonform.TTL{Left: policy.Forever, IsSet: true}}, warmItem{Status: 200, Source: "loader", TTL: jsonform.TTL{IsSet: true}}
		replies := map[string][]warmItem{ // a further read of a key would panic
			"new": {loadedItem}, "old": {cached}, "gone": {{Status: 404}}, "broken": {{Status: 502, Code: "loader-failed", Detail: "boom"}},
			"leased": {unstored, cached}, "busy": {{Status: 503}, loadedItem}, "never": slices.Repeat([]warmItem{unstored}, 2+maxWarmAttempts),
			"/no-cache": slices.Repeat([]warmItem{unstored}, 2+maxWarmAttempts),
		}
		w := warmer{progress: new(strings.Builder), report: warmReport{Keys: len(replies)}}
		w.read = func(_ context.Context, keys []string) (items []warmItem, _ error) {
			for _, key := range keys {
				items, replies[key] = append(items, replies[key][0]), replies[key][1:]
			}
			return items, nil
		}
		w.notCached = func(_ context.Context, key string) *health.NotCached {
			return map[string]*health.NotCached{"/no-cache": {Reason: "no-cache", Meaning: "Why.", Remedy: "How."}}[key]
		}
		err := w.run(t.Context(), []string{"new", "old", "gone", "broken", "leased", "busy", "never", "/no-cache"}, 10)
		want := warmReport{Keys: 8, Stored: 3, Cached: 1, NotFound: 1, Failed: 3, NotFoundKeys: []string{"gone"},
			Failures: []warmFailure{{"broken", "boom (loader-failed)"}, {"never", unstored.reason()}, {"/no-cache", "Why. How. (no-cache)"}}}
		if err != nil || !reflect.DeepEqual(w.report, want) {
			t.Errorf("%+v, %v", w.report, err)
		}
	})
}

func TestWarmObeysLimitsAndSurvivesOnlyBriefOutages(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		keys := make([]string, 100)
		for i := range keys {
			keys[i] = strconv.Itoa(i)
		}
		down := errors.New("connection refused")
		var progress strings.Builder
		var allowed time.Time
		w := warmer{progress: &progress, report: warmReport{Keys: len(keys)}}
		w.read = func(_ context.Context, batch []string) ([]warmItem, error) {
			switch {
			case len(batch) > 30:
				return nil, refusal(413, "batch-too-large", 0)
			case time.Now().Before(allowed):
				t.Error("retried before Retry-After")
			case batch[0] == "75":
				return nil, down
			case batch[0] == "25" && strings.Count(progress.String(), "waiting 7s") < 2*maxWarmAttempts:
				allowed = time.Now().Add(7 * time.Second)
				return nil, refusal(429, "rate-limited", 7*time.Second)
			}
			return slices.Repeat([]warmItem{loadedItem}, len(batch)), nil
		}
		if err := w.run(t.Context(), keys, 200); !errors.Is(err, down) || w.report.Stored != 75 || w.report.NotTried != 25 {
			t.Errorf("%+v, %v", w.report, err)
		}
		if !strings.Contains(progress.String(), "50 of 100 keys: 50 stored") {
			t.Errorf("progress: %s", &progress)
		}
	})
}
