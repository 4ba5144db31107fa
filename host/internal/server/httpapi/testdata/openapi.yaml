# What people write of the API. TestDocument puts it together with the table of the
# handlers, which knows the paths, methods, parameters and types, and makes openapi.json
# of it: go test ./host/internal/server/httpapi -run TestDocument -update

document:
  openapi: 3.1.0
  info:
    title: cocache
    version: "0.9.0"
    summary: Namespaces of cached and stored values
    description: |
      A key is one percent-encoded path segment; write a slash as `%2F`. For the empty key, `.` and `..`, use `keys-b64`, which takes any key as
      base64url without padding, or `=` for the empty key.

      Responses may gain fields and enum values; ignore unknown ones. Errors are `application/problem+json`; check their `code`.

      An operation that the namespace type does not support returns 409 `wrong-type`. An unsupported condition returns 400 `precondition-unsupported`.
  servers: [{ url: / }]
  security: [{ token: [] }, {}]

operations:
  openapi:
    summary: This document
    responses:
      "200": { description: OpenAPI 3.1, content: { application/json: { schema: { type: object } } } }
  list-namespaces:
    summary: List the namespaces that the token can access
    responses:
      "200":
        description: Sorted namespace names
        content:
          application/json:
            schema: { type: object, required: [namespaces], properties: { namespaces: { type: array, items: { type: string } } } }
  describe-namespace:
    summary: Describe a namespace
    responses:
      "200": { description: "The type, codec and limits", content: { application/json: { schema: { $ref: "#/components/schemas/Namespace" } } } }
  stats:
    summary: Get the namespace's statistics on this instance
    description: Counters since the process started, named as in the metrics. Joins have no statistics.
    responses:
      "200": { description: The statistics, content: { application/json: { schema: { $ref: "#/components/schemas/Figures" } } } }
  logs:
    summary: Get recent loader output and failures from all instances
    description: |
      Returns the newest entries after `cursor`, at most `limit` of them, oldest first. To follow the log, repeat the request with the cursor of
      each response.
    responses:
      "200": { description: The entries, content: { application/json: { schema: { $ref: "#/components/schemas/Logs" } } } }
  region-log:
    summary: Read this region's log of invalidations
    description: |
      Other regions call this operation. It returns the records after `cursor`, and waits for up to `wait` if there are none. Leave the operation `region-log` out of latency alerts.
    responses:
      "200":
        description: The next records
        content:
          application/json:
            schema:
              type: object
              required: [region, cursor]
              properties:
                region: { type: string, description: The name of this region }
                cursor: { type: string, description: The cursor for the next request }
                gap: { type: boolean, description: "The log does not have the given cursor, so records may have been missed" }
                more: { type: boolean, description: More records are ready }
                records: { type: [array, "null"], description: Opaque to clients, items: { type: string, contentEncoding: base64 } }
  region-records:
    summary: Read this region's tenants and deployments
    description: Other regions call this operation if there is a home region. Its messages are opaque to clients. It waits on purpose, so leave the operation `region-records` out of latency alerts.
    responses:
      "200":
        description: Signed records, a state, or deployed code
        content:
          application/json: { schema: { type: object, required: [format, region, home], properties: { format: { type: integer }, region: { type: string }, home: { type: string } } } }
          application/octet-stream: {}
  explain:
    summary: Show what each tier holds of a key, when it was loaded, and what the next read would do
    description: |
      Never loads the key. `entry` has `loadedAt` and `deployment`, and `value` if the token also has the read scope. `invalidations` has the five newest
      logged invalidations that concern the key. If a prefix made the entry obsolete, `l1` has `"obsolete": "prefix"` and the `prefix`.
    responses:
      "200": { description: The explanation, content: { application/json: { schema: { $ref: "#/components/schemas/Explanation" } } } }
  invalidate-all:
    summary: Invalidate every entry, in Redis and on all instances
    description: |
      Scans Redis, so it counts toward `limits.max-scans-per-minute`. If it fails, the error's `detail` says whether the namespace is invalidated.
      If only the scan that counts the keys has failed, the namespace is invalidated.
    responses:
      "200":
        description: 'How many entries were invalidated, as in `{"invalidated": 12}`'
        headers: &position { Cocache-Position: { $ref: "#/components/headers/Cocache-Position" } }
        content: { application/json: { schema: { type: object, required: [invalidated], properties: { invalidated: { type: integer } } } } }
  verify:
    summary: Compare named keys or a sample of the entries with what the loader returns now
    description: |
      The namespace needs a loader. A sample scans Redis, so it counts toward `limits.max-scans-per-minute`. Named keys count toward the rate limits
      instead, and `keys` in the response has the `outcome` of each. Besides the scope below, it requires the read scope, and `repair` the write scope.
    responses:
      "200": { description: "The number of keys by outcome, and up to 100 stale keys", headers: *position, content: { application/json: { schema: { $ref: "#/components/schemas/Verification" } } } }

  deploy:
    summary: Deploy a loader to all instances
    description: |
      The body is one script without imports, or a Wasm module. It is compiled and started, and the keys in `try` are loaded, before it goes
      live. A failure returns 422 `invalid-artifact` and changes nothing. `trials` has the results of `try`, also in a 422. Requires `loader.deployable`.
      With `if-changed`, the live code returns 200 with `changed: false`, and code that a rollback has replaced returns 409 `rolled-back`.
      With `sample`, up to 1,000 cached keys are loaded with both versions, and the response's `sample` has the result. The code is refused if only it
      fails on a key, or with `same` if a result differs. A rollback cancels a sample with 409 `deployment-conflict`.
    body: { text/javascript: {}, application/wasm: {} }
    responses: &deployed
      "200": { description: "A dry run passed, and its version is 0; or nothing changed, and this is the live version", content: { application/json: { schema: { $ref: "#/components/schemas/Deployment" } } } }
      "201": { description: "The new live version, once this instance has switched or failed to", content: { application/json: { schema: { $ref: "#/components/schemas/Deployment" } } } }
  rollback:
    summary: Deploy the code of an earlier version again
    description: Creates a new version. Without `version`, it restores the latest code that differs from the live one, but returns 409 `version-unavailable` if a rollback has replaced that code. Cached values remain unless `invalidate` is true.
    responses: *deployed
  download-code:
    summary: Get the code of a version
    description: Without `version`, it returns the live code. The configured loader and a version that has left the history return 409 `version-unavailable`.
    responses:
      "200": { description: The script or module as it was uploaded, content: { text/javascript: {}, application/wasm: {} } }
  list-deployments:
    summary: Get the deployment history and the version on each instance
    description: |
      Returns the live `version`, the `deployments` (newest first) and the `instances`. A rollout is complete when every instance is `current`.
      `configuredLoader` is true if the configuration has code, which is version 0.
    responses:
      "200": { description: The history and the instances, content: { application/json: { schema: { $ref: "#/components/schemas/Deployments" } } } }

  get:
    summary: Read a value
    description: |
      Reads from the local cache, then Redis, then the loader. The request's `Cache-Control` header can change this:

      - `only-if-cached`: never call the loader; returns 504 if the key is not cached
      - `max-age=N`: skip a local entry that is N seconds old or older. With 0, the response reflects every completed write on any instance
      - `no-cache`: reload the key and replace the cached value. Without the write scope, with HEAD and in a store, it means `max-age=0`. `fetch` adds it to conditional and `no-store` requests that have no `Cache-Control`
      - `max-stale=N`: accept a stale value that was invalidated or expired at most N seconds ago, or any stale value if N is omitted. Otherwise `max-age` and `no-cache` exclude stale values

      A value above 1 KiB is compressed if the request accepts gzip. If the loader returned an HTTP response, the answer has its status, its body and some of its headers, and `Cocache-Loader-Status` tells it from an error of this API.
    headers: [If-None-Match, Cache-Control, Cocache-Position]
    responses:
      "200":
        description: The value, encoded with the namespace's codec
        headers: &found
          Cache-Status: { $ref: "#/components/headers/Cache-Status" }
          Cocache-TTL: { $ref: "#/components/headers/Cocache-TTL" }
          Cocache-Version: { $ref: "#/components/headers/Cocache-Version" }
          ETag: { $ref: "#/components/headers/ETag" }
        content: { "*/*": {} }
      "304": { description: The value matches If-None-Match, headers: *found }
      "404":
        description: The key does not exist
        headers: *found
        content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } }
  head:
    summary: Check for a cached value without loading it
    headers: [If-None-Match, Cache-Control, Cocache-Position]
    responses:
      "200": { description: The value is cached, headers: *found }
      "304": { description: The value matches If-None-Match, headers: *found }
      "404": { description: The key is cached as absent, headers: *found }
      "504": { description: The key is not cached }
  put:
    summary: Write a value
    description: |
      Replaces the current value. Versioned namespaces require a newer `Cocache-Version`. In a store, `If-Match` writes only if the entity tag matches, and `If-None-Match: *` only if the key does not exist.
      The `Content-Type` must match the namespace's codec.
    headers: [Cocache-Tags]
    body: { "*/*": {} }
    responses:
      "202": &unsent { description: "Done in this region; the record for other regions is queued" }
      "204": { description: Written, headers: &wrote { Cocache-Position: { $ref: "#/components/headers/Cocache-Position" }, Cocache-Version: { $ref: "#/components/headers/Cocache-Version" }, ETag: { $ref: "#/components/headers/ETag" } } }
  delete:
    summary: Invalidate a key in a cache, or delete it from a store
    responses:
      "202": { description: The invalidation is queued and will be retried until Redis accepts it }
      "204": { description: "Done, whether there was a value or not", headers: *wrote }
  invalidate-tag:
    summary: Invalidate every entry that has a tag
    description: "Requires `tags: true` on the namespace. Values that depend on those entries are invalidated too."
    responses:
      "202": { description: The invalidation is queued and will be retried until Redis accepts it }
      "204": { description: "Done, whether any entry had the tag or not", headers: *position }
  expire-tag:
    summary: Expire every entry that has a tag
    description: >-
      Requires `tags: true` on the namespace. The grace period of those entries, and of the values that depend on them, begins now, so readers can get the old values while new ones are loaded.
      Without a grace period, the effect is that of an invalidation. Deleted or forbidden data needs an invalidation.
    responses:
      "202": { description: "Redis did not accept the expiry. An invalidation of the tag is queued instead, and will be retried" }
      "204": { description: "Done, whether any entry had the tag or not", headers: *position }
  invalidate-prefix:
    summary: Invalidate every entry whose key starts with a prefix
    description: "The prefix is text, not a pattern. Values that depend on those entries are invalidated too."
    responses:
      "202": { description: The invalidation is queued and will be retried until Redis accepts it }
      "204": { description: "Done, whether any key had the prefix or not", headers: *position }
  evict:
    summary: Evict a value and keep its version
    responses:
      "202": *unsent
      "204": { description: Done, headers: *position }
  purge:
    summary: Remove a key and its version
    responses: &done
      "204": { description: Done }

  lease:
    summary: Read a value, or take the lease to load it
    description: |
      Requires the read scope besides the one below, and never calls the namespace's loader. While another load holds the lease, the request waits for up to `lease-wait`.
      Read the source only after the response arrives. `Cache-Control` supports `max-age` and `max-stale`. `no-cache` is rejected, unless it comes with `Pragma: no-cache` as from `fetch`; then it means `max-age=0`.
    headers: [Cache-Control, Prefer, Cocache-Position]
    responses:
      "200": { description: The cached value, headers: *found, content: { "*/*": {} } }
      "201":
        description: Load the key, then fill or release the lease on any instance
        content:
          application/json:
            schema:
              type: object
              required: [ticket, leaseMs]
              properties:
                ticket: { type: string }
                leaseMs: { type: integer, minimum: 1, description: Milliseconds until the lease expires }
                staleIfError: { type: boolean, description: "If the load fails, release the lease and repeat this request to get the expired value" }
      "202":
        description: Load the key, but do not store the result
        content:
          application/json:
            schema: { type: object, required: [reason], properties: { reason: { type: string, description: "Why there is no lease, such as redis-down or lease-wait" } } }
      "404":
        description: The key is cached as absent
        headers: *found
        content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } }
  fill:
    summary: Store a loaded result under a lease
    description: |
      Returns 409 `fill-refused` if the result was not stored, for example because the key was invalidated after the lease was granted. Do not retry that as a PUT.
      The `Content-Type` must match the namespace's codec.
    headers: [Cocache-Ticket, Cocache-Tags]
    body: { "*/*": {} }
    responses:
      "204": { description: Stored, headers: { Cocache-TTL: { $ref: "#/components/headers/Cocache-TTL" } } }
  release:
    summary: End a lease without storing a result
    headers: [Cocache-Ticket]
    responses:
      "204": { description: The lease was released or had already ended }

  batch-get:
    summary: Read many keys
    description: "Each item has the status and code of a single read. Once the values exceed limits.max-batch-bytes, the remaining items have status 413. A batch does not wait for a key that another instance is loading: it loads that key too, without storing it in Redis."
    headers: [Cocache-Position]
    body:
      application/json:
        schema:
          type: object
          additionalProperties: false
          required: [keys]
          properties:
            keys: { $ref: "#/components/schemas/Names" }
            onlyIfCached: { type: boolean, description: Never call the loader }
    responses:
      "200":
        description: One item per key, in request order
        headers: { Cocache-Warning: { $ref: "#/components/headers/Cocache-Warning" } }
        content:
          application/json:
            schema:
              type: object
              required: [items]
              properties: { items: { type: array, items: { $ref: "#/components/schemas/ReadItem" } } }
  batch-put:
    summary: Write many values
    description: The whole body is parsed before anything is written. If a key is repeated, the last value wins. Tags in `Cocache-Tags` apply to every item.
    headers: [Cocache-Tags]
    body:
      application/json:
        schema:
          type: object
          additionalProperties: false
          required: [items]
          properties:
            items:
              type: array
              items:
                type: object
                additionalProperties: false
                required: [key, value]
                properties:
                  key: { $ref: "#/components/schemas/Name" }
                  value: { $ref: "#/components/schemas/Value" }
                  ttl: { $ref: "#/components/schemas/TTL" }
                  contentType: { type: string, description: Content type of a raw value }
                  tags: { $ref: "#/components/schemas/Names" }
    responses: &written
      "200":
        headers: *position
        description: One item per key, in request order
        content:
          application/json:
            schema:
              type: object
              required: [items]
              properties: { items: { type: array, items: { $ref: "#/components/schemas/WriteItem" } } }
  batch-invalidate:
    summary: Invalidate many keys
    body: { application/json: { schema: { type: object, additionalProperties: false, required: [keys], properties: { keys: { $ref: "#/components/schemas/Names" } } } } }
    responses: *written
  batch-invalidate-tags:
    summary: Invalidate many tags
    body: { application/json: { schema: { type: object, additionalProperties: false, required: [tags], properties: { tags: { $ref: "#/components/schemas/Names" } } } } }
    responses:
      "200":
        description: One item per tag, in request order, with the status of a single invalidation
        headers: *position
        content:
          application/json:
            schema:
              type: object
              required: [items]
              properties: { items: { type: array, items: { $ref: "#/components/schemas/TagItem" } } }
  batch-expire-tags:
    summary: Expire many tags
    body: { application/json: { schema: { type: object, additionalProperties: false, required: [tags], properties: { tags: { $ref: "#/components/schemas/Names" } } } } }
    responses:
      "200":
        description: One item per tag, in request order, with the status of a single expiry
        headers: *position
        content:
          application/json:
            schema:
              type: object
              required: [items]
              properties:
                items: { type: array, items: { $ref: "#/components/schemas/TagItem" } }
                notice: { type: string, description: "Why readers may wait for loads, if the namespace does not set `stale-while-revalidate`" }
  batch-invalidate-prefixes:
    summary: Invalidate many prefixes
    body: { application/json: { schema: { type: object, additionalProperties: false, required: [prefixes], properties: { prefixes: { $ref: "#/components/schemas/Names" } } } } }
    responses:
      "200":
        description: One item per prefix, in request order, with the status of a single invalidation
        headers: *position
        content:
          application/json:
            schema:
              type: object
              required: [items]
              properties: { items: { type: array, items: { $ref: "#/components/schemas/PrefixItem" } } }

  set-get:
    summary: Read a page of a set
    description: A missing set is empty. Members are unordered, and the set may change between pages.
    headers: [If-None-Match, Cache-Control]
    responses:
      "304": { description: "If-None-Match is *" }
      "200":
        description: 'One page, as in `{"members": […], "cursor": "…"}`'
        content:
          application/json:
            schema:
              type: object
              required: [members, cursor]
              properties:
                members: { $ref: "#/components/schemas/Names" }
                cursor: { type: [string, "null"], description: null after the last page }
  set-put:
    summary: Replace a set
    description: 'The body is `{"members": […]}`, with up to `max-set-members` members.'
    body: &members { application/json: { schema: { type: object, additionalProperties: false, required: [members], properties: { members: { $ref: "#/components/schemas/Names" } } } } }
    responses: *done
  set-delete:
    summary: Clear a set
    responses: *done
  set-add:
    summary: Add members
    description: &some-members 'The body is `{"members": […]}`, with up to `limits.max-batch-keys` members.'
    body: *members
    responses: &changed
      "200":
        description: 'The number of members added or removed, as in `{"changed": 1}`'
        content: { application/json: { schema: { type: object, required: [changed], properties: { changed: { type: integer, minimum: 0 } } } } }
  set-remove:
    summary: Remove members
    description: *some-members
    body: *members
    responses: *changed
  member-get:
    summary: Check membership
    headers: [If-None-Match, Cache-Control]
    responses:
      "304": { description: "The member is in the set, and If-None-Match is *" }
      "204": { description: The member is in the set }
      "404": { description: The member is not in the set, content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } } }
  member-put:
    summary: Add a member
    responses: *done
  member-delete:
    summary: Remove a member
    responses: *done

