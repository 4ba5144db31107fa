package config

import (
	"errors"
	"strings"
	"time"

	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/policy"
)

// HTTPLoader has the settings of the built-in http loader.
type HTTPLoader struct {
	Origin                    string
	H2C                       bool
	DefaultTTL, PassTTL, Keep time.Duration
	// Headers are added to every request to the origin. Their names are canonical, and their values may have secret placeholders.
	Headers map[string]string
	// FollowRedirects are origins, as in Loader.AllowHTTP.
	FollowRedirects []string
	// RedirectsGranted is Loader.OriginGranted for those: the operator has named each of them, without a wildcard.
	RedirectsGranted bool
	// PassHost reports that a route to the namespace has pass-host. It is not a field of the file.
	PassHost bool
	// LimitsForwards reports that loads.max-concurrent is set, and so applies to the requests of a route.
	LimitsForwards bool
}

var defaultHTTP = HTTPLoader{DefaultTTL: policy.Off, PassTTL: 10 * time.Second, Keep: 10 * time.Minute}

func (h *HTTPLoader) fields() field.Value {
	return field.Nested(field.Section{
		{Name: "origin", Required: true, Doc: "the server to cache, as scheme://host[:port]", Example: "http://127.0.0.1:3000",
			Value: originField(&h.Origin)},
		{Name: "h2c", Doc: "use HTTP/2 without TLS, as a gRPC server needs", Example: "true", Value: field.Unless(&h.H2C, field.Switch(&h.H2C))},
		{Name: "headers", Doc: "headers to add to every request, in place of the client's; a value may contain {{secret:name}}", Value: h.headersValue()},
		{Name: "follow-redirects", Doc: "origins to which redirects of GET and HEAD are followed, written as in allow.http; the final response is cached under the first URL",
			Example: "https://cdn.example.com", Value: field.Origins(&h.FollowRedirects)},
		{Name: "default-ttl", Doc: "lifetime of responses that state none; a request header that is not known to be harmless then selects a variant (default: the namespace's own ttl, or else off)", Value: field.LifeOrOff(&h.DefaultTTL)},
		{Name: "pass-ttl", Doc: "how long requests go straight to the origin after a response that cannot be shared", Value: field.Time(&h.PassTTL)},
		{Name: "keep", Doc: "how long an expired response stays in Redis for a conditional request", Value: field.TimeOrOff(&h.Keep)},
	})
}

// originField is the address of one server.
func originField(dst *string) field.Value {
	return field.Unless(dst, field.Checked(dst, field.AnyText, checkOrigin))
}

func checkOrigin(text string) (string, error) {
	origin := strings.TrimSuffix(text, "/")
	if strings.Contains(origin, "*") {
		return "", errors.New("must name one server, without a wildcard")
	}
	return origin, capability.CheckOrigin(origin)
}
