package config

import (
	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
)

// Storage is a namespace's quota in Redis. The zero value means no limit.
type Storage struct{ MaxBytes int64 }

// value is a mapping or off, so that a namespace can override the defaults.
func (s *Storage) value() field.Value {
	v := field.Nested(field.Section{
		{Name: "max-bytes", Doc: "caches evict to stay below this size, and stores refuse to grow beyond it", Example: "1GiB",
			Value: field.Unless(&s.MaxBytes, field.Bytes(&s.MaxBytes))},
	}).Then(func(r *field.Reader, n *document.Node) {
		if n.Get("max-bytes") == nil {
			r.Add(n.Key, document.Join(n.Path, "max-bytes"), "is required unless storage is off")
		}
	})
	return v.OrOff(func() bool { return s.MaxBytes == 0 })
}
