package config

import (
	"strings"
	"testing"
	"time"
)

func TestRulesOfATenantsRoute(t *testing.T) {
	t.Parallel()
	const (
		grants     = "allow: { http: 'https://api.test', hosts: shop.test"
		definition = `{ namespaces: { a: { loader: { http: { origin: "https://api.test" } } } },
  routes: [{ host: shop.test, path: "/{id}", namespace: a, ttl: { override: 1h, status: { 404: 10s, 5xx: 1h } }, tags: "{id}", invalidates: "{id}",
    query: { only: page, sort: true }, cookies: { ignore: "*", bypass: s, key: c }, vary: Accept, purge: 10.0.0.0/8 }] }`
	)
	own, err := readUnder(t, "{ "+grants+", purge: true } }", definition, true)
	if err != nil || len(own.Routes[0].HTTP.Purge) != 1 || own.Namespaces[0].Loader.routes[0].HTTP.TTL.Override != time.Hour {
		t.Fatalf("got %+v, %v", own, err)
	}
	for _, maximum := range []string{"ttl: 2m", "ttl: 1m, max-ttl: 2m"} {
		lowered := "{ max: { " + maximum + " }, " + grants + " } }"
		_, err = readUnder(t, lowered, definition, true)
		for _, want := range []string{"ttl.override: exceeds the maximum of plan basic", "ttl.status.5xx: exceeds", "plan basic does not grant purge"} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", maximum, err, want)
			}
		}
		if own, err = readUnder(t, lowered, definition, false); err != nil {
			t.Fatal(err)
		}
		if o := own.Routes[0].HTTP; o.Purge != nil || o.TTL.Override != 2*time.Minute || o.TTL.Status[5] != 2*time.Minute || o.TTL.Status[404] != 10*time.Second {
			t.Errorf("%s: the stored route has %+v", maximum, o)
		}
	}
}

func TestRulesWithoutEffectAreReported(t *testing.T) {
	t.Parallel()
	for rule, want := range map[string]string{
		`tags: "product:{id}", invalidates: ["product:{id}", "product:7"]`: "",
		`invalidates: any`: "",
		`tags: "product:{id}", invalidates: "products:{id}"`: "matches none of the tags",
		`cookies: { bypass: "wp_*", ignore: wp_lang }`:       "cookies.bypass takes precedence",
		`query: { ignore: token }`:                           "has credentials",
		`ttl: { override: 2h }`:                              "exceeds the max-ttl",
	} {
		c, err := Load("config.yaml", strings.NewReader("version: 1\nlisten: { proxy: { address: '127.0.0.1:8000' } }\nredis: { mode: embedded }\n"+
			"routes: [{ path: '/{id}', namespace: a, "+rule+" }]\nnamespaces: { a: { max-ttl: 1h, loader: { http: { origin: 'http://api.test' } } } }"), testEnv)
		if err != nil {
			t.Fatal(err)
		}
		if want == "" && len(c.Warnings) > 0 || want != "" && (len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0].Message, want)) {
			t.Errorf("%s: got %v, want %q", rule, c.Warnings, want)
		}
	}
}
