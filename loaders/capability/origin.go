package capability

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strings"

	"github.com/cocache/cocache/internal/net/httpfield"
)

// origin is a scheme, a host and a port; the host's first label may be `*`.
type origin struct{ scheme, host, port string }

type origins []origin

func (o origin) String() string {
	host := o.host
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	if o.port == httpfield.DefaultPort(o.scheme) {
		return o.scheme + "://" + host
	}
	return o.scheme + "://" + host + ":" + o.port
}

func (o origin) address() string { return net.JoinHostPort(o.host, o.port) }

// originOf is the origin of an absolute http or https URL.
func originOf(u *URL) (origin, error) {
	o := origin{scheme: u.Scheme(), host: strings.Trim(u.Hostname(), "[]"), port: cmp.Or(u.Port(), httpfield.DefaultPort(u.Scheme()))}
	switch {
	case o.scheme != "http" && o.scheme != "https":
		return origin{}, fmt.Errorf("the scheme %.20q is not supported; use http or https", o.scheme)
	case o.port == "0":
		return origin{}, errors.New("the port must be a number between 1 and 65535")
	}
	return o, nil
}

// notHost is true for what cannot stand in a name after conversion to punycode.
func notHost(r rune) bool {
	return !(r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r == '-' || r == '.' || r == '_')
}

func parseOrigins(texts []string) (origins, error) {
	var out origins
	for _, text := range texts {
		o, err := parseOrigin(text)
		if err != nil {
			return nil, err
		}
		out = append(out, o)
	}
	return out, nil
}

// CheckOrigin says what is wrong with an origin of the form that
// FetchConfig.Origins takes.
func CheckOrigin(text string) error {
	_, err := parseOrigin(text)
	return err
}

// SplitOrigin returns the parts by which a Fetcher compares such an origin. The host is in lower
// case and in punycode, without escapes, and the port is never empty.
func SplitOrigin(text string) (scheme, host, port string, _ error) {
	o, err := parseOrigin(text)
	return o.scheme, o.host, o.port, err
}

// AllowsOrigin reports whether a list like FetchConfig.Origins has an origin. An invalid one matches nothing.
func AllowsOrigin(list []string, text string) bool {
	allowed, _ := parseOrigins(list)
	o, err := parseOrigin(text)
	return err == nil && allowed.match(o)
}

// hostPattern is a name, or the names that `*` as the whole first label stands
// for.
var hostPattern = regexp.MustCompile(`^(\*\.)?[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$`)

// parseOrigin is stricter than the URL Standard, which would silently repair typos
// and read 010.0.0.1 as 8.0.0.1.
func parseOrigin(text string) (origin, error) {
	scheme, rest, _ := strings.Cut(strings.ToLower(text), "://")
	switch {
	case strings.Contains(text, "@"): // not repeated: it may hold a password
		return origin{}, errors.New("an origin must not contain a user name or password; use scheme://host[:port]")
	case scheme != "http" && scheme != "https":
		return origin{}, fmt.Errorf("%q is not an origin; use http://host[:port] or https://host[:port]", text)
	}
	// IDNA rejects * in an international name, so a plain label stands in for it.
	parsed, wildcard := text, strings.HasPrefix(rest, "*.")
	if wildcard {
		parsed = strings.Replace(text, "*", "x", 1)
	}
	u, err := ParseURL(parsed, nil)
	if err != nil {
		return origin{}, fmt.Errorf("%q: %w", text, err)
	}
	o, err := originOf(u)
	if err != nil {
		return origin{}, fmt.Errorf("%q: %w", text, err)
	}
	if wildcard {
		o.host = "*" + o.host[1:]
	}
	writtenHost, _, _ := strings.Cut(rest, ":")
	switch {
	case strings.ContainsAny(rest, "/\\?# \t\r\n") || strings.HasSuffix(rest, ":"):
		return origin{}, fmt.Errorf("%q must contain only a scheme, host and port; use %s", text, o)
	case u.IsIPv4() && writtenHost != o.host:
		return origin{}, fmt.Errorf("%q: write an IPv4 address as four decimal numbers without leading zeros", text)
	case !isAddress(o.host) && !hostPattern.MatchString(o.host):
		return origin{}, fmt.Errorf("%q: invalid host name; a wildcard must be the whole first label, as in https://*.example.com", text)
	}
	return o, nil
}

func isAddress(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

// byText leaves out those with a wildcard.
func (os origins) byText() map[string]origin {
	texts := make(map[string]origin, len(os))
	for _, o := range os {
		if !strings.HasPrefix(o.host, "*") {
			texts[o.String()] = o
		}
	}
	return texts
}

func (os origins) match(o origin) bool {
	_, ok := os.find(o)
	return ok
}

// find is the first that admits o.
func (os origins) find(o origin) (origin, bool) {
	_, parent, _ := strings.Cut(o.host, ".")
	for _, a := range os {
		if a.scheme == o.scheme && a.port == o.port && (a.host == o.host || a.host == "*."+parent) {
			return a, true
		}
	}
	return origin{}, false
}
