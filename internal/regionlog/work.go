package regionlog

// work is what a batch of records asks of each namespace, by the name in the records.
type work map[string]*namespaceWork

// namespaceWork merges the changes of a namespace. It must be applied in the order of its fields.
type namespaceWork struct {
	removals   map[string]Kind   // by key; the strongest of Invalidate, Evict and Purge
	floors     map[string]uint64 // by key; only those after the key's last purge
	tags       map[string]bool
	prefixes   []string
	everything bool
}

// newWork decodes and merges records. It fails if any of them is unreadable.
func newWork(records [][]byte) (work, error) {
	w := work{}
	for _, record := range records {
		namespace, c, err := decode(record)
		if err != nil {
			return nil, err
		}
		if w[namespace] == nil {
			w[namespace] = &namespaceWork{removals: map[string]Kind{}, floors: map[string]uint64{}, tags: map[string]bool{}}
		}
		w[namespace].add(c)
	}
	return w, nil
}

func (w *namespaceWork) add(c Change) {
	w.everything = w.everything || c.Kind == Everything
	for _, key := range c.Keys {
		switch c.Kind {
		case Tags:
			w.tags[key] = true
		case Prefixes:
			w.prefixes = append(w.prefixes, key)
		case Floor:
			w.floors[key] = max(w.floors[key], c.Version)
		case Purge:
			delete(w.floors, key)
			fallthrough
		default:
			w.removals[key] = max(w.removals[key], c.Kind)
		}
	}
}
