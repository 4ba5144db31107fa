package stored_test

import (
	"fmt"
	"net/http"
	"strings"
)

const tenantsConfig = listeners + proxyListener + deploySettings + `tenants:
  plans:
    basic:
      defaults: { ttl: forever, lease-ttl: 10m, loads: { timeout: 5m }, loader: { limits: { timeout: 5m } } }
      allow: { hosts: ["{tenant}.example.com"] }
` + tokens

// tenant has a store, a deployed loader with a route, a secret, and a token beside one that is revoked.
type tenant struct {
	name, path     string
	owner, revoked string // Authorization headers
}

// tenantDefinition has COCACHE_COMPAT, which once had a meaning, and is now a setting like any other.
const tenantDefinition = `plan: basic
namespaces:
  carts: { type: store }
  products:
    loader:
      deployable: true
      settings: { COCACHE_COMPAT: "0.5", label: 'größe: "x"' }
      secrets: { api-key: { expose: true } }
routes:
  - { host: %s.example.com, path: "/products/{id}", namespace: products, key: "{id}" }
`

const tenantScript = `export const load = (key, ctx) => [ctx.secrets["api-key"].slice(4), ctx.settings.label]`

func (r *recorder) createTenant(name string) tenant {
	c := tenant{name: name, path: "/admin/v1/tenants/" + name}
	r.write(send("PUT "+c.path, fmt.Sprintf(tenantDefinition, name), http.StatusCreated, "").with("Content-Type: application/yaml"))
	c.owner, c.revoked = r.issue(c, "owner"), r.issue(c, "revoked")
	r.write(c.revoke("revoked"), c.putSecret("secret-1"), c.deploy(), c.putCart())
	return c
}

// issue returns the Authorization header of a new token.
func (r *recorder) issue(c tenant, name string) string {
	body := fmt.Sprintf(`{"name": %q, "scopes": ["manage", "deploy", "read", "write"], "expires": "2200-01-01T00:00:00Z"}`, name)
	issued := r.write(send("POST "+c.path+"/tokens", body, http.StatusCreated, ""))
	return fmt.Sprint("Authorization: Bearer ", issued.JSON.(map[string]any)["token"])
}

func (c tenant) revoke(token string) question { return remove(c.path + "/tokens/" + token) }
func (c tenant) deploy() question {
	return deploy("products/deployments", tenantScript).with(c.owner).document("time")
}
func (c tenant) putCart() question  { return put("carts/keys/ada", `"kettle"`).with(c.owner) }
func (c tenant) cart() question     { return get("carts/keys/ada", "kettle").with(c.owner) }
func (c tenant) describe() question { return get(c.path, "api-key").document("lastUsed", "regions") }

func (c tenant) putSecret(value string) question {
	return put(c.path+"/secrets/api-key", `{"value": "the-`+value+`"}`)
}

func (c tenant) product(key, want string) question {
	return get("products/keys/"+key, want).with(c.owner)
}

// served checks what createTenant has set up, except for the stored value.
func (c tenant) served() []question {
	return []question{c.product("new", "secret-1").awaited(), refused(c.revoked), get("/products/routed", "secret-1").with("Host: " + c.name + ".example.com")}
}

func refused(token string) question {
	return send("GET carts/keys/ada", "", http.StatusUnauthorized, "unauthorized").with(token)
}

// deleteTenant returns when the writer reports that the tenant's data is gone.
func (r *recorder) deleteTenant(c tenant) {
	r.writer.run(step{Request: "DELETE " + c.path}) // which answers 202 after 10 s
	r.write(send("GET "+c.path, "", http.StatusNotFound, "tenant-not-found").awaited())
}

func (r *recorder) export() string { return string(r.write(get("/admin/v1/tenants:export", "")).Body) }

func importTenants(backup, contains string) question {
	return send("POST /admin/v1/tenants:import", backup, http.StatusOK, contains).with("Content-Type: text/plain").document()
}

// recordTenants covers a tenant's record in Redis alone, on disk alone and in an export, and the record of a deletion.
func recordTenants(r *recorder) {
	r.write(start(tenantsConfig))
	shop := r.createTenant("shop")
	backup := r.export()
	gone := r.createTenant("gone")
	r.deleteTenant(gone)
	r.restart(tenantsConfig)
	r.ask(append(shop.served(), shop.describe(), shop.cart(), refused(gone.owner))...)

	disk := r.at("disk")
	disk.ask(append(r.files(), start(tenantsConfig))...)
	disk.ask(append(shop.served(), shop.describe(), refused(gone.owner))...)

	imported := r.at("export")
	imported.ask(start(tenantsConfig), importTenants(backup, `"created":["shop"]`), shop.deploy()) // an export has no code
	imported.ask(shop.served()...)
}

