package config_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/policy"
)

func TestHTTPLoaderDefaults(t *testing.T) {
	cfg, err := config.Load("-", strings.NewReader(`version: 1
listen: { http: { address: "127.0.0.1:8080" } }
defaults: { ttl: 1h, codec: json, loader: { limits: { timeout: 1s }, settings: { a: b } } }
namespaces:
  a: { loader: { http: { origin: "http://127.0.0.1:3000/" } } }
  b: { ttl: 5m, loader: { http: { origin: "http://127.0.0.1:3000" } } }
`), func(string) (string, bool) { return "", false })
	if err != nil {
		t.Fatal(err)
	}
	// The defaults are meant for other loaders, and must not make responses cacheable.
	a, b := cfg.Namespaces[0], cfg.Namespaces[1]
	if l := a.Loader; l.HTTP.Origin != "http://127.0.0.1:3000" || l.HTTP.DefaultTTL != policy.Off || l.Limits.Timeout != time.Minute {
		t.Errorf("loader: %+v, %+v", l, l.HTTP)
	}
	if p := a.Policy; !p.Tags || p.Codec != policy.Raw || p.LeaseTTL != time.Minute {
		t.Errorf("policy: %+v", p)
	}
	if got := b.Loader.HTTP.DefaultTTL; got != 5*time.Minute {
		t.Errorf("the namespace's own ttl gave default-ttl %s", got)
	}
}
