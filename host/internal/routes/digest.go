package routes

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// Digest implements httploader.Routes. Digests are stored, so a release that computes other ones
// invalidates these namespaces.
func (index byKey) Digest() string {
	all := slices.Concat(index.withHost, index.withoutHost)
	shaping := slices.DeleteFunc(slices.Clone(all), func(r *Route) bool { return !r.HTTP.ShapesEntries() })
	if len(shaping) == 0 {
		return ""
	}
	var lines []string
	for _, r := range all {
		// A route without rules counts if it can take URLs from one that has some.
		if slices.ContainsFunc(shaping, func(other *Route) bool { return r.urls.overlaps(other.urls) }) {
			lines = append(lines, fmt.Sprintf("%q %q %q %t %s", r.Host, r.Path, r.Key, r.HTTP.PassHost, r.Rules.Shape()))
		}
	}
	slices.Sort(lines)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(lines, "\n"))))
}