parameters:
  namespace: { in: path, description: Namespace name, schema: { type: string, pattern: "^[a-z0-9][a-z0-9_.-]{0,62}$" } }
  key: { in: path, description: "Percent-encoded, including slashes", schema: { type: string, minLength: 1 } }
  member: { in: path, description: "Percent-encoded, including slashes", schema: { type: string, minLength: 1 } }
  key-b64: { in: path, description: "base64url without padding; = for the empty key", schema: { type: string, pattern: "^(=|[A-Za-z0-9_-]+)$" } }
  member-b64: { in: path, description: "base64url without padding; = for the empty member", schema: { type: string, pattern: "^(=|[A-Za-z0-9_-]+)$" } }
  tag: { in: path, description: "At most 256 bytes; percent-encoded, including slashes", schema: { type: string, minLength: 1 } }
  tag-b64: { in: path, description: base64url without padding, schema: { type: string, pattern: "^[A-Za-z0-9_-]+$" } }
  prefix: { in: path, description: "The start of the keys; percent-encoded, including slashes", schema: { type: string, minLength: 1 } }
  prefix-b64: { in: path, description: base64url without padding, schema: { type: string, pattern: "^[A-Za-z0-9_-]+$" } }
  Cocache-Tags: { in: header, description: "Up to 4,096 tags of at most 256 bytes, separated by commas. Write a comma in a tag as %2C and a percent sign as %25. Requires tags: true", schema: { type: string } }
  ttl: { in: query, description: "Time to live; defaults to the namespace's ttl", schema: { $ref: "#/components/schemas/TTL" } }
  tags: { in: query, description: "The body starts with a line of tags in the syntax of Cocache-Tags, and the value follows its line feed. For lists that are too long for a header", schema: { type: string, enum: [body] } }
  absent: { in: query, description: "Cache that the key does not exist; the body must be empty", schema: { type: boolean } }
  Prefer: { in: header, description: "With wait=0, a key that another caller is loading gets 202 with the reason held at once", schema: { type: string } }
  Cocache-Ticket: { in: header, required: true, description: The ticket of the lease, schema: { type: string } }
  limit: { in: query, description: Page size, schema: { type: integer, minimum: 1, maximum: 10000, default: 1000 } }
  cursor: { in: query, description: The cursor returned with the previous page, schema: { type: string } }
  invalidate: { in: query, description: Discard the values that earlier versions loaded, schema: { type: boolean, default: false } }
  query-key: { in: query, description: "Keys to check instead of a sample, at most 100 with key-b64", schema: { type: array, maxItems: 100, items: { type: string } } }
  query-key-b64: { in: query, description: Keys to check in base64url without padding, schema: { type: array, maxItems: 100, items: { type: string } } }
  sample: { in: query, description: Maximum number of keys to check, schema: { type: integer, minimum: 1, maximum: 100000, default: 1000 } }
  rate: { in: query, description: "Maximum loads per second; the namespace's rate-limit also caps it", schema: { type: integer, minimum: 1, maximum: 10000, default: 100 } }
  settle: { in: query, description: How long an invalidation may take before a difference counts as stale; at most 10m, schema: { type: string, default: 2s } }
  header: { in: query, description: "A header line such as X-Forwarded-Proto: https, which names a variant of a URL. Requires the http loader or a fetch handler", schema: { type: array, items: { type: string } } }
  repair: { in: query, description: Invalidate the stale entries, schema: { type: boolean, default: false } }
  deployment-sample: { in: query, description: Maximum number of cached keys to load with both versions first, schema: { type: integer, minimum: 1, maximum: 1000 } }
  same: { in: query, description: Refuse the code if the sample finds a difference or compares nothing, schema: { type: boolean, default: false } }
  dry-run: { in: query, description: Run the checks without changing anything, schema: { type: boolean, default: false } }
  if-changed: { in: query, description: "Change nothing if the code is live, and refuse it if a rollback has replaced it", schema: { type: boolean, default: false } }
  message: { in: query, description: "One line of at most 200 bytes to record with the version, such as a commit", schema: { type: string, maxLength: 200 } }
  regions: { in: query, description: Also ask the other regions whether they run the live version, schema: { type: boolean, default: false } }
  view: { in: query, description: What to read, schema: { enum: [tenants, deployments, artifact, status, tenant, deployment, usage] } }
  digests: { in: query, description: The digests of the buckets that the caller has, schema: { type: string } }
  name: { in: query, description: The tenant or namespace, schema: { type: string } }
  link: { in: query, description: The ID that the regions share for the tenant, schema: { type: string } }
  sha256: { in: query, description: The checksum of deployed code, schema: { type: string } }
  try: { in: query, description: Keys that the code must load without an error, schema: { type: array, maxItems: 16, items: { type: string } } }
  version: { in: query, description: The version of the code; 0 is the loader in the configuration, schema: { type: integer, minimum: 0 } }
  If-Match: { in: header, description: Entity tags that the current value may have; * matches any value, schema: { type: string } }
  If-None-Match: { in: header, description: "On a read, entity tags that the client has cached, or * for any value. On a write, * requires that the key does not exist", schema: { type: string } }
  Cocache-Version: { in: header, description: The version of the value in the source system, schema: { $ref: "#/components/schemas/Version" } }
  Cocache-Position: { in: header, description: "Up to 16 positions from the responses to writes, separated by commas. The read waits until this region has applied those writes, and then acts like max-age=0", schema: { type: string } }
  wait: { in: query, description: "How long to wait for a record, at most 5s", schema: { type: string, default: 0s } }
  Cocache-Write-Id: { in: header, description: The writeId from the error response when retrying a write, schema: { type: string, pattern: "^[0-9a-f]{48}$" } }
  Cache-Control: { in: header, description: Freshness requirements for the response, schema: { type: string } }
  X-Request-Id: { in: header, description: "Request ID for responses and logs; ignored unless it consists of at most 128 visible ASCII characters", schema: { type: string } }

