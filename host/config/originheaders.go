package config

import (
	"net/textproto"
	"regexp"
	"strings"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/internal/plan"
)

var secretPlaceholder = regexp.MustCompile(`\{\{secret:([^{}]*)\}\}`)

// originSecrets returns the secrets that the headers of an http loader use. n is the loader.
func (r *reader) originSecrets(n *document.Node, l *Loader) (used map[string]Secret) {
	if headers := n.Get("http", "headers"); headers != nil {
		for _, e := range headers.Entries {
			template := l.source.HTTP.HeadersToAdd()[textproto.CanonicalMIMEHeaderKey(e.Name)]
			if rest := secretPlaceholder.ReplaceAllString(template, ""); strings.Contains(rest, "{{") {
				r.Fail(e.Value, "has a malformed placeholder; write {{secret:NAME}}")
			}
			for _, m := range secretPlaceholder.FindAllStringSubmatch(template, -1) {
				if r.checkOriginSecret(e.Value, m[1], l) {
					if used == nil {
						used = map[string]Secret{}
					}
					used[m[1]] = l.Secrets[m[1]]
				}
			}
		}
	}
	for name := range l.Secrets {
		at := n.Get("secrets", name)
		r.without("does not apply to the http loader, which sends a secret only in headers, and only to its origin", at.Get("expose"), at.Get("params"), at.Get("origins"))
		if _, ok := used[name]; !ok && !inherited(at) {
			r.Warn(at, "has no effect, because no value in loader.http.headers has {{secret:%s}}", name)
		}
	}
	return used
}

// checkOriginSecret reports whether the loader has the secret. A tenant's definition stays valid without it.
func (r *reader) checkOriginSecret(at *document.Node, name string, l *Loader) bool {
	s, ok := l.Secrets[name]
	switch {
	case !secretNames.Pattern.MatchString(name):
		r.Fail(at, "invalid secret name %q: use %s", name, secretNames.Rule)
	case !ok && r.tenant:
		r.Warn(at, "requests to the origin fail until the secret %s is stored, as a single line, with cocache-run secret put", name)
	case !ok:
		r.Fail(at, `unknown secret %s; add it to loader.secrets, such as { %[1]s: { value: "${API_KEY}" } }`, name)
	case len(strings.TrimSpace(s.Value)) < plan.MinOriginSecret:
		r.Warn(at, "requests to the origin fail, because the secret %s has fewer than %d bytes and could not be masked in responses; use a longer one", name, plan.MinOriginSecret)
	}
	return ok
}
