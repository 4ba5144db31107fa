title: Routes and HTTP caching
limits:
  - name: Items in each list of a route's rules
    constant: host/config.maxRuleItems
    scope: route
    beyond: The configuration is refused.
  - name: Size of the key that a route's `key` template gives
    constant: host/config/routes.MaxKeyBytes
    unit: bytes
    scope: request
    beyond: 400 `invalid-key`
  - name: Size of a URL that is cached
    field: limits.max-key-bytes
    scope: request
    beyond: The request goes to the origin, with the reason `url-too-long`.
  - name: Size of a response that is cached in Redis, including its headers
    common: Size of a response that the proxy caches in Redis
    field: limits.max-value-bytes
    scope: entry
    beyond: The response is [cached on disk](http-caching.md#large-files), or else passes with the reason `too-large`. A fetch handler fails sooner, at its loader's limits.
  - name: Headers of a response that is cached
    constant: runtime/httpvalue.MaxFieldBytes
    unit: bytes
    scope: entry
    beyond: The response is served but not cached, with the reason `headers-too-large`.
  - name: Redirects that `loader.http.follow-redirects` follows
    constant: loaders/capability.maxForwardedRedirects
    scope: request
    beyond: The client gets 502.
  - name: Headers of any response from an origin
    constant: loaders/capability.maxHeaderBytes
    unit: bytes
    scope: request
    beyond: The client gets 502, and the namespace's log names the limit.
  - name: Names in a response's `Vary`
    constant: loaders/httploader.maxVaryNames
    scope: entry
    beyond: The response is served but not cached, with the reason `vary`.
  - name: "Variants of a URL, or with `credentials: key` of a URL and one set of credentials"
    common: Variants of a URL
    constant: loaders/httploader.MaxVariants
    scope: key
    beyond: A new variant is not cached, with the reason `too-many-variants`, until a second request [evicts another](http-caching.md#variants). Requests with a header that is not known to be harmless have as many more.
  - name: Different lists of headers in the `Vary` of a URL's variants
    constant: loaders/httploader.maxLists
    scope: key
    beyond: The variants of the earlier lists are loaded again.
  - name: Size up to which clients join a stream of unknown length, as a share of `limits.max-value-bytes`
    value: 1/8
    source: loaders/httploader/spool.go
    text: "s.size() < s.limit/8"
    scope: key
    beyond: Once that much has arrived, further clients wait for the entry.
  - name: Lead of a download over its fastest client
    constant: loaders/httploader/download.ReadAhead
    unit: bytes
    scope: key
    beyond: The download pauses. A client that needs a part further ahead starts another download.
  - name: Time for which a resumable download completes that lead after its last client has left
    constant: loaders/httploader/download.MaxOverrun
    scope: key
    beyond: The download ends, and its finished parts stay.
  - name: Silence of the origin during a download
    constant: loaders/httploader/download.MaxIdle
    scope: key
    beyond: A body that can be resumed continues with another request. Any other continues for its clients, and new ones start another download.
  - name: Size of the disk, in multiples of a body that cannot be resumed
    constant: loaders/httploader/download.copyShare
    scope: key
    beyond: The response passes, with the reason `too-large`.
  - name: Lead of the fastest client of a shared stream that is not stored, in multiples of `limits.max-value-bytes`
    value: 2
    source: loaders/httploader/loader.go
    text: "MaxLead: 2 * c.MaxValueBytes"
    scope: key
    beyond: The fastest client waits for the slowest. It waits earlier if the memory for responses is short.
  - name: How much longer than the fastest client another client may delay a shared stream
    constant: loaders/httploader/download.MaxHoldUp
    scope: request
    beyond: Its response is aborted, and the log says `cut off a slow client`. This limit does not apply to a sole client.
  - name: Request body that is sent again if an HTTP/2 origin recycles its connection
    constant: loaders/capability.maxKeptBody
    unit: bytes
    scope: request
    beyond: A request to an HTTPS origin uses HTTP/1.1, except for gRPC and for a body of unknown length from an HTTP/2 client.
  - name: Cookies or headers that the log and `explain` name as the cause of uncached reads
    constant: host/internal/namespaces/httpcache.maxShownNames
    scope: route
    beyond: Only the most frequent are named.
