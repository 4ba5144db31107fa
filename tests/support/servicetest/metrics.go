package servicetest

import (
	"strconv"
	"strings"
	"testing"
)

// Sum adds up the series of a /metrics response that match a selector such as `name` or
// `name{label="value"}`.
func Sum(t testing.TB, metrics, selector string) (total float64) {
	t.Helper()
	name, label, _ := strings.Cut(strings.TrimSuffix(selector, "}"), "{")
	for line := range strings.Lines(metrics) {
		rest, ok := strings.CutPrefix(line, name)
		if !ok || strings.IndexAny(rest, "{ ") != 0 || !strings.Contains(rest, label) {
			continue
		}
		value, err := strconv.ParseFloat(strings.TrimSpace(rest[strings.LastIndexByte(rest, ' '):]), 64)
		if err != nil {
			t.Fatalf("parse %q: %v", line, err)
		}
		total += value
	}
	return total
}
