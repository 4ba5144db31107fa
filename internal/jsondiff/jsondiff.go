// Package jsondiff lists the paths at which two JSON values differ.
package jsondiff

import (
	"iter"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Missing stands for a member or an element that only the other value has. JSON's null is nil.
type Missing struct{}

// Difference is a place at which two values differ.
type Difference struct {
	// Path is a JSON Pointer (RFC 6901). It is empty for the whole value.
	Path     string
	Old, New any
}

// Compare yields the innermost differences between two values that encoding/json has decoded into an any.
// It visits members by name and elements by index, both in ascending order.
func Compare(before, after any) iter.Seq[Difference] {
	return func(yield func(Difference) bool) { walk(nil, before, after, yield) }
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

// walk reports whether to continue. It joins a path only for a difference, which keeps deep values cheap.
func walk(path []string, before, after any, yield func(Difference) bool) bool {
	switch before := before.(type) {
	case map[string]any:
		if after, ok := after.(map[string]any); ok {
			names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
			slices.Sort(names)
			for _, name := range slices.Compact(names) {
				if !walk(append(path, "/", pointerEscapes.Replace(name)), member(before, name), member(after, name), yield) {
					return false
				}
			}
			return true
		}
	case []any:
		if after, ok := after.([]any); ok {
			for i := range max(len(before), len(after)) {
				if !walk(append(path, "/", strconv.Itoa(i)), element(before, i), element(after, i), yield) {
					return false
				}
			}
			return true
		}
	}
	return reflect.DeepEqual(before, after) || yield(Difference{strings.Join(path, ""), before, after})
}

func member(object map[string]any, name string) any {
	if value, ok := object[name]; ok {
		return value
	}
	return Missing{}
}

func element(array []any, i int) any {
	if i < len(array) {
		return array[i]
	}
	return Missing{}
}
