package loading_test

import (
	"net/netip"
	"reflect"
	"slices"
	"testing"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/sqlloader"
	"github.com/cocache/cocache/runtime/policy"
)

// What a configuration says of a loader must not get lost on the way to the
// engines: a field that is new there has to be passed on here, too.
func TestSpecHasEverything(t *testing.T) {
	ns := config.Namespace{Name: "shop/users", Policy: policy.Policy{Codec: policy.JSON}, Loader: &config.Loader{
		Engine: config.Wasm, File: "f", Name: "f", Source: []byte("s"), SHA256: "0", ABI: "auto", Entry: "e", Isolation: "fresh", State: "pooled", MaxFuel: 1,
		SQL:  &sqlloader.Spec{},
		Args: []string{"a"}, AutoMTLS: true, Settings: map[string]string{"a": "b"},
		Secrets:  map[string]config.Secret{"hidden": {Value: "h"}, "shown": {Value: "s", Expose: true}},
		FetchTLS: capability.FetchTLS{CAFile: "ca.pem"}, FetchProxy: capability.FetchProxy{URL: "http://proxy.test"},
		AllowHTTP: []string{"http://a.test"}, Origin: "http://a.test", AllowNetworks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")},
		Limits: config.LoaderLimits{Timeout: 1}, Databases: []config.Database{{Name: "main", URL: "u", Limits: config.DatabaseLimits{MaxRows: 5}}},
	}}
	s := loading.Spec(ns)
	for field, value := range reflect.ValueOf(s).Fields() {
		elsewhere := []string{"Modules", "Scripts", "Supervisor", "Memory", "Namespaces", "Worker", "Late", "Log", "Lines", "CPU", "BehindHTTPCache", "Reloads", "DryRun", "ReportTopLevel", // what only a host can give
			"CompileTimeout",                           // which is not of a namespace
			"Stubs",                                    // what only a loader test has
			"HTTP", "H2C", "TokenOrigins", "Redirects", // what only an http loader has
			"KeyFunction"} // what only a join has
		if value.IsZero() && !slices.Contains(elsewhere, field.Name) {
			t.Errorf("%s is left out", field.Name)
		}
	}
	view := config.Namespace{Name: "view", Policy: ns.Policy, Join: &config.Join{Script: ns.Loader}}
	if j := loading.Spec(view); !j.KeyFunction || j.Codec != "" || j.Name != "f" {
		t.Errorf("a join's script: %+v", j)
	}
	proxied := config.Namespace{Name: "shop", Loader: &config.Loader{Engine: config.HTTP, HTTP: &config.HTTPLoader{Origin: "http://a.test", PassTTL: 1}}}
	if h := loading.Spec(proxied); h.HTTP == nil || h.HTTP.PassTTL != 1 || !slices.Equal(h.Origins, []string{"http://a.test"}) {
		t.Errorf("an http loader: %+v", h)
	}
	if d := s.Databases[0]; d.Name != "main" || d.URL != "u" || d.MaxRows != 5 {
		t.Errorf("database %+v", d)
	}
	if len(s.Secrets) != 2 || len(s.Exposed) != 1 || s.Exposed["shown"] != "s" {
		t.Errorf("secrets %v, exposed %v", s.Secrets, s.Exposed)
	}
}

func TestGrantOfTheOriginDoesNotCoverRedirects(t *testing.T) {
	for _, granted := range []bool{false, true} {
		settings := &config.HTTPLoader{Origin: "http://a.test", FollowRedirects: []string{"http://b.test"}, RedirectsGranted: granted}
		s := loading.Spec(config.Namespace{Name: "shop", Loader: &config.Loader{Engine: config.HTTP, HTTP: settings, OriginGranted: true}})
		if mayBePrivate := len(s.Redirects.Networks) > 0; mayBePrivate != granted || !slices.Equal(s.Redirects.Origins, settings.FollowRedirects) {
			t.Errorf("with a grant: %t; got %+v", granted, s.Redirects)
		}
	}
}
