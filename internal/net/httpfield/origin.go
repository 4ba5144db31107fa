package httpfield

import "strings"

// DefaultPort returns the port that the scheme http or https implies, and "" for any other scheme.
func DefaultPort(scheme string) string {
	switch scheme {
	case "http":
		return "80"
	case "https":
		return "443"
	}
	return ""
}

// NormalOrigin returns scheme://host[:port] as browsers write it in the Origin field: in lower
// case, and without the scheme's default port.
func NormalOrigin(origin string) string {
	origin = strings.ToLower(origin)
	scheme, _, _ := strings.Cut(origin, "://")
	if port := DefaultPort(scheme); port != "" {
		return strings.TrimSuffix(origin, ":"+port)
	}
	return origin
}
