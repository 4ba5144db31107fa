// Package jsondiff lists the paths at which two JSON values differ.
package jsondiff

import (
	"iter"
	"maps"
	"math"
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
	Path string
	// Of a Text, only the first level is decoded.
	Old, New any
}

// Compare yields the innermost differences between two Texts, or two values that encoding/json has decoded
// into an any. It visits members by name and elements by index, both in ascending order.
func Compare(before, after any) iter.Seq[Difference] {
	return func(yield func(Difference) bool) { (&walker{yield: yield}).walk(before, after) }
}

// Equal reports whether Compare finds no difference.
func Equal(before, after any) bool {
	if isSameText(before, after, math.MaxInt) {
		return true
	}
	for range Compare(before, after) {
		return false
	}
	return true
}

// maxSkipped limits the Texts whose bytes are compared before they are opened, because each level repeats that.
const maxSkipped = 4 << 10

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

type walker struct {
	path  []byte // of the values that are being compared
	yield func(Difference) bool
}

// walk reports whether to continue.
func (w *walker) walk(before, after any) bool {
	if isSameText(before, after, maxSkipped) {
		return true
	}
	before, after = Open(before), Open(after)
	switch before := before.(type) {
	case map[string]any:
		if after, ok := after.(map[string]any); ok {
			names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
			slices.Sort(names)
			for _, name := range slices.Compact(names) {
				if !w.descend(pointerEscapes.Replace(name), member(before, name), member(after, name)) {
					return false
				}
			}
			return true
		}
	case []any:
		if after, ok := after.([]any); ok {
			for i := range max(len(before), len(after)) {
				a, b := element(before, i), element(after, i)
				if !isSameText(a, b, maxSkipped) && !w.descend(strconv.Itoa(i), a, b) { // most elements need no path
					return false
				}
			}
			return true
		}
	}
	return reflect.DeepEqual(before, after) || w.yield(Difference{string(w.path), before, after})
}

func (w *walker) descend(step string, before, after any) bool {
	parent := len(w.path)
	w.path = append(append(w.path, '/'), step...)
	more := w.walk(before, after)
	w.path = w.path[:parent]
	return more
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
