package field

import (
	"strconv"

	"github.com/cocache/cocache/host/config/document"
)

// RecordList is a list of mappings. item describes one of them, bound to its place. A single mapping
// is a list of one.
func RecordList[T any](dst *[]T, item func(*T) Value) Value {
	blank := item(new(T))
	return Value{Shape: Records, Fields: blank.Fields, One: blank.One,
		Read: func(r *Reader, n *document.Node) {
			if n.Kind == document.Mapping {
				only := *n
				n.Kind, n.Entries, n.Items = document.List, nil, []*document.Node{&only}
			}
			if n.Kind != document.List && n.Kind != document.Broken {
				r.Fail(n, "must be a list of mappings, but is %s", n.Kind)
			}
			*dst = make([]T, len(n.Items))
			for i, node := range n.Items {
				item(&(*dst)[i]).Read(r, node)
			}
		},
		Entries: func() Section {
			all := make(Section, len(*dst))
			for i := range all {
				all[i] = Field{Name: strconv.Itoa(i), Value: item(&(*dst)[i])}
			}
			return all
		}}
}
