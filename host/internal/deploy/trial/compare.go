package trial

// This file compares two answers for the same key.

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/host/internal/diagnosis/verify"
	"github.com/cocache/cocache/internal/jsondiff"
	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/runtime/policy"
)

// Beyond these limits, two values differ as a whole.
const (
	maxChanges   = 10_000
	maxPathBytes = 512
)

// size is that of the value.
func (a Answer) size() int {
	if a.Value == nil {
		return 0
	}
	return len(*a.Value)
}

// differingParts names the parts in which two answers differ.
func differingParts(codec policy.Codec, a, b Answer) []string {
	defer verify.AwaitDecoding(max(a.size(), b.size()))()
	return differences(a.document(codec), b.document(codec))
}

// document has the parts of an answer that are compared, in a form that jsondiff can walk. It needs
// verify.AwaitDecoding.
func (a Answer) document(codec policy.Codec) map[string]any {
	headers := map[string]any{"Content-Type": a.ContentType}
	parts := map[string]any{"status": a.Status, "headers": headers, "tags": a.sortedTags(), "ttl": a.TTL, "version": a.Version}
	if a.NoStore {
		parts["ttl"] = "not stored"
	}
	if a.HTTP != nil {
		codec = policy.JSON // if the body is JSON
		parts["status"] = a.HTTP.Status
		for name, values := range a.HTTP.Headers {
			headers[name] = strings.Join(values, "\n")
		}
		delete(headers, "Date")
	}
	if a.Value != nil {
		isChecked := a.HTTP == nil // by load; a response may have any body
		parts["value"] = verify.Comparable(codec, string(*a.Value), isChecked)
	}
	return parts
}

func (a Answer) sortedTags() []Bytes {
	return slices.Compact(slices.Sorted(slices.Values(a.Tags)))
}

func losesTags(live, candidate Answer) bool {
	kept := candidate.sortedTags()
	return slices.ContainsFunc(live.sortedTags(), func(tag Bytes) bool {
		_, isKept := slices.BinarySearch(kept, tag)
		return !isKept
	})
}

// differences names the parts in which two documents differ. Another status makes the other parts meaningless.
func differences(a, b map[string]any) []string {
	if a["status"] != b["status"] {
		return []string{"status"}
	}
	parts := []string{"value", "headers", "tags", "ttl", "version"}
	return slices.DeleteFunc(parts, func(part string) bool {
		return jsondiff.Equal(a[part], b[part]) || part == "ttl" && haveNearTTLs(a, b)
	})
}

// haveNearTTLs reports whether the TTLs of two HTTP responses may differ only by their ages, which a Date rounds to seconds.
func haveNearTTLs(a, b map[string]any) bool {
	_, isResponse := a["status"].(int)
	first, firstErr := units.ParseDuration(fmt.Sprint(a["ttl"]))
	second, secondErr := units.ParseDuration(fmt.Sprint(b["ttl"]))
	return isResponse && firstErr == nil && secondErr == nil && (first-second).Abs() < 2*time.Second
}

// changes are the differences between two documents, by part and JSON Pointer, as in value/name.
type changes map[string]jsondiff.Difference

func changesOf(a, b map[string]any) changes {
	all := changes{}
	for _, part := range differences(a, b) {
		found := changes{}
		for d := range jsondiff.Compare(a[part], b[part]) {
			if len(found) == maxChanges || len(d.Path) > maxPathBytes {
				found = changes{"": {Old: jsondiff.Open(a[part]), New: jsondiff.Open(b[part])}}
				break
			}
			found[d.Path] = d
		}
		for path, d := range found {
			all[part+path] = d
		}
	}
	return all
}

func (c changes) has(path string) bool {
	_, ok := c[path]
	return ok
}

// without returns the sorted paths of the changes that volatile does not explain. A place in the value has
// only its JSON Pointer.
func (c changes) without(volatile changes) (paths []string) {
	for path, d := range c {
		if volatile.explain(path, d.New) {
			continue
		}
		if strings.HasPrefix(path, "value/") {
			path = strings.TrimPrefix(path, "value")
		}
		paths = append(paths, path)
	}
	slices.Sort(paths)
	return paths
}

// explain reports whether the changes between two runs of the live code account for a change of the new code.
// They do not if the new code has a type that neither run has, as when it drops a timestamp.
func (c changes) explain(path string, candidate any) bool {
	if d, ok := c[path]; ok {
		return reflect.TypeOf(candidate) == reflect.TypeOf(d.Old) || reflect.TypeOf(candidate) == reflect.TypeOf(d.New)
	}
	for i, r := range path {
		if r == '/' && c.has(path[:i]) {
			return true
		}
	}
	return false
}
