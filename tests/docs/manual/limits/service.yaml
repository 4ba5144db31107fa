title: Service and namespaces
limits:
  - name: Size of a key or a set member
    common: Size of a key or a set member
    field: limits.max-key-bytes
    scope: key
    beyond: 400 `invalid-key`, or 413 `value-too-large` for a member
  - name: Size of a value
    common: Size of a value
    field: limits.max-value-bytes
    scope: key
    beyond: 413 `value-too-large`. The Redis protocol closes the connection.
  - name: Highest setting of `limits.max-value-bytes`
    constant: host/config.HighestValueLimit
    unit: bytes
    scope: key
    beyond: The configuration is refused. A write also fails if its entry exceeds a lower `proto-max-bulk-len` of Redis.
  - name: Nesting of a JSON or msgpack value
    constant: runtime/codec.MaxDepth
    scope: key
    beyond: A put gets 400 `invalid-value`, and a load fails. A deeper msgpack value that is already stored is served, but the Go API does not decode it.
  - name: Open connections
    common: Open connections
    field: listen.*.max-connections
    scope: listener
    beyond: New connections wait, and idle ones are closed to make room.
  - name: Keys per second
    common: Keys per second
    field: namespaces.*.rate-limit.per-second
    scope: namespace on an instance
    beyond: 429 `rate-limited`, once `burst` is used up
  - name: Delay of a refusal, for a client that keeps exceeding `rate-limit`
    constant: host/auth.LongestTurn
    scope: request
    beyond: The refusal is sent.
  - name: TTL that a client or loader sets
    common: TTL that a client or loader sets
    field: namespaces.*.max-ttl
    scope: entry
    beyond: A put gets 400 `invalid-ttl`. The TTL of a loader's result or of a remote lease's fill is shortened.
  - name: Age of an entry in memory
    field: namespaces.*.local.max-age
    scope: entry
    beyond: The next read asks Redis. An entry that is in use stays longer while Redis has it unchanged.
  - name: Age of a loaded value that could not be stored in Redis
    field: namespaces.*.local.degraded-max-age
    scope: entry
    beyond: The value is no longer served from memory.
  - name: Duration of a lease
    common: Duration of a lease
    field: namespaces.*.lease-ttl
    constant: runtime/policy.MaxLeaseTTL
    scope: key
    beyond: Another instance may load the key.
  - name: Pause between failing loads of a key
    field: namespaces.*.loads.max-backoff
    scope: key
    beyond: The pause stops doubling.
  - name: Lag behind a peer region
    field: region.max-lag
    scope: instance
    beyond: Reads of shared caches call the loader, or get 503 `max-lag-exceeded`, as `on-max-lag` says.
