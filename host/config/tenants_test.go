package config

import (
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/plan"
)

func loadPlan(text string) (*Config, error) {
	return Load("config.yaml", strings.NewReader("version: 1\ndeploy: { key: 0123456789abcdef }\nredis: { addresses: '127.0.0.1:1' }\ntenants: { plans: { basic: "+text+" } }\n"),
		func(string) (string, bool) { return "2m", true })
}

func readUnder(t *testing.T, planText, definition string, strict bool) (*Config, error) {
	t.Helper()
	c, err := loadPlan(planText)
	if err != nil {
		t.Fatal(err)
	}
	r := field.NewReader(nil)
	own := c.ReadTenant(plan.Screen{Plan: c.Tenants.Plans["basic"], Reader: r, Tenant: "shop", Strict: strict}, plan.Parse([]byte(definition), r.Faults),
		map[string]string{"key": "${HOME}", "pem": "two\nlines"})
	return own, r.Err()
}

func TestPlanThatRequiresJWTsRefusesNewInlineScripts(t *testing.T) {
	t.Parallel()
	for _, definition := range []string{
		`namespaces: {a: {loader: {js: {inline: x}}}}`,
		`namespaces: {a: {loader: {deployable: true, js: {inline: x}}}}`,
		`namespaces: {a: {loader: {deployable: true}}, b: {type: join, left: a, right: a, on: {js: {inline: x}}}}`,
	} {
		if _, err := readUnder(t, "{code-from: jwt}", definition, true); err == nil || !strings.Contains(err.Error(), "code-from: jwt") {
			t.Errorf("%s: %v", definition, err)
		}
		if _, err := readUnder(t, "{code-from: jwt}", definition, false); err != nil {
			t.Errorf("once it is stored, %s: %v", definition, err)
		}
	}
}

func TestEmptyPlanIsSafe(t *testing.T) {
	t.Parallel()
	own, err := readUnder(t, "{}", `namespaces: {a: {loader: {deployable: true}}, b: {type: join, left: a, right: a, on: {js: {inline: x}}}}`, true)
	if err != nil {
		t.Fatal(err)
	}
	a, b := own.Namespaces[0], own.Namespaces[1]
	if deployed := a.Loader.WithCode(JS, nil); deployed.Isolation != "shared" || b.Join.Script.Isolation != "shared" || len(deployed.AllowNetworks) > 0 {
		t.Errorf("got %+v and %+v", deployed, b.Join.Script)
	}
	if a.Storage.MaxBytes != 256<<20 || a.Tenant != "shop" {
		t.Errorf("got %+v", a)
	}
	if s := a.Loader.Secrets; len(s) != 1 || s["key"].Value != "${HOME}" || s["key"].Expose {
		t.Errorf("got the secrets %+v", s)
	}
}

func TestMaximumsAlsoBoundDefaultsAndStoredDefinitions(t *testing.T) {
	t.Parallel()
	const limited = `{ max: { ttl: "${TTL}", rate-limit: { per-second: 10 }, loads: { max-concurrent: 4 } } }`
	const definition = `namespaces: {a: {loader: {deployable: true, limits: {max-instances: 8}}}, b: {ttl: 1h, rate-limit: off}, c: {type: store}}`
	if _, err := readUnder(t, limited, definition, true); err == nil || !strings.Contains(err.Error(), "namespaces.b.ttl: exceeds the maximum of plan basic, which is 2m") {
		t.Errorf("got %v", err)
	}
	own, err := readUnder(t, limited, definition, false)
	if err != nil {
		t.Fatal(err)
	}
	for _, ns := range own.Namespaces {
		if isCache := ns.Name != "c"; ns.RateLimit.PerSecond != 10 || isCache != (ns.Policy.TTL == 2*time.Minute) || isCache && ns.Policy.Loads.MaxConcurrent != 4 {
			t.Errorf("got %+v", ns)
		}
	}
}