// recordUsage covers a tenant's totals, to which the reader adds.
func recordUsage(r *recorder) {
	r.write(start(tenantsConfig))
	shop := r.createTenant("shop")
	r.write(shop.cart(), shop.cart(), shop.product("k", "secret-1"))
	r.restart(tenantsConfig)
	measured := []string{"storageBytes", "storageMeasured", "adminRequests", "updated"}
	r.ask(get(shop.path+"/usage", `"reads":3`).document(measured...), shop.putCart(),
		get(shop.path+"/usage", `"writes":2`).document(append(measured, "cpuSeconds")...).awaited())
}

// recordDeletedTenants covers the list of deleted tenants, their final usage, and a report that begins a period.
// Both records are ignored after 90 days, so variables stand for the time of the deletion.
func recordDeletedTenants(r *recorder) {
	report := func(args, contains string) question {
		return question{step: step{Command: "tenant usage --json " + args}, contains: contains}.document("time", "since", "storedBytes")
	}
	r.write(start(tenantsConfig))
	earlier := r.write(report("", "")).Body
	shop := r.createTenant("shop")
	r.write(shop.cart())
	r.deleteTenant(shop)
	r.writer.stop("")
	keys := r.keys()
	r.replace(keys, `"deleted":"[^"]+`, `"deleted":"{{NOW}}`)
	r.replace(keys, `!deleted-tenants:v1:.*`, `!deleted-tenants:v1:{{TODAY}}`)
	r.ask(append(keys, file("earlier.json", string(earlier)), start(tenantsConfig))...)
	r.ask(get(shop.path+"/usage", `"servedBytes":8`).document("deleted", "expires"), report("--since earlier.json", `"shop"`))
}

// recordRevocations imports a backup with a token that was revoked since. Only the list in the record of the deleted
// tenant keeps it from returning.
func recordRevocations(r *recorder) {
	r.write(start(tenantsConfig))
	shop := r.createTenant("shop")
	leaked := r.issue(shop, "leaked")
	backup := r.export()
	r.write(shop.revoke("leaked"))
	r.deleteTenant(shop)
	check := []question{importTenants(backup, `"created":["shop"]`), shop.putCart(), refused(leaked)}
	r.restart(tenantsConfig)
	r.ask(check...)
	r.at("disk").ask(append(append(r.files(), start(tenantsConfig)), check...)...)
}

// recordSuspensions covers the marks of a suspension and of a resumption.
func recordSuspensions(r *recorder) {
	change := func(c tenant, action string) question {
		q := send("POST "+c.path+"/"+action, "", http.StatusOK, "").document()
		q.only = []string{"name"}
		return q
	}
	r.write(start(tenantsConfig))
	suspended, resumed := r.createTenant("shop"), r.createTenant("bank")
	r.write(change(suspended, "suspend"), change(resumed, "suspend"), change(resumed, "resume"))
	r.restart(tenantsConfig)
	r.ask(resumed.cart(), send("GET carts/keys/ada", "", http.StatusForbidden, "tenant-suspended").with(suspended.owner),
		suspended.describe(), change(suspended, "resume"), suspended.cart())
}

// inRegion adds the region eu or us to a configuration that ends with its tokens.
func inRegion(config, name, scopes, settings string) string {
	peer := map[string]string{"eu": "us", "us": "eu"}[name]
	return config + fmt.Sprintf(`    peer: { sha256: "{{PEER_SHA256}}", scopes: [%s] }
region: { name: %s, %s, peers: { %s: { url: "http://${LINK_%s}", token: "{{PEER_TOKEN}}" } } }
`, scopes, name, settings, peer, strings.ToUpper(peer))
}

// recordCopiedTenants covers a tenant in its home region and its copy in a follower, which got a changed secret late.
func recordCopiedTenants(r *recorder) {
	const scopes = "replicate, replicate-tenants"
	eu, us := r.at("eu"), r.at("us")
	home, follower := inRegion(tenantsConfig, "eu", scopes, "home: eu"), inRegion(tenantsConfig, "us", scopes, "home: eu")
	eu.write(start(home))
	us.write(start(follower))
	shop := eu.createTenant("shop")
	isCurrent := get(shop.path+"/regions", `"state":"current"`).awaited()
	eu.write(isCurrent)
	us.write(shop.product("discarded", "secret-1").awaited(), shop.product("discarded", "secret-1"), shop.putCart())

	// The follower raises the generation of the cache.
	r.writer.stop("us")
	eu.write(shop.putSecret("secret-2"))
	us.write(start(follower), shop.product("discarded", "secret-2").awaited())
	us.store(shop.product("kept", "secret-2"))
	r.writer.stop("eu")

	// The follower serves without its home region.
	us.restart(follower)
	us.ask(shop.product("kept", "secret-2").with("Cache-Control: only-if-cached"), shop.product("discarded", "secret-2"),
		shop.describe(), shop.cart(), refused(shop.revoked))

	// The link still ties the records together. Otherwise the follower's would be a tenant of its own.
	eu.ask(append(eu.keys(), start(home), shop.putSecret("secret-3").awaited(), shop.revoke("owner"))...)
	us.ask(refused(shop.owner).awaited())
}

