package compat_test

import (
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestRollingUpgrade replaces the instances of two regions one by one, starting with either region.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	old, current := released.Last().Binary(t), servicetest.Build(t)
	loader, err := filepath.Abs("testdata/loader.js")
	if err != nil {
		t.Fatal(err)
	}
	for _, first := range []string{"eu", "us"} {
		parallel(t, first+" first", func(t *testing.T) {
			u := &upgrade{T: t, origin: startOrigin(t)}
			region := func(name string) *servicetest.Fleet {
				env := []string{"ORIGIN=" + u.origin.url, "LOADER=" + loader}
				return &servicetest.Fleet{Binary: old, Region: name, Redis: servicetest.StartBackend(t, "standalone"), Env: env}
			}
			eu, us := region("eu"), region("us")
			servicetest.Connect(t, 0, eu, us)
			config := servicetest.ReadFile(t, "testdata/fleet.yaml")
			u.all = append(eu.Add(t, 2, config), us.Add(t, 2, config)...).Start(t)
			early, late := eu.Instances(), us.Instances()
			if first == "us" {
				early, late = late, early
			}
			u.run(current, eu.Instances(), early, late)
		})
	}
}

type upgrade struct {
	*testing.T
	origin *origin
	all    servicetest.Group
	names  int // how many keys and tenants have been named
}

func (u *upgrade) run(binary string, home, early, late servicetest.Group) {
	replace := func(in *servicetest.Instance) {
		in.Stop()
		in.Binary = binary
		in.Start(u)
	}
	lasting := u.createTenant(u.of(home[0]))
	u.of(home[0]).expect(write("PUT carts/keys/ada", `"kettle"`, lasting.owner))

	replace(early[0])
	for _, pair := range [][2]instance{{u.of(early[0]), u.of(early[1])}, {u.of(early[1]), u.of(early[0])}} {
		u.checkLeases(pair[0], pair[1])
		u.checkInvalidations(pair[0], pair[1])
		u.checkURLs(pair[0], pair[1])
	}
	u.checkTenants(u.of(home[0]), u.of(home[1]))

	replace(early[1]) // each region now has one release
	u.checkRegions(u.of(early[0]), u.of(late[0]))
	u.checkRegions(u.of(late[0]), u.of(early[0]))
	u.checkTenants(u.of(home[1]), u.of(home[0]))

	replace(late[0])
	replace(late[1])
	u.awaitLoad(lasting, "code-1 secret-1")
	u.of(home[0]).expect(get("carts/keys/ada", `"kettle"`).with(lasting.owner), refused(lasting.revoked))
}

func (u *upgrade) of(in *servicetest.Instance) instance {
	return instance{in.Process().Service, u.T, in.Name + " of " + in.Binary}
}

func (u *upgrade) newName() string {
	u.names++
	return fmt.Sprintf("n%03d", u.names)
}

// loaded reads a key whose value must be from the origin's present revision.
func (u *upgrade) loaded(key string) exchange { return get("cache/keys/"+key, u.origin.value(key)) }

// checkLeases has one build wait for a lease of the other, and revoke another.
func (u *upgrade) checkLeases(writer, reader instance) {
	shared, revoked, before := u.newName(), u.newName(), u.origin.calls.Load()
	var reads sync.WaitGroup
	defer reads.Wait()
	u.origin.gate.Lock()
	release := sync.OnceFunc(u.origin.gate.Unlock)
	defer release()
	read := func(i instance, e exchange) { reads.Go(func() { i.expect(e) }) }
	read(reader, u.loaded(shared))
	read(reader, u.loaded(revoked))
	servicetest.Eventually(u, "both loads reach the origin", func() bool { return u.origin.calls.Load() == before+2 })
	read(writer, u.loaded(shared))
	servicetest.Eventually(u, "the third read is in flight", func() bool {
		return strings.Contains(writer.explain("cache/keys/"+shared), `"readers":1`)
	})
	u.origin.revision.Add(1)
	writer.expect(write("DELETE cache/keys/"+revoked, "", ""))
	release()
	reads.Wait()
	if calls := u.origin.calls.Load() - before; calls != 2 {
		u.Errorf("the origin got %d requests for two keys", calls)
	}
	// The load that began before the invalidation was stored in neither tier.
	writer.expect(u.loaded(revoked))
	reader.expect(u.loaded(revoked))

	path := "cache/keys/" + u.newName()
	granted := reader.expect(exchange{request: "POST " + path + "/lease", status: http.StatusCreated})
	ticket := "Cocache-Ticket: " + servicetest.Decode[struct{ Ticket string }](u, granted.Body).Ticket
	writer.expect(write("DELETE cache/tags/during", "", ""),
		exchange{"POST " + path + "/fill", "1", ticket + "\nCocache-Tags: during", http.StatusConflict, `"fill-refused"`})
}

