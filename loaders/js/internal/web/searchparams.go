package web

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"github.com/dop251/goja"
)

// An index of names makes a loop over all of them linear. It costs as much as a few searches of a long query,
// and each removal needs a new one.
const (
	minIndexedPairs     = 32
	searchesBeforeIndex = 8
)

// searchParams is the state of a URLSearchParams.
type searchParams struct {
	pairs     []pair
	isChanged bool // since its URL last took the query

	searches int              // since the last removal
	indexed  int              // how many pairs byName has
	byName   map[string][]int // positions in pairs

	longValues map[int]*convertedText // by position in pairs
}

func newSearchParamsClass() *class {
	return &class{
		name: "URLSearchParams", length: 1,
		construct: func(r *Realm, prototype *goja.Object, args arguments) *goja.Object {
			return r.newInstance(prototype, r.searchParamsFrom(args.at(0)))
		},
		members: slices.Concat([]member{
			getter("size", func(_ *Realm, s *searchParams) any { return len(s.pairs) }),
			method("append", 2, func(r *Realm, s *searchParams, args arguments) any {
				added := pair{r.text(args.at(0)), r.text(args.at(1))}
				s.pairs, s.isChanged = append(s.pairs, added), true
				return nil
			}),
			method("delete", 2, func(r *Realm, s *searchParams, args arguments) any {
				_, matches := r.pairMatcher(args)
				s.replace(slices.DeleteFunc(s.pairs, matches))
				return nil
			}),
			method("get", 1, func(r *Realm, s *searchParams, args arguments) any {
				if found := s.find(r.text(args.at(0))); len(found) > 0 {
					return s.valueAt(r, found[0])
				}
				return goja.Null()
			}),
			method("getAll", 1, func(r *Realm, s *searchParams, args arguments) any {
				var values []any
				for _, i := range s.find(r.text(args.at(0))) {
					values = append(values, s.valueAt(r, i))
				}
				return r.rt.NewArray(values...)
			}),
			method("has", 2, func(r *Realm, s *searchParams, args arguments) any {
				name, matches := r.pairMatcher(args)
				return slices.ContainsFunc(s.find(name), func(i int) bool { return matches(s.pairs[i]) })
			}),
			method("set", 2, func(r *Realm, s *searchParams, args arguments) any {
				s.set(pair{r.text(args.at(0)), r.text(args.at(1))})
				return nil
			}),
			method("sort", 0, func(r *Realm, s *searchParams, _ arguments) any {
				s.replace(s.pairs) // first, because the sort may stop halfway
				slices.SortStableFunc(s.pairs, func(a, b pair) int {
					r.must(r.vs.Stopped()) // pairs can share a long name, so memory does not bound the time
					return compareCodeUnits(a.name, b.name)
				})
				return nil
			}),
		}, iterableMembers[*searchParams]("URLSearchParams", searchParamsIteratorClass), []member{
			method("toString", 0, func(_ *Realm, s *searchParams, _ arguments) any { return formatQuery(s.pairs) }),
			tagMember("URLSearchParams"),
		}),
	}
}

// searchParamsFrom converts a query, an iterable of pairs or a record.
func (r *Realm) searchParamsFrom(init goja.Value) *searchParams {
	s := &searchParams{}
	switch o, isObject := init.(*goja.Object); {
	case !isPresent(init):
	case !isObject:
		s.pairs = parseQuery(r.text(init))
	case isPresent(o.GetSymbol(goja.SymIterator)):
		r.eachPair(o, "URLSearchParams: each entry must be a [name, value] pair", func(name, value string) {
			s.pairs = append(s.pairs, pair{name, value})
		})
	default:
		// Go cannot read a property whose name has a lone surrogate. Such names may become one, which keeps the last value.
		entries := r.invoke(r.builtin.Get("Object").ToObject(r.rt), "entries", o).ToObject(r.rt)
		r.eachPair(entries, "URLSearchParams: Object.entries must return pairs", func(name, value string) { s.set(pair{name, value}) })
	}
	return s
}

// pairMatcher converts a name and an optional value.
func (r *Realm) pairMatcher(args arguments) (name string, matches func(pair) bool) {
	name = r.text(args.at(0))
	if goja.IsUndefined(args.at(1)) {
		return name, func(p pair) bool { return p.name == name }
	}
	wanted := pair{name, r.text(args.at(1))}
	return name, func(p pair) bool { return p == wanted }
}

func (s *searchParams) pairAt(i int) (pair, bool) { return pairAt(s.pairs, i) }

// valueAt converts a long value only once.
func (s *searchParams) valueAt(r *Realm, i int) goja.Value {
	text := s.pairs[i].value
	if len(text) < longText {
		return r.rt.ToValue(text)
	}
	if s.longValues == nil {
		s.longValues = map[int]*convertedText{}
	}
	if s.longValues[i] == nil {
		s.longValues[i] = &convertedText{}
	}
	return s.longValues[i].of(r, text)
}

// replace must accompany any change but an append or a new value, because it drops the index.
func (s *searchParams) replace(pairs []pair) { *s = searchParams{pairs: pairs, isChanged: true} }

func (s *searchParams) set(p pair) {
	found := s.find(p.name)
	s.isChanged = true
	if len(found) == 0 {
		s.pairs = append(s.pairs, p)
		return
	}
	s.pairs[found[0]] = p
	if rest := found[0] + 1; len(found) > 1 {
		kept := slices.DeleteFunc(s.pairs[rest:], func(other pair) bool { return other.name == p.name })
		s.replace(s.pairs[:rest+len(kept)])
	}
}

// find returns the positions of the pairs with a name.
func (s *searchParams) find(name string) (found []int) {
	s.searches++
	if len(s.pairs) < minIndexedPairs || s.searches <= searchesBeforeIndex {
		for i, p := range s.pairs {
			if p.name == name {
				found = append(found, i)
			}
		}
		return found
	}
	if s.byName == nil {
		s.byName = map[string][]int{}
	}
	for ; s.indexed < len(s.pairs); s.indexed++ {
		key := s.pairs[s.indexed].name
		s.byName[key] = append(s.byName[key], s.indexed)
	}
	return s.byName[name]
}

// compareCodeUnits orders texts as UTF-16 does, where U+E000 to U+FFFF follow the characters beyond them.
func compareCodeUnits(a, b string) int {
	rank := func(char rune) rune {
		if char >= 0xe000 && char <= 0xffff {
			return char + utf8.MaxRune
		}
		return char
	}
	for a != "" && b != "" {
		x, size := utf8.DecodeRuneInString(a)
		if y, _ := utf8.DecodeRuneInString(b); x != y {
			return cmp.Compare(rank(x), rank(y))
		}
		a, b = a[size:], b[min(size, len(b)):]
	}
	return cmp.Compare(len(a), len(b))
}
