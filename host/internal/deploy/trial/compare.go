package trial

// This file compares two answers for the same key.

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/internal/verify"
	"github.com/cocache/cocache/internal/jsondiff"
	"github.com/cocache/cocache/runtime/policy"
)

// Beyond these limits, two values differ as a whole.
const (
	maxChanges   = 10_000
	maxPathBytes = 512
)

// The paths of parts in a document.
const statusPath, valuePath = "/status", "/value"

// document has the parts of an answer that are compared, in a form that jsondiff can walk.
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
		parts["value"] = verify.Comparable(codec, string(*a.Value))
	}
	return parts
}

func (a Answer) sortedTags() []Bytes {
	if a.Tags == nil {
		return []Bytes{}
	}
	return slices.Compact(slices.Sorted(slices.Values(*a.Tags)))
}

// lostTags returns the tags of live that candidate lacks.
func lostTags(live, candidate Answer) []Bytes {
	kept := candidate.sortedTags()
	return slices.DeleteFunc(live.sortedTags(), func(tag Bytes) bool { return slices.Contains(kept, tag) })
}

// differences names the parts in which two documents differ. Another status makes the other parts meaningless.
func differences(a, b map[string]any) []string {
	if a["status"] != b["status"] {
		return []string{"status"}
	}
	parts := []string{"value", "headers", "tags", "ttl", "version"}
	return slices.DeleteFunc(parts, func(part string) bool { return reflect.DeepEqual(a[part], b[part]) })
}

// changes are the differences between two documents, by path.
type changes map[string]jsondiff.Difference

func changesOf(a, b map[string]any) changes {
	all := changes{}
	for _, part := range differences(a, b) {
		found := changes{}
		for d := range jsondiff.Compare(a[part], b[part]) {
			if len(found) == maxChanges || len(d.Path) > maxPathBytes {
				found = changes{"": {Old: a[part], New: b[part]}}
				break
			}
			found[d.Path] = d
		}
		for path, d := range found {
			all["/"+part+path] = d
		}
	}
	return all
}

// explain reports whether the changes between two runs of the live code account for a change of the new code.
// They do not if the new code has a type that neither run has, as when it drops a timestamp.
func (c changes) explain(path string, candidate any) bool {
	if d, ok := c[path]; ok {
		return reflect.TypeOf(candidate) == reflect.TypeOf(d.Old) || reflect.TypeOf(candidate) == reflect.TypeOf(d.New)
	}
	for path != "" {
		path = path[:strings.LastIndexByte(path, '/')]
		if _, ok := c[path]; ok {
			return true
		}
	}
	return false
}

// shownPath returns a JSON Pointer for a place in the value, and otherwise a name such as tags or headers/Vary.
func shownPath(path string) string {
	if strings.HasPrefix(path, valuePath+"/") {
		return path[len(valuePath):]
	}
	return path[1:]
}

// excerpt returns the start of one side of a difference as JSON, or "" if that side is missing.
func excerpt(value any) string {
	if value == (jsondiff.Missing{}) {
		return ""
	}
	text, _ := json.Marshal(value) // a document has only JSON's types
	return fmt.Sprintf("%.200s", text)
}
