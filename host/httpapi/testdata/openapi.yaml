# What people write of the API. TestDocument puts it together with the table of the
# handlers, which knows the paths, methods, parameters and types, and makes openapi.json
# of it: go test ./host/httpapi -run TestDocument -update

document:
  openapi: 3.1.0
  info:
    title: cocache
    version: "1"
    summary: Namespaces of cached and stored values
    description: |
      A key is one part of the path, percent-encoded once: any bytes but the empty key, `.` and `..`. Below `keys-b64` it is
      base64url without padding, and `=` when it is empty; there any key works.

      Members of answers and words in them may be added: ignore what you do not know. Errors are `application/problem+json`; test their `code`.

      What a namespace's type does not have is 409 `wrong-type`, a condition that it cannot judge 400 `precondition-unsupported`.
  servers: [{ url: / }]
  security: [{ token: [] }, {}]

operations:
  openapi:
    summary: This document
    responses:
      "200": { description: OpenAPI 3.1, content: { application/json: { schema: { type: object } } } }
  list-namespaces:
    summary: The namespaces that the token sees
    responses:
      "200":
        description: Their names, in order
        content:
          application/json:
            schema: { type: object, required: [namespaces], properties: { namespaces: { type: array, items: { type: string } } } }
  describe-namespace:
    summary: What a client must know before it uses the namespace
    responses:
      "200": { description: "Its type, codec and limits", content: { application/json: { schema: { $ref: "#/components/schemas/Namespace" } } } }
  stats:
    summary: This instance's figures of the namespace
    description: Counters since the process began, in the words of the metrics. A join keeps nothing and has none.
    responses:
      "200": { description: The figures, content: { application/json: { schema: { $ref: "#/components/schemas/Figures" } } } }

  get:
    summary: Read a value
    description: |
      Reads through the tiers to the source. `Cache-Control` may ask more of the answer:

      - `only-if-cached`: look, never load; 504 when no tier holds the key
      - `max-age=N`: not from this instance's copy if Redis was asked for it N seconds ago or more. With 0 the answer shows every write that had returned, on whichever instance
      - `no-cache`: load anew, for everybody; needs the scope write
      - `max-stale=N`: of stale answers only those that were invalidated up to N seconds ago; without N any. Who says `max-age` or `no-cache` gets none without it
    headers: [If-None-Match, Cache-Control]
    responses:
      "200":
        description: The value, as the codec has it
        headers: &found
          Cache-Status: { $ref: "#/components/headers/Cache-Status" }
          Cocache-TTL: { $ref: "#/components/headers/Cocache-TTL" }
          Cocache-Version: { $ref: "#/components/headers/Cocache-Version" }
          ETag: { $ref: "#/components/headers/ETag" }
        content: { "*/*": {} }
      "304": { description: The client has this value, headers: *found }
      "404":
        description: There is no value
        headers: *found
        content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } }
  head:
    summary: Look for a value, never load it
    headers: [If-None-Match, Cache-Control]
    responses:
      "200": { description: A tier holds the value, headers: *found }
      "304": { description: The client has this value, headers: *found }
      "404": { description: It is known that there is no value, headers: *found }
      "504": { description: No tier holds the key }
  put:
    summary: Write a value
    description: |
      Over whatever is there; with `Cocache-Version` if it is newer, which types with versions ask for; with `If-Match` if the key holds that value, with `If-None-Match: *` if it holds none.
      The `Content-Type` is the codec's.
    body: { "*/*": {} }
    responses:
      "204": { description: Written, headers: &wrote { Cocache-Version: { $ref: "#/components/headers/Cocache-Version" }, ETag: { $ref: "#/components/headers/ETag" } } }
  delete:
    summary: Invalidate a key, or delete it where Redis has the only copy
    responses:
      "202": { description: Redis could not be told yet; it is tried again }
      "204": { description: "Done, whether there was a value or not", headers: *wrote }
  evict:
    summary: Drop a value and remember its version
    responses: &done
      "204": { description: Done }
  purge:
    summary: Forget a key and its version
    responses: *done

  batch-get:
    summary: Read many keys
    description: An item has the status and code that the key would have alone. Past limits.max-batch-bytes of values the rest are 413.
    body:
      application/json:
        schema:
          type: object
          additionalProperties: false
          required: [keys]
          properties:
            keys: { $ref: "#/components/schemas/Names" }
            onlyIfCached: { type: boolean, description: Look and never load }
    responses:
      "200":
        description: An item for each key, in their order
        content:
          application/json:
            schema:
              type: object
              required: [items]
              properties: { items: { type: array, items: { $ref: "#/components/schemas/ReadItem" } } }
  batch-put:
    summary: Write many values
    description: Nothing is written before the whole body was understood. Of two values for one key the later stays.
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
                  contentType: { type: string, description: Of a raw value }
    responses: &written
      "200":
        description: An item for each key, in their order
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

  set-get:
    summary: Read a page of a set
    description: An absent set is an empty one. There is no order, and pages are no snapshot.
    headers: [Cache-Control]
    responses:
      "200":
        description: Members, and where to go on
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
    body: &members { application/json: { schema: { type: object, additionalProperties: false, required: [members], properties: { members: { $ref: "#/components/schemas/Names" } } } } }
    responses: *done
  set-delete:
    summary: Clear a set
    responses: *done
  set-add:
    summary: Add members
    body: *members
    responses: &changed
      "200":
        description: How many members that changed
        content: { application/json: { schema: { type: object, required: [changed], properties: { changed: { type: integer, minimum: 0 } } } } }
  set-remove:
    summary: Remove members
    body: *members
    responses: *changed
  member-get:
    summary: Is it a member?
    headers: [Cache-Control]
    responses:
      "204": { description: It is }
      "404": { description: It is not, content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } } }
  member-put:
    summary: Add a member
    responses: *done
  member-delete:
    summary: Remove a member
    responses: *done

