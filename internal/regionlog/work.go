package regionlog

import "github.com/cocache/cocache/internal/invalidation"

// work is what a batch of records asks of each namespace, by the name in the records.
type work map[string]*invalidation.Set

// newWork decodes and merges records. It fails if any of them is unreadable.
func newWork(records [][]byte) (work, error) {
	w := work{}
	for _, record := range records {
		namespace, c, err := decode(record)
		if err != nil {
			return nil, err
		}
		if w[namespace] == nil {
			w[namespace] = new(invalidation.Set)
		}
		if len(c.Keys) == 0 {
			w[namespace].Add(invalidation.Invalidation{Kind: invalidation.Kind(c.Kind)})
		}
		for _, name := range c.Keys {
			w[namespace].Add(invalidation.Invalidation{Kind: invalidation.Kind(c.Kind), Name: name, Version: c.Version})
		}
	}
	return w, nil
}