var resetSeries = regexp.MustCompile(`(?m)^cocache_resets_total.*`)

// checkInvalidations checks that each kind of write reaches the memory of the other build.
func (u *upgrade) checkInvalidations(writer, reader instance) {
	k := u.newName()
	cache, versioned, derived := "cache/keys/"+k, "versioned-cache/keys/"+k, "derived/keys/"+k
	resets := func() []string { return resetSeries.FindAllString(reader.admin("GET /metrics"), -1) }
	before := resets()
	// Each read leaves an entry in the reader's memory that the next write must remove.
	for _, step := range []struct{ write, read exchange }{
		{write("PUT "+cache, `"one"`, ""), get(cache, `"one"`)},
		{write("DELETE "+cache, "", ""), u.loaded(k)},
		{write("PUT "+cache, compressible, ""), get(cache, compressible)},
		{exchange{request: "POST cache/batch/invalidate", body: `{"keys":["` + k + `"]}`, status: http.StatusOK}, u.loaded(k)},
		{write("PUT "+cache, `"tagged"`, "Cocache-Tags: a, b"), get(cache, `"tagged"`)},
		{write("DELETE cache/tags/b", "", ""), u.loaded(k)},
		{write("PUT "+cache, `"tagged"`, "Cocache-Tags: c"), get(cache, `"tagged"`)},
		{write("POST cache/tags/c/expire", "", ""), u.loaded(k)},
		{write("PUT "+cache, `"one"`, ""), get(cache, `"one"`)},
		{write("DELETE cache/prefixes/"+k, "", ""), u.loaded(k)},
		{write("PUT "+cache, `"two"`, ""), get(derived, `["two",null]`)},
		{write("PUT store/keys/"+k, "1", ""), get(derived, `["two",1]`)},
		{write("PUT "+versioned, `"one"`, "Cocache-Version: 1"), get(versioned, `"one"`)},
		{write("PUT "+versioned, `"two"`, "Cocache-Version: 2"), get(versioned, `"two"`)},
		{write("PUT set-store/sets/"+k+"/members/one", "", ""), get("set-store/sets/"+k, `"one"`)},
		{write("PUT set-store/sets/"+k+"/members/two", "", ""), get("set-store/sets/"+k, `"two"`)},
	} {
		writer.expect(step.write)
		namespace, _, _ := strings.Cut(strings.TrimPrefix(step.read.request, "GET "), "/")
		servicetest.Eventually(u, reader.binary+" has the result of "+step.write.request+" in memory", func() bool {
			_, err := reader.try(step.read)
			return err == nil && strings.Contains(reader.explain(namespace+"/keys/"+k), `"next":"l2"`)
		})
	}
	// An unreadable message also removes those entries, by clearing the whole namespace.
	if after := resets(); len(before) == 0 || !slices.Equal(before, after) {
		u.Errorf("%s cleared its memory instead of applying the messages:\nbefore %q\nafter %q", reader.binary, before, after)
	}
	reader.expect(get(cache, `"two"`))
	writer.admin("POST /admin/v1/namespaces/cache/invalidate-all")
	reader.await(u.loaded(k))
}

// checkURLs checks that both builds give a URL the same key, also if the invalidation spells it differently.
func (u *upgrade) checkURLs(writer, reader instance) {
	for _, namespace := range []string{"pages", "handler"} {
		k := u.newName()
		visit := func() exchange { return get("/"+k+"~", u.origin.value(k+"~")).with("Host: " + namespace + ".test") }
		cached := visit()
		reader.expect(cached)
		u.origin.revision.Add(1)
		reader.expect(cached)
		writer.expect(cached, write("DELETE "+namespace+"/keys/"+url.PathEscape("/"+k+"%7e"), "", ""))
		reader.await(visit())
	}
}

// checkRegions checks that one build follows the other's log. A record that it cannot read would sweep the namespace.
func (u *upgrade) checkRegions(source, follower instance) {
	invalidate := func(request, header string) string {
		return "Cocache-Position: " + source.expect(write(request, "", header)).Header.Get("Cocache-Position")
	}
	kept := "cache/keys/" + u.newName()
	follower.await(absent("versioned-cache/keys/first").with(invalidate("DELETE cache/keys/first", "")))
	follower.expect(write("PUT "+kept, `"stored"`, ""))
	for _, request := range []string{"DELETE cache/keys/%s", "DELETE cache/tags/%s", "POST cache/tags/%s/expire", "DELETE cache/prefixes/%s"} {
		k := u.newName()
		follower.expect(write("PUT cache/keys/"+k, `"stored"`, "Cocache-Tags: "+k))
		follower.expect(u.loaded(k).with(invalidate(fmt.Sprintf(request, k), "")))
	}
	versioned := "versioned-cache/keys/" + u.newName()
	follower.expect(absent(versioned).with(invalidate("DELETE "+versioned, "Cocache-Version: 5")),
		exchange{"PUT " + versioned, "1", "Cocache-Version: 4", http.StatusConflict, `"version-not-newer"`}, get(kept, `"stored"`))
}

