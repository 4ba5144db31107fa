title: Resources
limits:
  - name: Memory for cached values
    common: Memory for cached values
    field: limits.max-local-bytes
    scope: instance
    beyond: The tenant that holds the most loses entries. The budget can be exceeded by 1/64.
  - name: Entries in memory
    field: namespaces.*.local.max-entries
    scope: namespace and instance
    beyond: Entries are evicted from memory.
  - name: Size of the entries in memory
    field: namespaces.*.local.max-bytes
    scope: namespace and instance
    beyond: Entries are evicted from memory.
  - name: Disk space for large responses
    field: disk.max-bytes
    scope: instance
    beyond: The tenant that holds the most loses its least recently used parts. The files never take more than 95% of the space that the file system has for them.
  - name: Default of `disk.max-bytes`
    constant: internal/bodystore.MaxAutoBytes
    unit: bytes
    scope: instance
    beyond: Set `disk.max-bytes` to use more.
  - name: Responses on disk
    constant: internal/bodystore.MaxBodies
    scope: instance
    beyond: The tenant that has the most loses its least recently used parts.
  - name: Time for which an unused part of a response stays on disk
    constant: internal/bodystore.MaxIdle
    scope: part of 1 MiB
    beyond: It is deleted.
  - name: Processes that share one `disk.dir`
    constant: internal/bodystore.MaxProcesses
    scope: directory
    beyond: Further ones cache no large responses, and log why.
  - name: Memory of JS workers and Wasm instances
    field: limits.max-loader-memory
    scope: instance
    beyond: Idle ones are closed, and pools stop growing.
  - name: Wait of a load or a request for [memory](resources.md#memory)
    constant: loaders/loadmem.maxWait
    scope: wait
    beyond: 503 `overloaded`, or earlier if the load's lease ends
  - name: Memory for large answers
    field: limits.max-buffer-bytes
    scope: instance
    beyond: Answers wait for room. A route with an `http` loader asks its origin instead.
  - name: Excess answers above 1 MiB of all owners, as a multiple of `limits.max-buffer-bytes`
    value: "2"
    source: internal/buffers/buffers.go
    text: most := 2 * b.limit
    scope: instance, for visitors and for tokens separately
    beyond: Further ones wait, except for the configuration's tokens. Smaller excess answers may take half of the setting.
  - name: Wait for room for a large answer
    constant: internal/buffers.MaxWait
    scope: request
    beyond: 503 `overloaded`, or `LIMITED overloaded` over the Redis protocol
  - name: Time in which a client must read 64 KiB, while other answers wait for its room
    constant: internal/buffers.MaxStall
    scope: connection or HTTP/2 stream
    beyond: Its connection or HTTP/2 stream is closed.
  - name: Request bodies in flight
    field: limits.max-inflight-bytes
    scope: tenant, or namespace of the configuration, on an instance
    beyond: 503 `overloaded`
  - name: Scans per minute, including `verify`, `KEYS`, `DBSIZE` and `invalidate-all`
    field: limits.max-scans-per-minute
    scope: tenant, across all instances
    beyond: 429 `rate-limited`, or `LIMITED rate-limited` over the Redis protocol. On the Redis and admin listeners, only tenants' tokens count.
  - name: HTTP connections beyond a tenant's limit and share, for invalidations and other regions' pulls
    value: "8"
    source: host/internal/tenants/account/connections.go
    text: return 8
    scope: tenant and listener
    beyond: 503 `overloaded`. Redis connections have no such reserve.
  - name: HTTP connections beyond a tenant's limit and share, for writes through routes
    value: "4"
    source: host/internal/tenants/account/connections.go
    text: return 4
    scope: tenant and listener
    beyond: 503 `overloaded`
  - name: A busy tenant's wait for a turn
    constant: loaders/sched.MaxTurnWait
    scope: request
    beyond: The request starts nevertheless.
  - name: Definitions, token requests and secrets that are parsed at once
    constant: host/internal/control/tenantapi.maxParsers
    scope: instance
    beyond: Others wait for their turn.
  - name: Loaders that are checked at once
    constant: host/internal/namespaces/loading.maxChecks
    scope: instance
    beyond: Others wait for their turn. Two of the checks may compile an upload.
  - name: Deployed Wasm modules that are compiled at once
    constant: host/internal/namespaces/loading.maxCompilers
    scope: instance
    beyond: Others wait for their turn.
  - name: Other deployed or tenant loaders that are opened at once
    constant: host/internal/namespaces/loading.maxOpenings
    scope: instance
    beyond: Others wait for their turn.
  - name: Requests that wait for a parser, or for a check
    constant: internal/wait.MaxWaiting
    scope: tenant and instance
    beyond: 429 `rate-limited`
  - name: Wait for a JS worker at a process limit
    constant: loaders/js.threadWait
    scope: call
    beyond: 503 `overloaded`
  - name: Storage in Redis
    field: namespaces.*.storage.max-bytes
    scope: namespace
    beyond: A cache [evicts](resources.md#eviction). A store answers 507 `storage-quota-exceeded`.
  - name: Room for tombstones beyond a quota of up to 64 KiB
    constant: host/internal/tenants/quota.minTombstoneRoom
    unit: bytes
    scope: namespace
    beyond: A store answers 507, and a cache is suspended. Under a larger quota, tombstones can take the namespace to twice the quota.
  - name: Leases under a quota of up to 4 MiB, each counted as its key and 256 bytes
    value: 1MiB
    source: host/internal/tenants/quota/quota.go
    text: max(q.maxBytes/4, 1<<20)
    scope: namespace and instance
    beyond: Further keys are loaded, but not stored. Under a larger quota, leases may take a quarter of it.
