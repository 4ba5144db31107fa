package admin

import (
	"maps"
	"net/http"

	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/service/diagnosis"
	"github.com/cocache/cocache/host/internal/service/fleet"
	"github.com/cocache/cocache/host/internal/tenantlog"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/host/internal/tenants/purge"
	"github.com/cocache/cocache/host/internal/verify"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/host/tenant"
)

// operation is what a method does at a place.
type operation struct {
	name   string // in metrics; empty: it is not counted
	does   string // for people
	scope  tenant.Scope
	kind   account.Operation
	whole  bool     // it concerns all namespaces: a token that names some may not
	closed bool     // it does not open the namespace in its path, which need not exist
	params []string // what the query may hold
	run    func(*call) *problem.Problem
	takes  any  // what the body is; nil: nothing
	gives  any  // what the answer is; nil: nothing
	status int  // of it
	long   bool // it grows with the namespaces, and is sent compressed to who takes that

	// These only add to the OpenAPI document.
	yaml     bool        // the body may also be YAML
	headers  []string    // of the request
	also     map[int]any // other successful answers, by status
	position bool        // a successful answer may have the position header
}

// methods are a place's.
type methods map[string]operation

func get(o operation) methods {
	o.status = http.StatusOK
	return methods{http.MethodGet: o, http.MethodHead: o}
}

// look is a get for observers.
func look(o operation) methods {
	o.scope = tenant.Observe
	return get(o)
}

// do is for administrators.
func do(method string, o operation) methods {
	o.scope = tenant.Admin
	switch {
	case o.status != 0:
	case o.gives == nil:
		o.status = http.StatusNoContent
	default:
		o.status = http.StatusOK
	}
	return methods{method: o}
}

// probes are on every listener.
func probes() map[place]methods {
	return map[place]methods{
		"/livez": get(operation{run: (*call).livez, gives: Readiness{},
			does: "Liveness probe."}),
		"/readyz": get(operation{run: (*call).readyz, gives: Readiness{}, params: []string{"verbose"},
			does: "Readiness probe. With the verbose parameter, which requires the observe scope, returns the full status."}),
		"/metrics": look(operation{run: (*call).scrape,
			does: "Metrics in the Prometheus text format."}),
	}
}

