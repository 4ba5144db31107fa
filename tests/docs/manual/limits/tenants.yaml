title: Tenants
limits:
  - name: Namespaces
    common: A tenant's namespaces
    field: tenants.plans.*.limits.namespaces
    scope: tenant
    beyond: 422 `invalid-definition`
  - name: Routes
    field: tenants.plans.*.limits.routes
    scope: tenant
    beyond: 422 `invalid-definition`
  - name: "`invalidate-on` rules"
    field: tenants.plans.*.limits.rules
    scope: tenant
    beyond: 422 `invalid-definition`
  - name: Unexpired tokens
    field: tenants.plans.*.limits.tokens
    scope: tenant
    beyond: 409 `limit-exceeded`
  - name: Secrets
    field: tenants.plans.*.limits.secrets
    scope: tenant
    beyond: 409 `limit-exceeded`
  - name: Changes per minute, including dry runs and refused changes
    field: tenants.plans.*.limits.changes-per-minute
    scope: tenant; dry runs and refused changes count only on their instance
    beyond: 429 `rate-limited`. Revocations, deletions and the operator's changes do not count.
  - name: Keys per second
    field: tenants.plans.*.limits.keys-per-second
    scope: tenant and instance
    beyond: 429 `rate-limited`, or `LIMITED rate-limited` over the Redis protocol. 0 means no limit.
  - name: Requests per second that name no key, on any listener
    field: tenants.plans.*.limits.admin-requests-per-second
    scope: tenant and instance
    beyond: 429 `rate-limited`. Four seconds' worth may arrive at once.
  - name: Running HTTP requests and open Redis connections
    field: tenants.plans.*.limits.connections
    scope: tenant and listener, on an instance
    beyond: 503 `overloaded`, or `LIMITED overloaded` over the Redis protocol
  - name: Connections to databases
    field: tenants.plans.*.limits.database-connections
    scope: tenant and instance
    beyond: Queries wait, and then get 504 `load-timeout`.
  - name: Connections to origins
    field: tenants.plans.*.limits.origin-connections
    scope: tenant and instance
    beyond: 502 `loader-limit`
  - name: Default storage quota of a tenant's namespace
    common: Default storage quota of a tenant's namespace
    value: 256MiB
    source: host/config/plan/maximums.go
    text: "builtInDefaults = builtIn(`storage: { max-bytes: 256MiB }`)"
    scope: namespace
    beyond: A cache evicts, and a store answers 507. The plan's `defaults` can set another quota.
  - name: A tenant's `storage.max-bytes`, unless its plan sets a maximum or a higher default
    value: 256MiB
    source: host/config/plan/maximums.go
    text: "builtInMaximums = builtIn(`\nstorage: { max-bytes: 256MiB }"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `lease-ttl`, unless its plan sets a maximum or a higher default
    value: 1m
    source: host/config/plan/maximums.go
    text: "lease-ttl: 1m"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `lease-wait`, unless its plan sets a maximum or a higher default
    value: 1m
    source: host/config/plan/maximums.go
    text: "lease-wait: 1m"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loads.timeout`, unless its plan sets a maximum or a higher default
    value: 30s
    source: host/config/plan/maximums.go
    text: "loads: { timeout: 30s"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loads.queue-wait`, unless its plan sets a maximum or a higher default
    value: 30s
    source: host/config/plan/maximums.go
    text: "queue-wait: 30s"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loads.max-concurrent`, unless its plan sets a maximum or a higher default
    value: "256"
    source: host/config/plan/maximums.go
    text: "max-concurrent: 256"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loads.max-queued`, unless its plan sets a maximum or a higher default
    value: "4096"
    source: host/config/plan/maximums.go
    text: "max-queued: 4096"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loads.batch-window`, unless its plan sets a maximum or a higher default
    value: 1s
    source: host/config/plan/maximums.go
    text: "batch-window: 1s"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loads.batch-keys`, unless its plan sets a maximum or a higher default
    value: "1000"
    source: host/config/plan/maximums.go
    text: "batch-keys: 1000"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loader.limits.timeout`, unless its plan sets a maximum or a higher default
    value: 10s
    source: host/config/plan/maximums.go
    text: "limits: { timeout: 10s"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loader.limits.max-memory`, unless its plan sets a maximum or a higher default
    value: 128MiB
    source: host/config/plan/maximums.go
    text: "max-memory: 128MiB"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loader.limits.max-instances`, unless its plan sets a maximum or a higher default
    value: "32"
    source: host/config/plan/maximums.go
    text: "max-instances: 32"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loader.limits.max-output-bytes`, unless its plan sets a maximum or a higher default
    value: 8MiB
    source: host/config/plan/maximums.go
    text: "max-output-bytes: 8MiB"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loader.limits.max-http-bytes`, unless its plan sets a maximum or a higher default
    value: 8MiB
    source: host/config/plan/maximums.go
    text: "max-http-bytes: 8MiB"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: A tenant's `loader.limits.max-http-requests`, unless its plan sets a maximum or a higher default
    value: "64"
    source: host/config/plan/maximums.go
    text: "max-http-requests: 64"
    scope: namespace
    beyond: 422 `invalid-definition`
  - name: Size of a definition, as it is sent and as JSON
    constant: host/config/plan.MaxDefinitionBytes
    unit: bytes
    scope: tenant
    beyond: 413 `request-too-large`, or 422 `invalid-definition` if YAML aliases expand beyond it
  - name: Nesting of a definition in YAML
    constant: host/config/document.maxDepth
    scope: request
    beyond: 422 `invalid-definition`
  - name: Nesting of a definition in JSON
    constant: host/config/plan.maxJSONDepth
    scope: request
    beyond: 422 `invalid-definition`
  - name: Parameters in a definition's key, tag or prefix template
    constant: host/config/plan.maxParameters
    scope: template
    beyond: 422 `invalid-definition`. A stored definition keeps working.
  - name: Errors that are reported for a definition
    constant: host/config/document.maxFaults
    scope: request
    beyond: The others are left out.
  - name: Size of a secret
    constant: host/internal/control/tenantapi.maxSecretBytes
    unit: bytes
    scope: secret
    beyond: 413 `request-too-large`
  - name: Revoked tokens that are remembered
    constant: host/internal/tenants/catalog.MaxRevocations
    scope: tenant
    beyond: The oldest are forgotten. An import of a backup from before them drops its older tokens, and `tenant adopt` refuses such tokens with 409 `conflict`.
  - name: Size of all tenants' records
    constant: host/internal/tenants/catalog.MaxStoredBytes
    unit: bytes
    scope: fleet
    beyond: 409 `limit-exceeded`
  - name: Tenants in one page of a list
    constant: host/internal/server/admin.maxTenantPage
    scope: request
    beyond: A higher `limit` gets 400 `invalid-request`. Without `limit`, a page has 100.
  - name: Time in which `reload --dry-run` tries tenants' loaders
    constant: host/internal/control/tenantapi.maxPlanTrial
    scope: request
    beyond: It says how many tenants it has not tried.
  - name: Wait for other instances' verdicts on a definition, while their configurations or releases differ
    constant: host/internal/control/purge.maxVerdictWait
    scope: request
    beyond: The request is answered without the missing verdicts.
  - name: Wait for a changed loader's start
    constant: host/internal/control/purge.maxStartWait
    scope: request
    beyond: The request is answered, and the start continues.
  - name: Wait for a follower to copy a changed loader, plus 1 s per MiB of deployed code
    constant: host/internal/region/mirror.maxCopyTime
    scope: request
    beyond: The request is answered without that follower.
  - name: Time for which a deleted tenant's usage is kept
    constant: host/internal/tenants/usage.retention
    scope: tenant
    beyond: The report expires.
  - name: Deleted tenants whose usage is kept
    constant: host/internal/tenants/usage.maxArchivedPerName
    scope: tenant name
    beyond: The oldest report is dropped.
  - name: Namespace names in a usage report
    value: "1000"
    source: host/internal/tenants/usage/record.lua
    text: local maxNamespaces, instanceTTL = 1000
    scope: tenant
    beyond: Further ones are summed as `_other`.
  - name: Tokens whose last use is recorded, including revoked ones
    value: "1000"
    source: host/internal/tenants/usage/record.lua
    text: local maxTokens = 1000
    scope: tenant
    beyond: The earliest uses are forgotten.
  - name: Size of a JWT
    constant: host/auth.maxJWTBytes
    unit: bytes
    scope: request
    beyond: 401 `unauthorized`
  - name: JWTs that are recognized for a minute without another signature check
    constant: host/auth.maxCached
    scope: instance
    beyond: Signatures are checked more often.
  - name: Time to fetch a provider's keys
    constant: host/auth.fetchTimeout
    scope: provider
    beyond: The provider counts as unreachable.
  - name: Time after fetching a provider's keys in which they are not fetched again
    constant: host/auth.MinFetchInterval
    scope: provider
    beyond: A JWT that no known key verifies causes a fetch.
  - name: Age of an unreachable provider's keys
    constant: host/auth.keysMaxStale
    scope: provider
    beyond: 503 `issuer-unavailable`
