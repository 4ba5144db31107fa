package httploader

import "strings"

// NormalPrefix returns a key prefix with its host spelled as keys have it. It reports false if no
// URL's key can start with the prefix.
func (l *Loader) NormalPrefix(prefix string) (string, bool) {
	if strings.Contains(prefix, "/") {
		host, rest, ok := l.splitKey(prefix)
		return host + rest, ok
	}
	host, _, ok := l.splitKey(prefix + "/") // the prefix ends within the host
	return host, ok
}

// OnAllHosts reports whether a key or a prefix has no host, although keys of the namespace may have one.
func (l *Loader) OnAllHosts(prefix string) bool {
	return l.config.PassHost && strings.HasPrefix(prefix, "/")
}

// PrefixSyntax explains why NormalPrefix refuses a prefix.
func (l *Loader) PrefixSyntax() string {
	if l.config.PassHost {
		return "it must start with a slash or a host, and have no scheme, space or #, such as /products/ or shop.example.com/products/"
	}
	return "it must start with a slash, and have no space or #, such as /products/; a prefix can start with a host only if a route has pass-host"
}