parameters:
  namespace: { in: path, description: Its name, schema: { type: string, pattern: "^[a-z0-9][a-z0-9_.-]{0,62}$" } }
  key: { in: path, description: "Percent-encoded, slashes too", schema: { type: string, minLength: 1 } }
  member: { in: path, description: "Percent-encoded, slashes too", schema: { type: string, minLength: 1 } }
  key-b64: { in: path, description: "base64url without padding; = for the empty key", schema: { type: string, pattern: "^(=|[A-Za-z0-9_-]+)$" } }
  member-b64: { in: path, description: "base64url without padding; = for the empty member", schema: { type: string, pattern: "^(=|[A-Za-z0-9_-]+)$" } }
  ttl: { in: query, description: "How long to keep it; else as long as the namespace says", schema: { $ref: "#/components/schemas/TTL" } }
  limit: { in: query, description: Members in a page, schema: { type: integer, minimum: 1, maximum: 10000, default: 1000 } }
  cursor: { in: query, description: That of the page before, schema: { type: string } }
  If-Match: { in: header, description: Entity tags of the value that the key must hold; or *, schema: { type: string } }
  If-None-Match: { in: header, description: "Of a read, entity tags of values that the client has; of a write *, which is that there is no value", schema: { type: string } }
  Cocache-Version: { in: header, description: The source's version of what is written, schema: { $ref: "#/components/schemas/Version" } }
  Cocache-Write-Id: { in: header, description: The writeId of the problem after which this write is repeated, schema: { type: string, pattern: "^[0-9a-f]{48}$" } }
  Cache-Control: { in: header, description: What the client asks of the answer, schema: { type: string } }
  X-Request-Id: { in: header, description: "A name for the request in the answer, in problems and in the log; ignored unless it is up to 128 visible ASCII characters", schema: { type: string } }

problem:
  description: |
    Why it was not done. By status, the codes:

    - 400 invalid-request, invalid-key, invalid-value, invalid-ttl, invalid-version, precondition-unsupported, token-in-url
    - 401 unauthorized
    - 403 forbidden, cross-origin
    - 404 key-not-found, member-not-found, namespace-not-found, not-found
    - 405 method-not-allowed; 408 request-timeout; 415 unsupported-media-type; 421 misdirected-host
    - 409 wrong-type, version-not-newer; 412 precondition-failed; 428 version-required
    - 413 value-too-large, set-too-large, batch-too-large
    - 429 rate-limited
    - 500 value-corrupt, internal
    - 502 loader-failed, loader-limit, join-failed
    - 503 overloaded, loader-retry, l1-unavailable, write-failed, starting, draining
    - 504 load-timeout, not-cached
  headers:
    Retry-After: { description: "Seconds, with 429 rate-limited, 503 overloaded and loader-retry", schema: { type: integer, minimum: 1 } }
    X-Request-Id: { description: The requestId, schema: { type: string } }
  content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } }

components:
  securitySchemes:
    token: { type: http, scheme: bearer, description: "Not needed where no tokens are configured. Reads need its scope read, writes write." }
  headers:
    Cache-Status: { description: "Where the answer came from (RFC 9211): a member for each tier that was asked, cocache-l1 (Redis) and cocache-l2 (this instance)", schema: { type: string } }
    Cocache-TTL: { description: "Whole seconds for which Redis holds the answer, or forever. 0: do not keep it", schema: { type: string, pattern: "^([0-9]+|forever)$" } }
    Cocache-Version: { description: "Of the value, where versions order writes", schema: { $ref: "#/components/schemas/Version" } }
    ETag: { description: "Names a store's value as it was written: equal bytes written again have another", schema: { type: string } }
  schemas:
    Name:
      description: A key or a member. Answers repeat it in the form in which it was asked
      oneOf:
        - { type: string }
        - { $ref: "#/components/schemas/Bytes" }
    Names: { type: array, items: { $ref: "#/components/schemas/Name" } }
    Bytes:
      type: object
      description: Any bytes
      additionalProperties: false
      required: [b64]
      properties: { b64: { type: string, pattern: "^[A-Za-z0-9_-]*$", description: base64url without padding } }
    Value:
      type: object
      description: "In the member of the namespace's codec: json, text for string, b64 for raw and msgpack"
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
    Namespace:
      type: object
      required: [name, type, limits]
      properties:
        name: { type: string }
        type: { enum: [cache, versioned-cache, store, versioned-store, set-store, join] }
        codec: { enum: [json, string, msgpack, raw], description: Not of sets }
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
    Counters: { type: object, additionalProperties: { type: integer, minimum: 0 } }
    Problem:
      type: object
      description: "RFC 9457, and what clients test: code"
      required: [type, title, status, detail, code, requestId]
      properties:
        type: { const: "about:blank" }
        title: { type: string }
        status: { type: integer }
        detail: { type: string }
        code: { type: string }
        requestId: { type: string }
        namespace: { type: string }
        limit: { type: string, description: The setting that was hit }
        value: { type: string, description: And its value }
        loaderCode: { type: string, description: The loader's own word }
        outcomeUnknown: { type: boolean, description: The write may have been carried out }
        writeId: { type: string, description: To repeat it with }
        currentVersion: { $ref: "#/components/schemas/Version" }
        currentEtag: { type: string }
        namespaceType: { type: string, description: Which does not have the operation }
