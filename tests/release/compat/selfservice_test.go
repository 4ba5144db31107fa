package compat_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	firstKey  = "0123456789abcdef0123456789abcdef"
	secondKey = "fedcba9876543210fedcba9876543210"
)

// platform is a fleet that serves testdata/selfservice.yaml. Tests change a copy of it to start an
// instance with another Redis or other keys.
type platform struct {
	t                *testing.T
	redis            *redistest.Server
	origin           string // answers with a part of the request's X-Key header, because the whole would be masked
	key, previousKey string
	more             string // ends the configuration, starting in the list of tokens
}

func newPlatform(t *testing.T, redis *redistest.Server) platform {
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write([]byte(strings.TrimPrefix(r.Header.Get("X-Key"), "the-")))
	}))
	t.Cleanup(origin.Close)
	return platform{t: t, redis: redis, origin: origin.URL, key: firstKey}
}

// member is an instance of a platform.
type member struct {
	process
	dir string // deploy.dir
}

func (p platform) start(binary, dir string) member {
	p.t.Helper()
	m := p.launch(binary, dir)
	m.running.AwaitReady(p.t)
	return m
}

func (p platform) launch(binary, dir string) member {
	p.t.Helper()
	config := servicetest.WriteFile(p.t, p.t.TempDir(), "config.yaml", servicetest.ReadFile(p.t, "testdata/selfservice.yaml")+p.more)
	return member{dir: dir, process: launch(p.t, binary, config,
		"REDIS="+p.redis.Addr, "ORIGIN="+p.origin, "DEPLOY_DIR="+dir, "DEPLOY_KEY="+p.key, "PREVIOUS_KEY="+p.previousKey)}
}

// tenant has a store, a deployed loader with a route, a secret, and two tokens.
type tenant struct {
	name, id, origin string
	owner, revoked   string // Authorization headers
}

func (p platform) createTenant(m member, name string) tenant {
	p.t.Helper()
	c := tenant{name: name, origin: p.origin}
	c.id = decode[description](p.t, m.expect(c.define(http.StatusCreated, "carts"))).ID
	c.owner, c.revoked = c.issue(m, "owner"), c.issue(m, "revoked")
	m.expect(c.revoke("revoked"), c.putSecret("secret-1"), c.deploy("code-1"), c.putCart("carts"))
	if p.t.Failed() {
		p.t.FailNow()
	}
	return c
}

func (c tenant) path() string { return "/admin/v1/tenants/" + c.name }

// define applies a definition with the namespace products and one store.
func (c tenant) define(status int, store string) exchange {
	return exchange{request: "PUT " + c.path(), status: status, body: fmt.Sprintf(`{
		"plan": "basic",
		"namespaces": {%q: {"type": "store"}, "products": {"loader": {"deployable": true, "allow": {"http": %q}}}},
		"routes": [{"host": "%s.example.com", "path": "/products/{id}", "namespace": "products", "key": "{id}"}]
	}`, store, c.origin, c.name)}
}

// issue returns the Authorization header of a new token.
func (c tenant) issue(m member, name string) string {
	m.t.Helper()
	body := fmt.Sprintf(`{"name": %q, "scopes": ["manage", "deploy", "read", "write"], "expires": "2200-01-01T00:00:00Z"}`, name)
	issued := m.expect(exchange{request: "POST " + c.path() + "/tokens", body: body, status: http.StatusCreated})
	return "Authorization: Bearer " + decode[struct{ Token string }](m.t, issued).Token
}

func (c tenant) revoke(token string) exchange {
	return write("DELETE "+c.path()+"/tokens/"+token, "", c.owner)
}

func (c tenant) putSecret(value string) exchange {
	return write("PUT "+c.path()+"/secrets/api-key", fmt.Sprintf(`{"value": "the-%s"}`, value), c.owner)
}

func (c tenant) putCart(store string) exchange {
	return write("PUT "+store+"/keys/ada", `"kettle"`, c.owner)
}

// deploy uploads a loader that returns label and the secret that the origin has received.
func (c tenant) deploy(label string) exchange {
	const script = `export const load = async () => %q + " " + await (await fetch(%q, { headers: { "x-key": "{{secret:api-key}}" } })).text()`
	return exchange{request: "POST products/deployments", header: "Content-Type: text/javascript\n" + c.owner,
		body: fmt.Sprintf(script, label, c.origin), status: http.StatusCreated}
}