func TestMaximumTTLBoundsClientsAndLoaders(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{"{ max: { ttl: 10s } }": 10 * time.Second, "{ max: { ttl: 10s, max-ttl: 1h } }": time.Hour} {
		own, err := readUnder(t, text, `namespaces: {a: {}}`, true)
		if err != nil || own.Namespaces[0].Policy.MaxTTL != want {
			t.Errorf("%s: got %+v, %v", text, own, err)
		}
	}
}

func TestBuiltInMaximumsAdmitThePlansDefaults(t *testing.T) {
	t.Parallel()
	for size, valid := range map[string]bool{"512MiB": true, "2GiB": false} {
		_, err := readUnder(t, "{ defaults: { storage: { max-bytes: 1GiB } } }", "namespaces: {a: {storage: {max-bytes: "+size+"}}}", true)
		if (err == nil) != valid || err != nil && !strings.Contains(err.Error(), "which is 1GiB") {
			t.Errorf("%s: got %v", size, err)
		}
	}
}

func TestOnlyAnOriginThatThePlanNamesMayBePrivate(t *testing.T) {
	t.Parallel()
	own, err := readUnder(t, `{ allow: { http: ["http://named.invalid", "http://*.apps.invalid"] } }`,
		`namespaces: {a: {loader: {http: {origin: "http://named.invalid:80/"}}}, b: {loader: {http: {origin: "http://b.apps.invalid"}}}}`, true)
	if err != nil || !own.Namespaces[0].Loader.OriginGranted || own.Namespaces[1].Loader.OriginGranted {
		t.Errorf("got %+v, %v", own, err)
	}
}

func TestPlanGrantsRedirects(t *testing.T) {
	t.Parallel()
	read := func(listed string) (*Loader, error) {
		own, err := readUnder(t, `{ allow: { http: ["http://named.invalid", "http://*.apps.invalid"] } }`,
			`namespaces: {a: {loader: {http: {origin: "http://named.invalid", follow-redirects: [`+listed+`]}}}}`, true)
		if err != nil {
			return nil, err
		}
		return own.Namespaces[0].Loader, nil
	}
	for _, listed := range []string{`"http://other.invalid"`, `"http://named.invalid", "https://named.invalid"`, `"http://*.invalid"`} {
		if _, err := read(listed); err == nil || !strings.Contains(err.Error(), plan.NotGranted) {
			t.Errorf("%s: got %v", listed, err)
		}
	}
	for listed, mayBePrivate := range map[string]bool{`"http://named.invalid"`: true, `"http://named.invalid", "http://b.apps.invalid"`: false} {
		if l, err := read(listed); err != nil || l.HTTP.RedirectsGranted != mayBePrivate {
			t.Errorf("%s: got %+v, %v", listed, l, err)
		}
	}
}

func TestGrantOfPublicOriginsOpensNoPrivateNetwork(t *testing.T) {
	t.Parallel()
	own, err := readUnder(t, `{ allow: { http: ["HTTPS://*:443", "https://named.invalid"], networks: [] } }`,
		`namespaces: {a: {loader: {http: {origin: "https://named.invalid"}}}, b: {loader: {http: {origin: "https://other.invalid/"}}}}`, true)
	if err != nil || !own.Namespaces[0].Loader.OriginGranted || own.Namespaces[1].Loader.OriginGranted {
		t.Errorf("got %+v, %v", own, err)
	}
}

// Go's lower case of İ is i, but a loader would dial another host.
func TestOriginThatOnlyLooksGrantedIsRefused(t *testing.T) {
	t.Parallel()
	_, err := readUnder(t, `{ allow: { http: "https://api.invalid" } }`, `namespaces: {a: {loader: {http: {origin: "https://apİ.invalid"}}}}`, true)
	if err == nil || !strings.Contains(err.Error(), plan.NotGranted) {
		t.Errorf("got %v", err)
	}
}