// tenant has a store, a deployed loader with a route, a secret, and a token beside one that is revoked.
type tenant struct {
	name, path     string
	owner, revoked string // Authorization headers
}

func (u *upgrade) createTenant(i instance) tenant {
	name := u.newName()
	c := tenant{name: name, path: "/admin/v1/tenants/" + name}
	i.expect(exchange{request: "PUT " + c.path, status: http.StatusCreated, body: `{
		"plan": "basic",
		"namespaces": {"carts": {"type": "store"}, "products": {"loader": {"deployable": true, "secrets": {"api-key": {"expose": true}}}}},
		"routes": [{"host": "` + name + `.example.com", "path": "/products/{id}", "namespace": "products", "key": "{id}"}]
	}`})
	c.owner, c.revoked = c.issue(i, "owner"), c.issue(i, "revoked")
	i.expect(c.putSecret("secret-1"), c.deploy("code-1"), write("DELETE "+c.path+"/tokens/revoked", "", ""))
	return c
}

// issue returns the Authorization header of a new token.
func (c tenant) issue(i instance, name string) string {
	body := fmt.Sprintf(`{"name": %q, "scopes": ["manage", "deploy", "read", "write"]}`, name)
	issued := i.expect(exchange{request: "POST " + c.path + "/tokens", body: body, status: http.StatusCreated})
	return "Authorization: Bearer " + servicetest.Decode[struct{ Token string }](i.t, issued.Body).Token
}

func (c tenant) putSecret(value string) exchange {
	return write("PUT "+c.path+"/secrets/api-key", `{"value": "the-`+value+`"}`, "")
}

// deploy uploads a loader that returns the label and a part of the secret.
func (c tenant) deploy(label string) exchange {
	script := fmt.Sprintf(`export const load = (key, ctx) => %q + " " + ctx.secrets["api-key"].slice(4)`, label)
	return exchange{"POST products/deployments", script, "Content-Type: text/javascript\n" + c.owner, http.StatusCreated, ""}
}

func refused(token string) exchange {
	return exchange{"GET carts/keys/ada", "", token, http.StatusUnauthorized, `"unauthorized"`}
}

// awaitLoad waits until a load through the tenant's route returns want, on every instance.
func (u *upgrade) awaitLoad(c tenant, want string) {
	for _, in := range u.all {
		servicetest.Eventually(u, in.Name+" loads "+want, func() bool {
			_, err := u.of(in).try(get("/products/"+u.newName(), want).with("Host: " + c.name + ".example.com"))
			return err == nil
		})
	}
}

func (u *upgrade) awaitEverywhere(e exchange) {
	for _, in := range u.all {
		u.of(in).await(e)
	}
}

// checkTenants changes a tenant in every way, through two instances of the home region in turn.
func (u *upgrade) checkTenants(a, b instance) {
	c := u.createTenant(a)
	u.awaitLoad(c, "code-1 secret-1")
	u.awaitEverywhere(refused(c.revoked))
	b.expect(c.putSecret("secret-2"), c.deploy("code-2"))
	u.awaitLoad(c, "code-2 secret-2")
	a.expect(exchange{"POST products/deployments/rollback", "", c.owner, http.StatusCreated, `"rollbackTo":1`})
	u.awaitLoad(c, "code-1 secret-2")

	b.admin("POST " + c.path + "/suspend")
	u.awaitEverywhere(exchange{"GET carts/keys/ada", "", c.owner, http.StatusForbidden, `"tenant-suspended"`})
	a.admin("POST " + c.path + "/resume")
	second := c.issue(a, "second")
	b.expect(write("DELETE "+c.path+"/tokens/owner", "", ""))
	u.awaitEverywhere(refused(c.owner))
	u.awaitEverywhere(absent("carts/keys/ada").with(second))
	a.await(get(c.path, `"complete":true`))
	a.await(get(c.path+"/regions", `"state":"current"`))

	servicetest.Do(u, a.Admin, "DELETE "+c.path, "", operator) // which answers 202 after 10 s
	u.awaitEverywhere(exchange{request: "GET " + c.path, status: http.StatusNotFound, contains: `"tenant-not-found"`})
	u.awaitEverywhere(refused(second))
}
