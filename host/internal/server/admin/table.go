package admin

import (
	"maps"
	"net/http"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/control/purge"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/diagnosis"
	fleet "github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/internal/diagnosis/verify"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
)

// operation is what a method does at a place.
type operation struct {
	name   string // in metrics; empty: it is not counted
	does   string // for people
	scope  auth.Scope
	kind   account.Operation
	whole  bool     // it concerns all namespaces: a token that names some may not
	closed bool     // it does not open the namespace in its path, which need not exist
	params []string // what the query may hold
	run    func(*call) *problem.Problem
	takes  any  // what the body is; nil: nothing
	gives  any  // what the answer is; nil: nothing
	status int  // of it
	long   bool // it grows with the namespaces, and is sent compressed to who takes that

	// tenantWrites lets a tenant's token use the write scope in place of scope, as on the data API.
	tenantWrites bool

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
	o.scope = auth.Observe
	return get(o)
}

// do is for administrators.
func do(method string, o operation) methods {
	o.scope = auth.Admin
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
		"/livez": get(operation{run: (*call).livez, gives: health.Readiness{},
			does: "Liveness probe."}),
		"/readyz": get(operation{run: (*call).readyz, gives: health.Readiness{}, params: []string{"verbose"},
			does: "Readiness probe. With the verbose parameter, which requires the observe scope, returns the full status."}),
		"/metrics": look(operation{run: (*call).scrape,
			does: "Metrics in the Prometheus text format."}),
	}
}