func TestInvalidPlans(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"{ defaults: { loader: { secrets: { k: { value: v } } } } }": "every tenant could read them",
		"{ defaults: { loader: { allow: { namespaces: a } } } }":     "only the tenant's own namespaces",
		"{ defaults: { loader: { js: { isolation: trusted } } } }":   "not allowed in defaults",
		"{ defaults: { ttl: 1h }, max: { max-ttl: 1m } }":            "give an invalid namespace",
		"{ isolation: trusted }":                                     "must be shared or process",
		"{ max: { codec: json } }":                                   "a maximum must be a number",
		"{ max: { tll: 1m } }":                                       `did you mean "ttl"`,
		"{ allow: { databases: main } }":                             "unknown database",
		"{ allow: { hosts: 'https://a.example.com' } }":              "is not a host name",
		"{ allow: { http: a.example.com } }":                         "is not an origin",

		"{ allow: { http: 'http://*' } }":                                                               "a wildcard must be the whole first label",
		"{ allow: { http: 'https://*:8443' } }":                                                         "a wildcard must be the whole first label",
		"{ defaults: { loader: { allow: { http: 'https://*' } } } }":                                    "a wildcard must be the whole first label",
		"{ allow: { http: 'https://*', networks: 10.0.0.0/8 } }":                                        "networks: cannot be combined with https://*",
		"{ allow: { http: 'https://*' }, defaults: { loader: { allow: { networks: [10.0.0.0/8] } } } }": "networks: cannot be combined with https://*",
	} {
		if _, err := loadPlan(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
	for text, want := range map[string]string{
		"tenants: { plans: { basic: {} } }":                                                "requires deploy.key",
		"tenants: { plans: { basic: {} } }\ndeploy: { key: k }":                            "or redis.mode: embedded",
		"tenants: { plans: {} }\ndeploy: { key: k }":                                       "define at least one plan",
		"tenants: { plans: { basic: {} } }\ndeploy: { key: k }\nauth: { anonymous: true }": "require authentication",
	} {
		if _, err := Load("config.yaml", strings.NewReader("version: 1\n"+text), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

// A definition that is accepted means the same when it is read from its stored form, and stays
// within the empty plan.
func FuzzTenantDefinition(f *testing.F) {
	for _, seed := range []string{
		`{"namespaces": {"a": {"ttl": "1m", "tags": true, "loader": {"js": {"inline": "\u2028\ud83d\ude00\/\u007f"}, "settings": {"n": 1.50}}}}}`,
		"namespaces:\n  a: &a {type: store}\n  b: {<<: *a, codec: raw}\n",
		`namespaces: {a: {loader: {process: {file: x}, secrets: {key: [], other: {expose: 1}}}}, b: [], c: {storage: [], loader: x}}`,
		`{"namespaces": [], "routes": [1, {"host": []}]}`, `{"a": 1, "a": 2}`, "routes: x", "routes:", "[",
	} {
		f.Add(seed)
	}
	c, err := loadPlan("{ max: { ttl: 1h } }")
	if err != nil {
		f.Fatal(err)
	}
	read := func(text []byte) (own *Config, stored []byte, err error) {
		r := field.NewReader(nil)
		if root := plan.Parse(text, r.Faults); root != nil && r.IsMapping(root) {
			stored = plan.JSON(root)
			own = c.ReadTenant(plan.Screen{Plan: c.Tenants.Plans["basic"], Reader: r, Tenant: "shop", Strict: true}, root, map[string]string{"key": "value"})
		}
		if len(r.Files()) > 0 {
			panic("a tenant's definition has read a file")
		}
		return own, stored, r.Err()
	}
	f.Fuzz(func(t *testing.T, text string) {
		own, stored, err := read([]byte(text))
		if err != nil {
			return
		}
		if again, storedAgain, err := read(stored); err != nil || string(stored) != string(storedAgain) || len(again.Namespaces) != len(own.Namespaces) {
			t.Fatalf("%s became %s: %v", stored, storedAgain, err)
		}
		for _, ns := range own.Namespaces {
			if l := ns.Code(); l != nil && (l.Engine == Process || l.Isolation == "trusted" || l.HTTP != nil || len(l.AllowHTTP)+len(l.AllowNetworks)+len(l.Databases) > 0) {
				t.Fatalf("got %+v", l)
			}
		}
	})
}
