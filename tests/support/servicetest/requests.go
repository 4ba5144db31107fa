package servicetest

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
)

// InNamespace turns a request such as "GET users/keys/7" into one with the API's full path.
func InNamespace(request string) string { return strings.Replace(request, " ", " /v1/namespaces/", 1) }

// Metric returns the value of a series such as `name{label="value"}`, or -1 if the listener has none.
func Metric(t testing.TB, address, series string, headers ...string) float64 {
	t.Helper()
	_, rest, found := strings.Cut(Do(t, address, "GET /metrics", "", headers...).Body, "\n"+series+" ")
	if !found {
		return -1
	}
	text, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(text, 64)
	if err != nil {
		t.Fatal(err)
	}
	return value
}

// Decode parses JSON.
func Decode[T any](t testing.TB, text string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("decode %.300q: %v", text, err)
	}
	return v
}