// table returns the operations of the whole plane.
func table() map[place]methods {
	all := probes()
	maps.Copy(all, tenantRoutes())
	maps.Copy(all, map[place]methods{
		root + "openapi.json": get(operation{name: "admin-openapi", run: (*call).openAPI, gives: object{},
			does: "This OpenAPI document."}),
		root + "status": look(operation{name: "admin-status", run: (*call).state, gives: health.Status{},
			does: "Get the instance's version and readiness, the state of Redis and of replication, the last reload, and " +
				"the fleet's other instances, with the `conflicts` between their namespaces and those that have `vanished`. " +
				"`disk` describes the instance's files of large responses. A tenant's token also gets its `tenant`, and only its own bytes in `disk`. If the instance interprets " +
				"Wasm modules, `wasmInterpreted` says why. The command is `status`."}),
		root + "fleet": look(operation{name: "admin-fleet", params: []string{"namespace"}, run: (*call).showFleet, gives: fleetAnswer{}, long: true,
			does: "Get the last minute's traffic, errors and latency percentiles of all instances, with each namespace's " +
				"`origins`. The given `namespace` is also broken down by instance. Times are in seconds, and counts of " +
				"zero are omitted. A tenant's token also gets its `tenant` and `scopes`. The command `status` prints the " +
				"responses of routes from it, for the 20 namespaces with the most 5xx or reads. With `--json`, all are in " +
				"`routes`."}),
		root + "fleet/history": look(operation{name: "admin-fleet-history", params: []string{"namespace"}, run: (*call).showHistory, gives: fleet.Chart{}, long: true,
			does: "Get the `reads`, `hits`, `failures`, `loads` and `loadSeconds` of all instances in each of the last 60 " +
				"complete minutes, and the `deployments` and other `changes`. With `namespace`, get only its own."}),
		root + "diagnosis": look(operation{name: "admin-ranking", run: (*call).rank, gives: diagnosis.Ranking{},
			does: "Rank the namespaces and tenants that need attention, from the last minute of all instances. The command " +
				"is `diagnose`."}),
		aNamespace + "/diagnosis": look(operation{name: "admin-diagnosis", run: (*call).diagnose, gives: diagnosis.Report{},
			does: "Get a namespace's findings, the causes of its misses, and its most frequent keys and tags, from the last " +
				"minute of all instances. The command is `diagnose`."}),
		root + "memory": look(operation{name: "admin-memory", run: (*call).showMemory, gives: MemoryReport{}, long: true,
			does: "Get the bytes that the `namespaces` store in Redis. A token for all namespaces also gets the memory of " +
				"`redis`, that of the instances (`local`), and the largest `tenants`. The command `status --json` has it " +
				"in `memory`."}),
		root + "routes": look(operation{name: "admin-routes", run: (*call).listRoutes, gives: routeList{}, long: true,
			does: "List the routes of the configuration, and then those of the tenants. The list ends with the tenant that " +
				"has the 500th of those, and `omittedTenants` counts the rest."}),
		root + "namespaces": look(operation{name: "admin-namespaces", run: (*call).list, gives: health.Listing{}, long: true,
			does: "List all namespaces with their statistics since this instance started. The command is `top`."}),
		aNamespace: look(operation{name: "admin-namespace", run: (*call).describe, gives: health.NamespaceState{},
			does: "Get a namespace's statistics and effective configuration. An inline script is shown as its digest and size."}),
		aNamespace + "/loader": look(operation{name: "admin-loader", run: (*call).loader, gives: health.LoaderState{},
			does: "Get the status of a namespace's loader: its workers or Wasm instances, memory, restarts and exceeded " +
				"limits."}),
		aNamespace + "/logs": look(operation{name: "admin-logs", params: []string{"cursor", "limit"}, run: (*call).readLogs, gives: tenantlog.Page{}, long: true,
			does: "Get a namespace's recent loader output and failures from all instances: at most `limit` entries after " +
				"`cursor`. The command is `tail`."}),
		aNamespace + "/invalidations": look(operation{name: "admin-invalidations", run: (*call).listInvalidations, gives: tenantlog.InvalidationPage{}, long: true,
			does: "List a namespace's recent invalidations on all instances, newest first. Each of the `entries` has a " +
				"`sender`, a `kind` (key, tag, prefix or everything) and a `text`. Repeats by one sender are one entry " +
				"with a `count`, from `first` to `time` by the instances' clocks. If the token has neither the admin nor " +
				"the read scope for the namespace, `keysHidden` replaces the texts. If older entries were overwritten, " +
				"the log starts at `since`. `dropped` counts the invalidations that took effect without being logged."}),
		aNamespace + "/deployments": look(operation{name: "admin-deployments", run: (*call).listDeployments, gives: deploy.Status{},
			does: "Get a namespace's deployment history and the version on each instance."}),
		aKey + "/explain": look(operation{name: "admin-explain", params: []string{"header"}, run: (*call).explain, gives: detailedExplanation{},
			does: "Show a key's state in memory and in Redis, its load time and deployment, its recent invalidations, and " +
				"how a read would be served. Does not load the key or return its value. The command is `explain`."}),

		root + "reload": do(http.MethodPost, operation{name: "admin-reload", whole: true, params: []string{"dry-run"}, run: (*call).reload, gives: health.Reloaded{},
			does: "Reload this instance's configuration. If it is invalid, the current one stays active. `dry-run` only " +
				"checks it. Requires a token for all namespaces. The command is `reload`."}),
		root + "drain": do(http.MethodPost, operation{name: "admin-drain", whole: true, run: (*call).drain, gives: health.Drained{}, status: http.StatusAccepted,
			does: "Shut this instance down gracefully, as on SIGTERM: report not ready, finish requests in progress, then " +
				"exit. Requires a token for all namespaces. The command is `drain`."}),
		root + "log-level": do(http.MethodPut, operation{name: "admin-log-level", whole: true, run: (*call).logLevel, takes: health.LogLevel{},
			does: "Set the log level, temporarily or until the next restart, with a body such as `{\"level\": \"debug\", \"for\": " +
				"\"10m\"}`. Requires a token for all namespaces."}),
		root + "invalidate-all": do(http.MethodPost, operation{name: "admin-invalidate-all-namespaces", whole: true, run: (*call).invalidateAllNamespaces,
			does: "Invalidate the caches of all tenants and of this instance's configuration, but no store. Other instances " +
				"follow within a second. Requires Redis, and a token for all namespaces. The command is `invalidate-all --all-namespaces`."}),
		aNamespace + "/clear-local": do(http.MethodPost, operation{name: "admin-clear-local", run: (*call).clearLocal,
			does: "Clear the namespace's memory (L2) on this instance only."}),
		aNamespace + "/invalidate-all": do(http.MethodPost, operation{name: "admin-invalidate-all", kind: account.Invalidation, tenantWrites: true, run: (*call).invalidateAll, gives: health.Invalidated{}, position: true,
			does: "Invalidate every entry of a cache, in Redis and on all instances. Not allowed on stores. With a tenant's " +
				"token, the write scope is enough, and it counts toward `limits.max-scans-per-minute`. The command is `invalidate-all`."}),
		aKey + "/invalidate": do(http.MethodPost, operation{name: "admin-invalidate", kind: account.Invalidation, tenantWrites: true, run: (*call).invalidateKey, gives: KeyInvalidation{}, position: true,
			does: "Invalidate one key of a cache, in Redis and on all instances. Not allowed on stores. With a tenant's " +
				"token, the write scope is enough. The command is `invalidate`."}),
		aNamespace + "/rollback": {http.MethodPost: {name: "admin-rollback", scope: auth.Deploy, params: []string{"version", "invalidate"},
			run: (*call).rollback, gives: deploy.Deployment{}, status: http.StatusCreated,
			does: "Deploy the code of an earlier `version` again. Version 0 is the configured loader. `invalidate` discards " +
				"the cached values. The token must list the namespace."}},
		aNamespace + "/purge": do(http.MethodPost, operation{name: "admin-purge", closed: true, run: (*call).purge, gives: purge.Report{},
			does: "Delete a namespace's entries, tags, deployments, log and disk copies. It may have any type, and need not " +
				"be configured. The command is `purge`."}),
		aNamespace + "/inherit": do(http.MethodPost, operation{name: "admin-inherit", run: (*call).inherit, gives: deploy.Deployment{},
			does: "Let a namespace that was removed and added again run the deployments that it had before. The command is " +
				"`inherit`."}),
		aNamespace + "/verify": do(http.MethodPost, operation{name: "admin-verify", params: verify.Parameters, run: (*call).verify, gives: verify.Answer{}, position: true,
			does: "Load the named keys or a sample of the cached keys again, without storing them, and count the stale " +
				"entries. With `repair=true`, invalidate those. The parameters are those of the HTTP API. With a tenant's " +
				"token, a sample counts toward `limits.max-scans-per-minute`. The command is `verify`."}),
	})
	return all
}
