package httploader

import (
	"net/textproto"
	"slices"
	"strings"
)

// The canonical names of headers that carry a secret, or an identity that a proxy has authenticated.
// A false match only costs hits, whereas a missing one shares a user's response.
var (
	credentialSuffixes = []string{
		"Authorization", "Authentication", "Token", "Authtoken", "Accesstoken", "Apitoken",
		"Secret", "Password", "Jwt", "Jwt-Assertion", "Session", "Session-Id",
		"Api-Key", "Apikey", "Access-Key", "App-Key", "Application-Key", "Client-Key", "Functions-Key", "Secret-Key", "Subscription-Key",
		"Auth", "Email", "User", "User-Id", "Userid", "Userinfo", "Username",
	}
	credentialPrefixes = []string{
		"Auth-", "X-Auth-", "Remote-", "X-Remote-", "Cf-Access-", "Oidc-", "Tailscale-User-", "X-Amzn-Oidc-", "X-Authenticated-",
		"X-Authentik-", "X-Consumer-", "X-Forwarded-Client-Cert", "X-Forwarded-Groups", "X-Jwt-", "X-Ms-Client-Principal", "X-Pomerium-", "X-Webauth-",
	}
)

// isCredential reports whether a request header identifies a user.
func (r *Request) isCredential(name string) bool {
	return isCommonCredential(name) || slices.ContainsFunc(r.options.CredentialHeaders, func(listed string) bool { return sameHeader(listed, name) })
}

func isCommonCredential(name string) bool {
	switch name { // these cases spare most requests the search below
	case "Authorization", "Cookie":
		return true
	case "Accept", "Accept-Encoding", "Accept-Language", "Cache-Control", "Connection", "Content-Type", "If-Modified-Since", "If-None-Match",
		"Origin", "Priority", "Referer", "Traceparent", "User-Agent", "Via", "X-Forwarded-For", "X-Forwarded-Proto", "X-Request-Id":
		return false
	case "Proxy-Authorization": // the origin never sees it
		return false
	}
	if strings.HasPrefix(name, "Sec-") { // set by browsers, as Sec-Fetch-User is
		return false
	}
	name = hyphenated(name)
	return slices.ContainsFunc(credentialSuffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) ||
		slices.ContainsFunc(credentialPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// sameHeader reports whether an origin may read two canonical names as one.
func sameHeader(a, b string) bool {
	return len(a) == len(b) && hyphenated(a) == hyphenated(b)
}

// hyphenated returns a header's name as servers in the tradition of CGI read it, with a hyphen for each underscore.
func hyphenated(name string) string {
	if !strings.Contains(name, "_") {
		return name
	}
	return textproto.CanonicalMIMEHeaderKey(strings.ReplaceAll(name, "_", "-"))
}
