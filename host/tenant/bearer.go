package tenant

import "strings"

// Bearer is the digest of the one token in the values of an HTTP request's Authorization;
// that of none is nobody's.
func Bearer(authorization []string) (none Digest) {
	if token := BearerToken(authorization); token != "" {
		return DigestOf(token)
	}
	return none
}

// BearerToken returns the one token in the values of an HTTP request's Authorization, or "".
func BearerToken(authorization []string) string {
	if len(authorization) != 1 {
		return ""
	}
	scheme, token, _ := strings.Cut(authorization[0], " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimLeft(token, " ")
}
