// Package routes finds the namespace and the key for a host and a path.
//
// It keeps three rules:
//
//   - The most specific host wins: a name, then a wildcard, then any host.
//   - Among the routes of one host, the most specific path wins. Two paths that match a common
//     request are an error unless one matches strictly fewer, so the order of routes never matters.
//   - A tenant's host is served by that tenant's routes only, and never replaces a configured host.
package routes

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/internal/keytemplate"
)

// Spec is a route as users write it.
type Spec struct {
	Host      string // "a.example.com", "*.example.com", or empty for any
	Path      string // a prefix, unless it has parameters or there is a Key
	Namespace string
	Key       string // a template of the path's parameters; empty for the path and query
	CORS      CORS
	HTTP      httploader.Options // for a namespace with an http loader
}

// Route is a valid Spec. It is immutable.
type Route struct {
	Spec
	pattern pattern
	key     keytemplate.Template
}

// Error is a fault in one field of a list of routes.
type Error struct {
	Index   int
	Field   string // as users write it, such as "path" or "cors.origins"
	Message string
}

func (e *Error) Error() string { return fmt.Sprintf("routes[%d].%s: %s", e.Index, e.Field, e.Message) }

// Set is the routes of one owner. It is immutable, and a nil Set has no routes.
type Set struct {
	byHost map[string][]*Route // each list starts with the most specific path
}

// Compile prepares routes for matching. Its error joins an *Error for each fault.
func Compile(specs []Spec) (*Set, error) {
	s, faults := compile(specs)
	if len(faults) == 0 {
		return s, nil
	}
	var err error
	for _, fault := range faults {
		err = errors.Join(err, fault)
	}
	return nil, err
}

// Check returns the faults for which Compile would fail.
func Check(specs []Spec) []*Error {
	_, faults := compile(specs)
	return faults
}

func compile(specs []Spec) (s *Set, faults []*Error) {
	s = &Set{byHost: map[string][]*Route{}}
	for i, spec := range specs {
		route, fault := newRoute(spec)
		if fault == nil {
			fault = route.conflict(s.byHost[route.Host])
		}
		if fault != nil {
			fault.Index = i
			faults = append(faults, fault)
			continue
		}
		s.byHost[route.Host] = append(s.byHost[route.Host], route)
	}
	for _, list := range s.byHost {
		slices.SortFunc(list, func(a, b *Route) int { return a.pattern.compare(b.pattern) })
	}
	return s, faults
}

func newRoute(spec Spec) (_ *Route, fault *Error) {
	r := &Route{Spec: spec}
	var err error
	if r.Host, err = parseHost(spec.Host); err != nil {
		return nil, &Error{Field: "host", Message: err.Error()}
	}
	if r.pattern, err = parsePattern(spec.Path, spec.Key != ""); err != nil {
		return nil, &Error{Field: "path", Message: err.Error()}
	}
	if spec.Key != "" {
		if r.key, err = parseKey(spec, r.pattern); err != nil {
			return nil, &Error{Field: "key", Message: err.Error()}
		}
	}
	if err := spec.CORS.check(); err != nil {
		return nil, &Error{Field: "cors.origins", Message: err.Error()}
	}
	return r, nil
}

func parseKey(spec Spec, path pattern) (keytemplate.Template, error) {
	key, err := keytemplate.Parse(spec.Key)
	if err != nil {
		return key, err
	}
	for _, name := range key.Columns {
		if path.parameter(name) < 0 {
			return key, fmt.Errorf("{%s} is not a parameter of the path %q", name, spec.Path)
		}
	}
	return key, nil
}

// conflict reports the first of others that makes r ambiguous.
func (r *Route) conflict(others []*Route) *Error {
	for _, other := range others {
		example, overlap := r.pattern.overlap(other.pattern)
		if !overlap {
			continue
		}
		switch inside, outside := r.pattern.within(other.pattern), other.pattern.within(r.pattern); {
		case inside && outside:
			return &Error{Field: "path", Message: fmt.Sprintf("ambiguous route: %q matches the same requests as the earlier %q; remove one of them", r.Path, other.Path)}
		case !inside && !outside:
			return &Error{Field: "path", Message: fmt.Sprintf("ambiguous route: %q and the earlier %q both match %s, and neither is more specific", r.Path, other.Path, example)}
		}
	}
	return nil
}

// KeyOf returns the key for a request target that r matches: the path and query as they were sent,
// or the key template with decoded parameters.
func (r *Route) KeyOf(target string) string {
	if r.Key == "" {
		return target
	}
	path, _, _ := strings.Cut(target, "?")
	return r.expand(path, unescape)
}

// URLOf is KeyOf for a namespace whose keys are URLs. Parameters stay encoded, and the query is kept.
func (r *Route) URLOf(target string) string {
	if r.Key == "" {
		return target
	}
	path, _, _ := strings.Cut(target, "?")
	return r.expand(path, func(s string) string { return s }) + target[len(path):]
}

func (r *Route) expand(path string, convert func(string) string) string {
	values := make([][]byte, len(r.key.Columns))
	for i, name := range r.key.Columns {
		values[i] = []byte(convert(r.pattern.value(path, r.pattern.parameter(name))))
	}
	return r.key.Expand(values)
}

// IsURLTemplate reports whether a key template yields a path that can be sent to an origin.
func IsURLTemplate(key string) bool {
	return strings.HasPrefix(key, "/") && !strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r > '~' || r == '?' || r == '#' })
}
