package loading

import (
	"net/netip"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/loaders"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/httploader"
)

// allNetworks allows every address except link-local and metadata addresses, which no setting allows.
var allNetworks = []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}

// completeHTTP adds the settings of an http loader to its Spec.
func completeHTTP(s *loaders.Spec, ns config.Namespace) {
	l, p := ns.Loader, ns.Policy
	s.TokenOrigins = l.AllowHTTP
	s.Origins, s.H2C = []string{l.HTTP.Origin}, l.HTTP.H2C
	s.Redirects = capability.Redirects{Origins: l.HTTP.FollowRedirects, Networks: s.Networks}
	if l.HTTP.RedirectsGranted && len(s.Networks) == 0 {
		s.Redirects.Networks = allNetworks
	}
	if l.OriginGranted && len(s.Networks) == 0 {
		s.Networks = allNetworks
	}
	s.HTTP = &httploader.Config{DefaultTTL: l.HTTP.DefaultTTL, HeuristicTTL: p.TTL, PassTTL: l.HTTP.PassTTL, Keep: l.HTTP.Keep, PassHost: l.HTTP.PassHost,
		StaleWhileRevalidate: p.StaleWhileRevalidate, StaleIfError: p.StaleIfError, Timeout: l.Limits.Timeout, MaxValueBytes: p.Limits.MaxValueBytes,
		LimitsForwards: l.HTTP.LimitsForwards, Headers: l.HTTP.Headers}
	s.HTTP.Routes = l.RouteRules()
}

// HTTP returns the source's loader if it is the built-in http loader, and otherwise nil.
func (s *Source) HTTP() *httploader.Loader {
	if s == nil {
		return nil
	}
	l, _ := s.loader.(*httploader.Loader)
	return l
}