// refused is a read with a token that is not valid.
func refused(token string) exchange {
	return exchange{"GET carts/keys/ada", "", token, http.StatusUnauthorized, `"unauthorized"`}
}

// awaitLoad waits until a load returns want. Each attempt reads a key that no instance has cached.
func (c tenant) awaitLoad(m member, want string) {
	m.t.Helper()
	attempt := 0
	servicetest.Eventually(m.t, m.binary+" loads "+want, func() bool {
		attempt++
		_, err := m.try(get(fmt.Sprintf("products/keys/%d-%x-%d", m.running.PID(), want, attempt), want).with(c.owner))
		return err == nil
	})
}

// awaitServed checks everything that createTenant has set up, except for the stored value.
func (c tenant) awaitServed(m member) {
	m.t.Helper()
	c.awaitLoad(m, "code-1 secret-1")
	m.expect(refused(c.revoked), get("/products/routed", "code-1 secret-1").with("Host: "+c.name+".example.com"))
}

// description has the fields of a tenant that every instance must report alike.
type description struct {
	ID, Plan, ETag, Created, Updated, UpdatedBy string
	Version                                     int
	Namespaces, Routes                          any
	Tokens                                      []struct {
		Name, Created, Expires string
		Scopes                 []string
	}
	Secrets []struct{ Name, Updated string }
}

func (c tenant) describe(m member) description {
	m.t.Helper()
	return decode[description](m.t, m.expect(get(c.path(), `"api-key"`)))
}

func (c tenant) wantDescription(m member, want description) {
	m.t.Helper()
	if got := c.describe(m); !reflect.DeepEqual(got, want) {
		m.t.Errorf("%s: tenant = %+v, want %+v", m.binary, got, want)
	}
}

// awaitRollout waits until m reports that count instances have the tenant's latest change.
// It returns their IDs.
func (c tenant) awaitRollout(m member, count int) []string {
	m.t.Helper()
	type answer struct {
		Rollout struct {
			Complete  bool
			Instances []struct{ ID string }
		}
	}
	var ids []string
	servicetest.Eventually(m.t, fmt.Sprintf("%s lists %d instances as current", m.binary, count), func() bool {
		response, err := m.try(get(c.path(), ""))
		if err != nil {
			return false
		}
		rollout := decode[answer](m.t, response).Rollout
		ids = nil
		for _, listed := range rollout.Instances {
			ids = append(ids, listed.ID)
		}
		return rollout.Complete && len(ids) == count
	})
	return ids
}

// testSelfService creates a tenant through one build and changes it through the other, while both run.
func testSelfService(t *testing.T, writerBinary, readerBinary string) {
	p := newPlatform(t, redistest.Start(t))
	writer, reader := p.start(writerBinary, t.TempDir()), p.start(readerBinary, t.TempDir())
	shop := p.createTenant(writer, "shop")
	shop.awaitRollout(writer, 2)
	shop.awaitServed(reader)
	reader.expect(get("carts/keys/ada", `"kettle"`).with(shop.owner))
	created := shop.describe(writer)
	shop.wantDescription(reader, created)

	// Each change arrives while the namespace is open, and keeps what the other build has recorded.
	shop.awaitServed(writer)
	reader.expect(shop.putSecret("secret-2"))
	shop.awaitLoad(writer, "code-1 secret-2")
	reader.expect(shop.deploy("code-2"))
	shop.awaitLoad(writer, "code-2 secret-2")

	renamed := shop.define(http.StatusOK, "baskets").with("If-Match: " + created.ETag)
	renamed.request += "?drop-stores=carts"
	reader.expect(renamed)
	writer.await(shop.putCart("baskets"))
	writer.expect(exchange{"GET carts/keys/ada", "", shop.owner, http.StatusNotFound, `"namespace-not-found"`})
	p.awaitRemoved(shop.id+"~carts", writer, reader)

	second := shop.issue(reader, "second")
	reader.expect(shop.revoke("owner"))
	writer.await(refused(shop.owner))
	writer.expect(get("baskets/keys/ada", `"kettle"`).with(second), refused(shop.revoked))
	shop.wantDescription(writer, shop.describe(reader))
}

// selfServiceMetrics lists the metrics of the tenant API.
func selfServiceMetrics(t *testing.T, binary string) surface {
	p := newPlatform(t, redistest.Start(t))
	m := p.start(binary, t.TempDir())
	p.createTenant(m, "shop")
	return m.metricsWith("cocache_tenant").require(t, "metric cocache_tenant_sync_age_seconds gauge")
}
