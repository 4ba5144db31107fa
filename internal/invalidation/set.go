package invalidation

import "iter"

// Set merges the invalidations of one namespace. Applying a Set has at least the effect of applying
// everything that was added to it, in that order. The zero Set is empty.
//
//   - A key keeps its strongest removal, and its highest floor since its last purge.
//   - Any other invalidation is kept once. Prefixes stay exact, because a namespace may still
//     normalize them. Only a Record shortens them.
//   - The prefix Everything replaces all invalidations except those that change a key's versions.
type Set struct {
	byKind       [kindLimit]map[string]uint64 // the version of each name
	count, bytes int
}

// Add merges an invalidation of a known kind into s.
func (s *Set) Add(in Invalidation) {
	if in.Kind == KindEverything {
		in = Everything.Invalidation()
	}
	if in.Kind == KindPrefix {
		in = ParsePrefix(in.Name).Invalidation()
	}
	if s.covers(in) {
		return
	}
	s.removeCoveredBy(in)
	if s.byKind[in.Kind] == nil {
		s.byKind[in.Kind] = map[string]uint64{}
	}
	s.byKind[in.Kind][in.Name] = in.Version
	s.count, s.bytes = s.count+1, s.bytes+len(in.Name)
}

// changesVersions reports whether k has an effect that Everything lacks.
func (k Kind) changesVersions() bool { return k == KindPurge || k == KindFloor }

// covers reports whether s makes in unnecessary.
func (s *Set) covers(in Invalidation) bool {
	switch {
	case s.HasEverything() && !in.Kind.changesVersions():
		return true
	case in.Kind == KindPurge: // a floor may have followed the last one
		return false
	}
	for stronger := in.Kind + 1; stronger.Removes(); stronger++ {
		if s.has(stronger, in.Name) {
			return true
		}
	}
	version, ok := s.byKind[in.Kind][in.Name]
	return ok && version >= in.Version
}

// removeCoveredBy removes the invalidations that in makes unnecessary.
func (s *Set) removeCoveredBy(in Invalidation) {
	if in == Everything.Invalidation() {
		kept := *s
		*s = Set{}
		for old := range kept.All() {
			if old.Kind.changesVersions() {
				s.Add(old)
			}
		}
		return
	}
	s.remove(in.Kind, in.Name)
	for weaker := in.Kind - 1; in.Kind.Removes() && weaker.Removes(); weaker-- {
		s.remove(weaker, in.Name)
	}
	if in.Kind == KindPurge {
		s.remove(KindFloor, in.Name)
	}
}

func (s *Set) has(kind Kind, name string) bool {
	_, ok := s.byKind[kind][name]
	return ok
}

func (s *Set) remove(kind Kind, name string) {
	if s.has(kind, name) {
		delete(s.byKind[kind], name)
		s.count, s.bytes = s.count-1, s.bytes-len(name)
	}
}

// HasEverything reports whether s invalidates the whole namespace.
func (s *Set) HasEverything() bool { return s.has(KindPrefix, string(Everything)) }

// Size returns the number of invalidations, and the total length of their names.
func (s *Set) Size() (count, bytes int) { return s.count, s.bytes }

// All returns the invalidations in the order in which they must be applied. In particular, a key's
// purge precedes its floor.
func (s *Set) All() iter.Seq[Invalidation] {
	return func(yield func(Invalidation) bool) {
		for kind, versions := range s.byKind {
			for name, version := range versions {
				if !yield(Invalidation{Kind(kind), name, version}) {
					return
				}
			}
		}
	}
}

// Batches returns All in batches of at most size invalidations.
func (s *Set) Batches(size int) (batches []Batch) {
	for in := range s.All() {
		last := len(batches) - 1
		if last < 0 || batches[last].Kind() != in.Kind || len(batches[last]) == size {
			batches = append(batches, Batch{in})
		} else {
			batches[last] = append(batches[last], in)
		}
	}
	return batches
}