problem:
  description: |
    The request failed. Error codes by status:

    - 400 invalid-request, invalid-key, invalid-value, invalid-ttl, invalid-version, invalid-tag, invalid-prefix, invalid-ticket, invalid-position, precondition-unsupported, token-in-url
    - 401 unauthorized
    - 403 forbidden, cross-origin, tenant-suspended
    - 404 key-not-found, member-not-found, namespace-not-found, not-found
    - 405 method-not-allowed; 408 request-timeout; 415 unsupported-media-type; 421 misdirected-host
    - 409 not-deployable, not-home-region, version-unavailable, deployment-conflict, rolled-back, wrong-type, version-not-newer, fill-refused, verify-in-progress; 412 precondition-failed; 428 version-required
    - 413 value-too-large, set-too-large, batch-too-large, artifact-too-large
    - 422 invalid-artifact
    - 429 rate-limited
    - 500 value-corrupt, internal
    - 502 loader-failed, loader-limit, join-failed
    - 503 overloaded, loader-retry, l1-unavailable, namespace-unavailable, tenants-unavailable, max-lag-exceeded, position-timeout, deployments-unavailable, issuer-unavailable, write-failed, starting, draining
    - 504 load-timeout, not-cached
    - 507 storage-quota-exceeded
  headers:
    Retry-After: { description: "Seconds, with 429 rate-limited, 503 overloaded and loader-retry", schema: { type: integer, minimum: 1 } }
    X-Request-Id: { description: The requestId, schema: { type: string } }
  content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } }

components:
  securitySchemes:
    token: { type: http, scheme: bearer, description: "Required if tokens are configured. Reads need the read scope and writes need the write scope." }
  headers:
    Cache-Status: { description: "Source of the response (RFC 9211), with one entry per tier consulted, cocache-l1 (Redis) and cocache-l2 (this instance). An expired value has a negative ttl and the detail stale-while-revalidate, stale-if-error or stale-soft-timeout", schema: { type: string } }
    Cocache-TTL: { description: "Remaining TTL in whole seconds, or forever. It caps max-age and s-maxage in Cache-Control, including the time that stale-while-revalidate and stale-if-error add; 0 implies no-store", schema: { type: string, pattern: "^([0-9]+|forever)$" } }
    Cocache-Position: { description: "Names the write, for a read in any region. Absent without a region section, and if the write is not sent to other regions or is queued", schema: { type: string } }
    Cocache-Warning: { description: "Says why the visitors of the namespace's routes may get another variant of the first URL", schema: { type: string } }
    Cocache-Version: { description: "The value's version, in versioned namespaces", schema: { $ref: "#/components/schemas/Version" } }
    ETag: { description: "Identifies the value's content. In a store it identifies one write, so writing the same bytes again changes it", schema: { type: string } }
  schemas:
    Name:
      description: A key, a member, a tag or a prefix. Responses use the same form as the request, except that an integer becomes the string of its digits
      oneOf:
        - { type: string }
        - { type: integer }
        - { $ref: "#/components/schemas/Bytes" }
    Explanation:
      type: object
      description: The admin API's explanation, whose own document describes l1, l2 and the other fields, with the entry in Redis added
      required: [namespace, key, next, why, l1]
      properties:
        namespace: { type: string }
        key: { $ref: "#/components/schemas/Name" }
        next: { type: string, description: What would answer a read on this instance now }
        why: { type: string }
        l1: { type: object, description: The state of the entry in Redis }
        l2: { type: object, description: "The copy in this instance's memory, if there is one" }
        entry:
          type: object
          description: Absent for a set, and if Redis cannot be read
          properties:
            value: { $ref: "#/components/schemas/Value", description: "The value in Redis, or the body of a response. Raw values that are valid UTF-8 use text" }
            contentType: { type: string }
            status: { type: integer, description: The status of a loader's response }
            loadedAt: { type: string, format: date-time, description: "When the load began or a client wrote the value, by Redis's clock. Absent if the entry does not record it" }
            deployment:
              type: object
              description: The deployment that was live at loadedAt. An instance that had not switched yet ran earlier code. Absent if the history cannot tell
              required: [version, live]
              properties:
                version: { type: integer, description: 0 is the loader in the configuration }
                time: { type: string, format: date-time, description: When that version was deployed }
                live: { type: integer, description: The version that is live now }
        invalidations:
          type: object
          description: The logged invalidations of the key, its tags and its prefixes. Absent for a store, and if Redis cannot be read
          required: [entries]
          properties:
            entries:
              type: array
              maxItems: 5
              description: Newest first
              items:
                type: object
                required: [time, kind, count]
                properties:
                  time: { type: string, format: date-time, description: Of the last repeat }
                  first: { type: string, format: date-time, description: Of the oldest repeat that the log knows }
                  kind: { type: string, description: "key, tag, prefix or everything for an invalidation, and tag-expiry for the expiry of a tag" }
                  text: { type: string, description: "The key, tag or prefix, masked and shortened" }
                  sender: { type: string }
                  count: { type: integer }
            since: { type: string, format: date-time, description: "Where the log starts, if older entries were overwritten" }
            dropped: { type: integer, description: Invalidations of the namespace that took effect without being logged }
            keysHidden: { type: boolean, description: "The entries have no text, because the token has neither the read nor the admin scope" }
    Verification:
      type: object
      required: [sampled, fresh, stale, skipped, volatile, failed, staleKeys]
      properties:
        sampled: { type: integer }
        fresh: { type: integer }
        stale: { type: integer }
        skipped: { type: integer, description: "Keys that had no live entry, or that changed during the check" }
        volatile: { type: integer, description: Keys whose loader returns another value on every call }
        failed: { type: integer }
        error: { type: string, description: The first failure }
        repaired: { type: integer, description: Stale keys that were invalidated; absent if there were none }
        keys:
          type: array
          description: The outcome of each named key. not-cached and changed count as skipped
          items: { type: object, required: [outcome], properties: { key: { type: string }, keyB64: { type: string }, outcome: { enum: [fresh, stale, volatile, failed, not-cached, changed] } } }
        staleKeys: { type: array, maxItems: 100, items: { type: object, properties: { key: { type: string }, keyB64: { type: string } } } }
    Names: { type: array, items: { $ref: "#/components/schemas/Name" } }
    Bytes:
      type: object
      description: Any bytes
      additionalProperties: false
      required: [b64]
      properties: { b64: { type: string, pattern: "^[A-Za-z0-9_-]*$", description: base64url without padding } }
    Value:
      type: object
      description: "The field depends on the namespace's codec: json for json, text for string, b64 for raw and msgpack"
      additionalProperties: false
      minProperties: 1
      maxProperties: 1
      properties:
        json: { type: ["null", boolean, number, string, array, object], description: Any JSON }
        text: { type: string }
        b64: { type: string, pattern: "^[A-Za-z0-9_-]*$" }
    TTL: { type: string, description: "A duration as in 1h30m, with the units ms, s, m, h and d; or forever", pattern: "^(forever|([0-9]+(\\.[0-9]+)?(ms|s|m|h|d))+)$" }
    Version: { type: string, description: A number from 1 to 18446744073709551615, pattern: "^[1-9][0-9]{0,19}$" }
    Seconds: { description: "Whole seconds, or forever", oneOf: [{ type: integer, minimum: 0 }, { const: forever }] }
    ReadItem:
      type: object
      required: [key, status]
      properties:
        key: { $ref: "#/components/schemas/Name" }
        status: { type: integer }
        code: { type: string }
        detail: { type: string }
        loaderCode: { type: string }
        source: { enum: [l2, l1, loader, stale, none] }
        ttl: { $ref: "#/components/schemas/Seconds" }
        cacheStatus: { type: string }
        version: { $ref: "#/components/schemas/Version" }
        etag: { type: string }
        contentType: { type: string }
        value: { $ref: "#/components/schemas/Value" }
    WriteItem:
      type: object
      required: [key, status]
      properties:
        key: { $ref: "#/components/schemas/Name" }
        status: { type: integer }
        code: { type: string }
        detail: { type: string }
        outcomeUnknown: { type: boolean }
    TagItem:
      type: object
      required: [tag, status]
      properties:
        tag: { $ref: "#/components/schemas/Name" }
        status: { type: integer }
        code: { type: string }
        detail: { type: string }
        outcomeUnknown: { type: boolean }
    PrefixItem:
      type: object
      required: [prefix, status]
      properties:
        prefix: { $ref: "#/components/schemas/Name" }
        status: { type: integer }
        code: { type: string }
        detail: { type: string }
        outcomeUnknown: { type: boolean }
    Namespace:
      type: object
      required: [name, type, limits]
      properties:
        name: { type: string }
        type: { enum: [cache, versioned-cache, store, versioned-store, set-store, join] }
        codec: { enum: [json, string, msgpack, raw], description: Omitted for set stores }
        limits:
          type: object
          required: [maxKeyBytes, maxValueBytes, maxBatchKeys, maxBatchBytes]
          additionalProperties: { type: integer }
    Figures:
      type: object
      required: [reads, loads, writes, l2]
      properties:
        reads: { description: "By source, then outcome", type: object, additionalProperties: { $ref: "#/components/schemas/Counters" } }
        writes: { description: "By operation, then outcome", type: object, additionalProperties: { $ref: "#/components/schemas/Counters" } }
        loads: { type: object }
        l2: { type: object, additionalProperties: { type: integer } }
        storage:
          description: Only with a storage quota
          type: object
          required: [maxBytes, usedBytes, measured, refused, evictedBytes]
          properties:
            maxBytes: { type: integer }
            usedBytes: { type: integer, description: An estimate for all instances together }
            measured: { type: boolean, description: "If false, usedBytes may lack data that was stored earlier" }
            refused: { type: integer, description: Writes and fills that this instance did not store }
            evictedBytes: { type: integer, description: Bytes of valid entries that this instance has evicted from Redis to make room }
    Logs:
      type: object
      required: [entries, cursor, truncated]
      properties:
        cursor: { type: string }
        truncated: { type: boolean, description: "Older entries are missing, because of the limit or the size of the log" }
        entries:
          type: array
          items:
            type: object
            required: [time, kind, level, message, instance, version]
            properties:
              time: { type: string, format: date-time }
              kind: { enum: [log, failure, dropped] }
              level: { enum: [debug, info, warn, error] }
              message: { type: string }
              code: { type: string, description: The error code of a failure }
              stack: { type: string, description: One frame per line }
              key: { type: string }
              requestId: { type: string, description: The HTTP request that started the load }
              instance: { type: string }
              version: { type: integer, description: The deployment; 0 is the loader in the configuration }
              sha256: { type: string, description: The first 12 digits of the loader's SHA-256 }
              trial: { type: boolean, description: The code was being checked before a deployment and had no version yet }
    Deployment:
      type: object
      description: engine, sha256 and bytes are omitted after a rollback to the loader in the configuration
      required: [version, time]
      properties:
        version: { type: integer }
        engine: { enum: [js, wasm] }
        sha256: { type: string }
        bytes: { type: integer }
        time: { type: string, format: date-time }
        token: { type: string, description: The name of the token that deployed it }
        invalidate: { type: boolean }
        rollbackTo: { type: integer, description: The version whose code this one restored }
        region: { type: string, description: The home region in which it was made }
        message: { type: string }
        subject: { type: string, description: The sub claim of the JWT that deployed it }
        changed: { type: boolean, description: False if if-changed found the code live; only in the response to an upload or a rollback }
        warnings: { type: array, items: { type: string }, description: Advice from the checks; only in the response to an upload }
        trials: { $ref: "#/components/schemas/Trials" }
        sample: { $ref: "#/components/schemas/SampleSummary" }
    SampleSummary:
      type: object
      description: The sampled keys by outcome. paths and examples need the read scope
      required: [sampled, equal, different, volatile, failed, skipped, lostTags, ofCallers]
      properties:
        sampled: { type: integer }
        equal: { type: integer, description: Apart from the paths that differ between two runs of the live code }
        different: { type: integer }
        volatile: { type: integer, description: The whole value differs between two runs of the live code }
        failed: { type: integer, description: Only the new code fails }
        skipped: { type: integer, description: "The live code fails, or the key cannot be loaded now" }
        lostTags: { type: integer, description: The keys for which the new code lacks a tag of the live code }
        ofCallers: { type: integer, description: "The entries that were not drawn, because they need their callers' headers" }
        paths: { description: "The number of different keys by path: a JSON Pointer into the value, or status, value, tags, ttl, version or headers/NAME" }
        examples:
          type: array
          description: Up to five failed or different keys
          items:
            allOf:
              - $ref: "#/components/schemas/TrialOutcome"
              - type: object
                properties:
                  live: { $ref: "#/components/schemas/TrialOutcome" }
                  differences: { type: array, description: Up to five of its paths, items: { type: string } }
    Trials:
      type: array
      description: The result of each key in try, up to the first that failed
      items:
        allOf:
          - $ref: "#/components/schemas/TrialOutcome"
          - type: object
            properties:
              log: { type: array, items: { type: object, properties: { level: { type: string }, text: { type: string } } } }
              live: { $ref: "#/components/schemas/TrialOutcome" }
              differences: { type: array, description: The parts in which live differs, items: { enum: [status, value, headers, tags, ttl, version] } }
    TrialOutcome:
      type: object
      description: What a loader returned. value has at most 64 KiB of it, and like http.headers needs the read scope
      required: [key, status]
      properties:
        key: { $ref: "#/components/schemas/Name" }
        status: { type: string, description: "value, absent, or how the load failed" }
        value: { $ref: "#/components/schemas/Name" }
        bytes: { type: integer, description: The size of the whole value }
        ttl: { type: string }
        noStore: { type: boolean }
        version: { type: string }
        tags: { type: array, items: { $ref: "#/components/schemas/Name" } }
        contentType: { type: string }
        http: { type: object, properties: { status: { type: integer }, headers: { description: Lists of values by name } } }
        error: { type: string }
        code: { type: string }
        retryAfter: { type: string }
        stack: { type: string }
    Deployments:
      type: object
      required: [version, deployments, instances]
      properties:
        version: { type: integer, description: The live version; 0 before the first deployment }
        configuredLoader: { type: boolean, description: "Whether the configuration has code of its own, which is version 0" }
        deployments: { type: array, description: Newest first, items: { $ref: "#/components/schemas/Deployment" } }
        instances:
          type: array
          description: The instances that reported within the last three heartbeats
          items:
            type: object
            required: [id, host, version, current, seen]
            properties:
              id: { type: string }
              host: { type: string }
              version: { type: integer }
              sha256: { type: string }
              current: { type: boolean, description: The instance runs the live version }
              error: { type: string, description: Why it cannot }
              seen: { type: string, format: date-time }
        absent: { type: array, description: The instances that have another configuration and do not report this namespace, items: { type: string } }
        idle: { type: integer, description: How many further instances do not have the tenant's namespace open. They read the live version when they open it }
        regions:
          type: array
          description: The other regions, if the request has asked for them. It is empty in a follower
          items:
            type: object
            required: [region, state]
            properties:
              region: { type: string }
              state: { enum: [current, behind, differs, refused, unreachable, not-following] }
              error: { type: string }
    Counters: { type: object, additionalProperties: { type: integer, minimum: 0 } }
    Problem:
      type: object
      description: "RFC 9457 problem details; clients should check code"
      required: [type, title, status, detail, code, requestId]
      properties:
        type: { const: "about:blank" }
        title: { type: string }
        status: { type: integer }
        detail: { type: string }
        code: { type: string }
        requestId: { type: string }
        namespace: { type: string }
        limit: { type: string, description: The limit that was exceeded }
        value: { type: string, description: The configured value of that limit }
        loaderCode: { type: string, description: The error code that the loader set }
        outcomeUnknown: { type: boolean, description: The write may have been applied }
        writeId: { type: string, description: Send this in Cocache-Write-Id to retry the write }
        currentVersion: { $ref: "#/components/schemas/Version" }
        currentEtag: { type: string }
        errors:
          type: array
          description: The position of a syntax error in a deployed script
          items:
            type: object
            properties: { file: { type: string }, line: { type: integer }, column: { type: integer }, message: { type: string } }
        trials: { $ref: "#/components/schemas/Trials" }
        sample: { $ref: "#/components/schemas/SampleSummary" }
        warnings: { type: array, items: { type: string }, description: Advice from the checks of a deployment that its sample has refused }
        namespaceType: { type: string, description: The namespace type that does not support the operation }
