package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/host/author"
	"github.com/cocache/cocache/internal/wait"
)

// maxShownPaths is how many paths of a list the text has. --json has all.
const maxShownPaths = 10

// sampleSummary is the result of --sample.
type sampleSummary struct {
	Sampled, Equal, Different, Volatile, Failed, Skipped, OfCallers int

	Differences, Ignored map[string]int
	Examples             []struct {
		Key                           author.Bytes
		Path, Live, New, Error, Stack string
	}
}

// describeSample returns the lines for the member sample of a response, which may be absent.
func describeSample(member json.RawMessage) []string {
	var s sampleSummary
	if json.Unmarshal(member, &s) != nil {
		return nil
	}
	lines := []string{fmt.Sprintf("%d sampled: %d equal, %d different, %d volatile, %d failed, %d skipped",
		s.Sampled, s.Equal, s.Different, s.Volatile, s.Failed, s.Skipped)}
	lines = slices.Concat(lines, describePaths("differs", s.Differences), describePaths("ignored as volatile", s.Ignored))
	for _, e := range s.Examples {
		if e.Error == "" {
			lines = append(lines, fmt.Sprintf("  key %q: %q was %s, and is now %s", e.Key, e.Path, cmp.Or(e.Live, "missing"), cmp.Or(e.New, "missing")))
			continue
		}
		lines = append(lines, fmt.Sprintf("  key %q fails: %s", e.Key, e.Error))
		for line := range strings.Lines(e.Stack) {
			lines = append(lines, "    "+strings.TrimSpace(line))
		}
	}
	if s.Different+s.Failed > 0 && len(s.Examples) == 0 {
		lines = append(lines, "  only a token with the read scope may see the keys and paths")
	}
	if s.OfCallers > 0 {
		lines = append(lines, fmt.Sprintf("  entries that were left out, because they need their callers' headers: %d", s.OfCallers))
	}
	return lines
}

// describePaths lists the most frequent paths.
func describePaths(label string, counts map[string]int) (lines []string) {
	paths := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	for i, path := range paths {
		if i == maxShownPaths {
			return append(lines, fmt.Sprintf("  %s: more paths, which --json lists", label))
		}
		lines = append(lines, fmt.Sprintf("  %s: %q in %d", label, path, counts[path]))
	}
	return lines
}

// showSampleProgress rewrites one line of a terminal each second, until stop is called. Only the instance that runs
// the sample knows its count, so behind a load balancer the line may have just the time.
func showSampleProgress(ctx context.Context, terminal io.Writer, api *apiClient, namespace string) (stop func()) {
	const clearLine = "\r\x1b[K"
	ctx, cancel := context.WithCancel(ctx)
	var poller sync.WaitGroup
	poller.Go(func() {
		for began, count := time.Now(), ""; ctx.Err() == nil; wait.Sleep(ctx, time.Second) {
			if status, err := api.deployments(ctx, namespace); err == nil && status.Sample != nil {
				count = fmt.Sprintf(", %d of %d keys", status.Sample.Sampled, status.Sample.Drawn)
			}
			_, _ = fmt.Fprintf(terminal, "%ssampling for %v%s", clearLine, time.Since(began).Round(time.Second), count)
		}
		_, _ = fmt.Fprint(terminal, clearLine)
	})
	return func() {
		cancel()
		poller.Wait()
	}
}
