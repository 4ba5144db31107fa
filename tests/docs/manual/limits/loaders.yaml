title: Loaders
limits:
  - name: Duration of a call
    common: Duration of a loader's call
    field: namespaces.*.loader.limits.timeout
    scope: call
    beyond: 504 `load-timeout`. The `http` loader has [another default](http-caching.md#when-the-origin-is-slow-or-down).
  - name: Memory of a JavaScript worker, Wasm instance or plug-in
    common: Memory of a JavaScript worker, Wasm instance or plug-in
    field: namespaces.*.loader.limits.max-memory
    scope: worker
    beyond: 502 `loader-limit`. Trusted scripts have no such limit.
  - name: Calls at once
    field: namespaces.*.loader.limits.max-instances
    scope: namespace on an instance
    beyond: Further calls wait. Without the setting, [256 calls run](loaders.md#max-instances).
  - name: Size of a loader's result
    field: namespaces.*.loader.limits.max-output-bytes
    scope: key
    beyond: 502 `loader-limit`
  - name: HTTP requests
    common: A loader's HTTP requests
    field: namespaces.*.loader.limits.max-http-requests
    scope: call
    beyond: 502 `loader-limit`. Process plug-ins have no such limit.
  - name: HTTP response bodies together, after decompression
    common: Size of the HTTP responses that a loader receives
    field: namespaces.*.loader.limits.max-http-bytes
    scope: call
    beyond: 502 `loader-limit`. Process plug-ins have no such limit.
  - name: Loads at once
    common: Loads at once
    field: namespaces.*.loads.max-concurrent
    scope: namespace on an instance
    beyond: Further loads wait. If the loader sets `max-instances`, that is the default. With an `http` loader, a route's requests count only if you set `max-concurrent`.
  - name: Results of 256 KiB or more that wait for Redis, which get a sixteenth of Go's memory limit and at least 64 MiB
    constant: runtime/cache.maxFillBacklog
    unit: bytes
    scope: instance
    beyond: A namespace stores one call's results at a time. The others are returned but not cached, and a warning is logged.
  - name: Responses in brotli or zstd that are decoded at once, or one for each core
    constant: loaders/capability.maxDecoders
    scope: instance
    beyond: Further responses wait.
  - name: Loads that wait; a batch counts as one
    field: namespaces.*.loads.max-queued
    scope: namespace on an instance
    beyond: 503 `overloaded`
  - name: Wait of a load for its turn, or for the tenant's share of the CPU
    field: namespaces.*.loads.queue-wait
    scope: load
    beyond: 503 `overloaded`
  - name: Time in which a queued load of a Wasm or JavaScript loader must be able to finish
    field: namespaces.*.lease-ttl
    scope: load
    beyond: 503 `overloaded`, usually [at once](../guides/capacity.md#when-a-loader-is-overloaded)
  - name: Duration of a load, with its waits and repeated calls
    common: Duration of a load, with its waits
    field: namespaces.*.loads.timeout
    scope: load
    beyond: 504 `load-timeout`. The `http` loader has [another default](http-caching.md#when-the-origin-is-slow-or-down).
  - name: Size of a request's method and headers, before secrets are filled in
    constant: loaders/capability.maxRequestHead
    unit: bytes
    scope: request
    beyond: The call fails.
  - name: Header lines and announced trailers of an origin's response
    constant: loaders/capability.maxResponseFields
    scope: response
    beyond: The request fails.
  - name: Unread body of an HTTP/2 origin's response
    constant: loaders/capability.responseWindow
    unit: bytes
    scope: response
    beyond: The origin waits.
  - name: HTTP/1 responses whose headers are being read beyond 16 KiB
    constant: loaders/capability.maxLargeHeads
    scope: namespace on an instance
    beyond: Further ones wait.
  - name: Length of a URL
    constant: loaders/capability.maxLength
    unit: bytes
    scope: request
    beyond: The call fails.
  - name: Length of a URL's host and credentials
    constant: loaders/capability.maxAuthority
    unit: bytes
    scope: request
    beyond: The call fails.
  - name: Slashes before a URL's query
    constant: loaders/capability.maxSlashes
    scope: request
    beyond: The call fails.
  - name: Redirects
    constant: loaders/capability.maxRedirects
    scope: request
    beyond: The request fails.
  - name: Size of Basic credentials that have a secret
    constant: loaders/capability.maxCredentials
    unit: bytes
    scope: header
    beyond: The call fails.
  - name: Different secrets, Basic credentials and fields with a secret
    constant: loaders/capability.maxMasked
    scope: call
    beyond: The call fails.
  - name: Secret placeholders in query and form parameters, and separately in headers
    constant: loaders/capability.maxPlaceholders
    scope: request
    beyond: The call fails.
  - name: Different places of masked secrets that a link can be followed from
    constant: loaders/masking.maxPlaces
    scope: call
    beyond: Further links are sent with their masks.
  - name: Masked secrets in one body that a link can be followed from
    constant: loaders/capability.maxLabeled
    scope: response
    beyond: A later link is sent with its asterisks, unless an earlier one has the same parameter.
  - name: Duration of a request for an OAuth token
    constant: loaders/capability.tokenTimeout
    scope: request
    beyond: The request fails.
  - name: Unexpired OAuth tokens that are masked
    constant: loaders/capability.maxWatchedTokens
    scope: namespace and instance
    beyond: The oldest is forgotten.
  - name: OAuth tokens that are kept across reloads and idle periods
    constant: loaders/capability.maxIssuedTokenBytes
    unit: bytes
    scope: instance
    beyond: The tenant with the most bytes loses its oldest. An open loader keeps its own.
  - name: Size of an OAuth token
    constant: loaders/capability.maxTokenBytes
    unit: bytes
    scope: secret
    beyond: Requests that need the token fail. So do those with a token of fewer than six bytes.
  - name: Renewals of an OAuth token in a row that help after a 401
    constant: loaders/capability.rejectionBurst
    scope: secret, namespace and instance
    beyond: The loader gets the 401. One more renewal is allowed every 10 s.
  - name: Futile renewals of an OAuth token in a row
    constant: loaders/capability.futileForAccepting
    scope: secret, namespace and instance
    beyond: The loader gets the refusal. One more is allowed every 90 minutes. [Most causes have a lower limit](loader-requests.md#renewals-of-oauth-tokens).
  - name: Wait for the `Retry-After` of a token URL
    constant: loaders/capability.maxRetryAfter
    scope: secret, namespace and instance
    beyond: The next load that needs a token asks again.
  - name: Bits of each prime of an RSA key in a secret, which allows RSA-8192
    constant: loaders/capability.maxRSAPrimeBits
    scope: secret
    beyond: The secret is refused. One that is already stored keeps working, unless it lacks the CRT values that OpenSSL and other tools write.
  - name: Window of a zstd response
    constant: loaders/internal/guestresult.maxZstdWindow
    unit: bytes
    scope: request
    beyond: The request fails.
  - name: Idle connections to origins
    constant: loaders/capability.maxIdleConns
    scope: connection pool; a namespace has one for each kind of request
    beyond: Further idle connections are closed.
  - name: Idle time of a connection to an origin
    constant: loaders/capability.idleTimeout
    scope: connection
    beyond: The connection is closed. An HTTP/1 connection for methods such as `POST` is closed after 900 ms.
  - name: Wait for one of the tenant's connections to origins
    constant: loaders/capability.connectionWait
    scope: request
    beyond: 502 `loader-limit`
  - name: Headers in `loader.http.headers`
    constant: host/config.maxHeaders
    scope: namespace
    beyond: The configuration is refused.
  - name: Headers of a response that a loader returns
    constant: runtime/httpvalue.MaxFieldBytes
    unit: bytes
    scope: key
    beyond: The load fails.
  - name: Headers in `loader-headers`
    constant: runtime/caller.MaxHeaders
    scope: route
    beyond: The configuration is refused.
  - name: Values of the `loader-headers` together
    constant: runtime/caller.MaxBytes
    unit: bytes
    scope: request
    beyond: The request gets 431.
  - name: Size of a test file
    constant: host/cli/author.maxTestFileBytes
    unit: bytes
    scope: file
    beyond: "`loader test` refuses the file."