const regionalCaches = listeners + deploySettings + `defaults: { ttl: forever }
namespaces:
  keyed: { type: cache }
  whole: { type: cache }
  tagged: { type: cache, tags: true }
  versioned: { type: versioned-cache, tombstone-ttl: 438000h }
` + tokens

// startRegions returns when both writers have read the other's log to its end.
func (r *recorder) startRegions() (eu, us *recorder, euConfig, usConfig string) {
	eu, us = r.at("eu"), r.at("us")
	euConfig, usConfig = inRegion(regionalCaches, "eu", "replicate", "position-timeout: 20s"), inRegion(regionalCaches, "us", "replicate", "position-timeout: 20s")
	eu.write(start(euConfig))
	us.write(start(usConfig))
	for _, site := range r.writer.sites {
		site.process.AwaitReady(r.t)
	}
	return eu, us, euConfig, usConfig
}

// recordRegionLog covers each kind of record, and the cursor of a region that is behind.
func recordRegionLog(r *recorder) {
	eu, us, euConfig, usConfig := r.startRegions()
	position := func(a answer) string { return "Cocache-Position: " + a.Header["Cocache-Position"] }
	us.write(absent("keyed/keys/before").with(position(eu.write(remove("keyed/keys/before")))))
	for _, path := range []string{"keyed/keys/before", "keyed/keys/missed", "keyed/keys/p.missed", "whole/keys/k"} {
		us.write(put(path, `"stored"`))
	}
	us.write(put("tagged/keys/k", `"stored"`).with("Cocache-Tags: t"), put("versioned/keys/k", `"stored"`).with("Cocache-Version: 1"))
	eu.write(absent("keyed/keys/k").with(position(us.write(remove("keyed/keys/k")))))
	r.writer.stop("us")

	eu.write(remove("keyed/keys/missed"), remove("tagged/tags/t"), send("POST /admin/v1/namespaces/whole/invalidate-all", "", http.StatusOK, ""))
	eu.write(remove("keyed/prefixes/p."))
	last := position(eu.write(remove("versioned/keys/k").with("Cocache-Version: 5")))
	eu.restart(euConfig)
	us.ask(append(us.keys(), start(usConfig), absent("versioned/keys/k").with(last).awaited())...)
	us.ask(absent("keyed/keys/missed"), absent("keyed/keys/p.missed"), absent("tagged/keys/k"), absent("whole/keys/k"), tooOld("versioned/keys/k", "4"))
	// A sweep would remove this key, and so would reading the log from its start.
	us.ask(get("keyed/keys/before", "stored"), metric("cocache_region_sweeps_total", "0"))
}

// recordSavedInvalidations stops the writer while Redis refuses its invalidations. A file that cannot be read
// invalidates its whole namespace, so the entries that must stay matter as much as those that must go.
func recordSavedInvalidations(r *recorder) {
	const oddKey = "keyed/keys/a%20%22b%22%0A%C3%A9%FF" // it needs quoting in the file
	eu, us, euConfig, usConfig := r.startRegions()
	for _, path := range []string{oddKey, "keyed/keys/p.one", "keyed/keys/kept", "tagged/keys/kept"} {
		eu.write(put(path, `"stored"`))
	}
	position := eu.write(put("tagged/keys/k", `"stored"`).with("Cocache-Tags: t")).Header["Cocache-Position"]
	us.write(absent("keyed/keys/k").with("Cocache-Position: " + position))
	for _, key := range []string{"recorded", "kept"} {
		us.write(put("versioned/keys/"+key, `"stored"`).with("Cocache-Version: 1"))
	}
	r.writer.stop("us")
	queued := func(path string) question { return send("DELETE "+path, "", http.StatusAccepted, "") }
	eu.write(command("", "ACL", "SETUSER", "default", "-xadd"), queued("versioned/keys/recorded").with("Cocache-Version: 5")) // only the record fails
	r.writer.site("eu").redis.RequireReplica(r.t)
	eu.write(queued(oddKey), queued("keyed/prefixes/p."), queued("tagged/tags/t"))

	r.writer.stop("eu")
	eu.ask(append(append(eu.keys(), eu.files()...), start(euConfig))...)
	us.ask(append(us.keys(), start(usConfig))...)
	us.ask(absent("versioned/keys/recorded").awaited(), tooOld("versioned/keys/recorded", "4"), get("versioned/keys/kept", "stored"))
	eu.ask(absent(oddKey).awaited(), absent("keyed/keys/p.one").awaited(), absent("tagged/keys/k").awaited(),
		get("keyed/keys/kept", "stored"), get("tagged/keys/kept", "stored"))
}