// routes are the whole plane.
func routes() map[place]methods {
	all := probes()
	maps.Copy(all, tenantRoutes())
	maps.Copy(all, map[place]methods{
		root + "openapi.json": get(operation{name: "admin-openapi", run: (*call).openAPI, gives: object{},
			does: "This OpenAPI document."}),
		root + "status": look(operation{name: "admin-status", run: (*call).state, gives: Status{},
			does: "Get the instance's health, version and configuration, and the list of the fleet's instances."}),
		root + "fleet": look(operation{name: "admin-fleet", params: []string{"namespace"}, run: withFleet((*call).showFleet), gives: fleetAnswer{}, long: true,
			does: "Get the last minute's traffic, errors and latency of all instances. The given namespace is also broken down by instance."}),
		root + "fleet/history": look(operation{name: "admin-fleet-history", params: []string{"namespace"}, run: withFleet((*call).showHistory), gives: fleet.Chart{}, long: true,
			does: "Get the reads, hits and failures of all instances in each of the last 60 minutes, and the deployments. With a namespace, get only its own."}),
		root + "diagnosis": look(operation{name: "admin-ranking", run: withFleet((*call).rank), gives: diagnosis.Ranking{},
			does: "Rank the namespaces and tenants that need attention, from the last minute of all instances."}),
		aNamespace + "/diagnosis": look(operation{name: "admin-diagnosis", run: withFleet((*call).diagnose), gives: diagnosis.Report{},
			does: "Get a namespace's findings, the causes of its misses, and its most frequent keys and tags, from the last minute of all instances."}),
		root + "memory": look(operation{name: "admin-memory", run: (*call).showMemory, gives: memoryAnswer{}, long: true,
			does: "Get the bytes that namespaces store in Redis. A token for all namespaces also gets the memory of Redis and of the instances, and the largest tenants."}),
		root + "routes": look(operation{name: "admin-routes", run: withFleet((*call).listRoutes), gives: routeList{}, long: true,
			does: "List the routes of the configuration, and then those of the tenants. The list ends with the tenant that has the 500th of those."}),
		root + "namespaces": look(operation{name: "admin-namespaces", run: (*call).list, gives: Listing{}, long: true,
			does: "List all namespaces with their statistics."}),
		aNamespace: look(operation{name: "admin-namespace", run: (*call).describe, gives: NamespaceState{},
			does: "Get a namespace's statistics and effective configuration."}),
		aNamespace + "/loader": look(operation{name: "admin-loader", run: (*call).loader, gives: LoaderState{},
			does: "Get the status and statistics of a namespace's loader."}),
		aNamespace + "/logs": look(operation{name: "admin-logs", params: []string{"cursor", "limit"}, run: (*call).readLogs, gives: tenantlog.Page{}, long: true,
			does: "Get a namespace's recent loader output and failures from all instances."}),
		aNamespace + "/invalidations": look(operation{name: "admin-invalidations", run: (*call).listInvalidations, gives: tenantlog.InvalidationPage{}, long: true,
			does: "List a namespace's recent invalidations on all instances, with their senders. Keys and tags require the read or admin scope."}),
		aNamespace + "/deployments": look(operation{name: "admin-deployments", run: (*call).listDeployments, gives: deploy.Status{},
			does: "Get a namespace's deployment history and the version on each instance."}),
		aKey + "/explain": look(operation{name: "admin-explain", run: (*call).explain, gives: detailedExplanation{},
			does: "Show a key's state in each tier and how a read would be served. Does not load the key or return its value."}),

		root + "reload": do(http.MethodPost, operation{name: "admin-reload", whole: true, params: []string{"dry-run"}, run: (*call).reload, gives: Reloaded{},
			does: "Reload the configuration. If it is invalid, the current one stays active."}),
		root + "drain": do(http.MethodPost, operation{name: "admin-drain", whole: true, run: (*call).drain, gives: Drained{}, status: http.StatusAccepted,
			does: "Shut down gracefully, as on SIGTERM: report not ready, finish requests in progress, then exit."}),
		root + "log-level": do(http.MethodPut, operation{name: "admin-log-level", whole: true, run: (*call).logLevel, takes: LogLevel{},
			does: "Set the log level, temporarily or until the next restart."}),
		aNamespace + "/clear-local": do(http.MethodPost, operation{name: "admin-clear-local", run: (*call).clearLocal,
			does: "Clear the namespace's local cache (L2) on this instance."}),
		aNamespace + "/invalidate-all": do(http.MethodPost, operation{name: "admin-invalidate-all", kind: account.Invalidation, run: (*call).invalidateAll, gives: Invalidated{}, position: true,
			does: "Invalidate every entry of a cache, in Redis and on all instances. Not allowed on stores."}),
		aKey + "/invalidate": do(http.MethodPost, operation{name: "admin-invalidate", kind: account.Invalidation, run: withFleet((*call).invalidateKey), gives: keyInvalidation{}, position: true,
			does: "Invalidate one key of a cache, in Redis and on all instances. Not allowed on stores."}),
		aNamespace + "/rollback": {http.MethodPost: {name: "admin-rollback", scope: tenant.Deploy, params: []string{"version", "invalidate"},
			run: withFleet((*call).rollback), gives: deploy.Deployment{}, status: http.StatusCreated,
			does: "Deploy the code of an earlier version again. Version 0 is the configured loader."}},
		aNamespace + "/purge": do(http.MethodPost, operation{name: "admin-purge", closed: true, run: (*call).purge, gives: purge.Report{},
			does: "Delete a namespace's entries, tags, deployments, log and disk copies. It may have any type, and need not be configured."}),
		aNamespace + "/inherit": do(http.MethodPost, operation{name: "admin-inherit", run: (*call).inherit, gives: deploy.Deployment{},
			does: "Let a namespace that was removed and added again run the deployments that it had before."}),
		aNamespace + "/verify": do(http.MethodPost, operation{name: "admin-verify", params: verify.Parameters, run: (*call).verify, gives: verify.Answer{}, position: true,
			does: "Load the named keys or a sample of the cached keys again, without storing them, and count the stale entries. With repair=true, invalidate those."}),
	})
	return all
}
