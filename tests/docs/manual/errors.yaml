# The meanings in docs/reference/errors.md. TestPageErrors compares the codes and statuses with the source code.
sections:
  - title: The request is wrong
    intro: Fix the request or its token. A retry does not help.
    codes:
      invalid-request:
        status: [400, 431]
        meaning: The request is malformed. A route returns 431 if the headers that it passes to a loader are too large.
      invalid-key:
        status: [400]
        meaning: cocache or the loader rejects the key.
      invalid-value:
        status: [400]
        meaning: The value is not valid for the codec.
      invalid-ttl:
        status: [400]
        meaning: The TTL is malformed or above `max-ttl`.
      invalid-version:
        status: [400]
        meaning: "`Cocache-Version` is not a valid version."
      invalid-tag:
        status: [400]
        meaning: "A tag is invalid, or the namespace lacks `tags: true`."
      invalid-prefix:
        status: [400]
        meaning: A prefix is empty or too long, or no URL in the namespace can start with it.
      invalid-ticket:
        status: [400]
        meaning: The ticket of a [remote lease](../guides/applications.md#load-in-your-application-with-remote-leases) is invalid.
      invalid-position:
        status: [400]
        meaning: "`Cocache-Position` is malformed or names an unknown region, or the service has no `region` section."
      precondition-unsupported:
        status: [400]
        meaning: The request has a version or condition that does not apply to it.
      token-in-url:
        status: [400]
        meaning: The token is in the URL instead of a header. Replace the token, because it may have been logged.
      unauthorized:
        status: [401]
        meaning: The request has no valid token.
      forbidden:
        status: [403]
        meaning: The token lacks a scope, or only the operator may do this.
      tenant-suspended:
        status: [403]
        meaning: The operator has [suspended](tenants.md#suspension) the tenant of the token or the route. Nothing was changed.
      cross-origin:
        status: [403]
        meaning: A web page of another origin sent the request. On a route, the origin is not in `cors.origins`.
      purge-forbidden:
        status: [403]
        meaning: >-
          A `PURGE` request comes from an address that is not in the route's `purge`, has forwarding headers from
          a proxy that is not in `trusted-proxies`, or lacks the route's `purge-secret`.
      namespace-not-found:
        status: [404]
        meaning: The namespace does not exist, or the token cannot see it.
      not-found:
        status: [404]
        meaning: The API has no such path, the service lacks the feature, or no route matches.
      method-not-allowed:
        status: [405]
        meaning: The path does not support the method. `Allow` lists those that it supports.
      wrong-type:
        status: [409]
        meaning: The namespace's type does not support the operation.
      value-too-large:
        status: [413]
        meaning: The value exceeds `limits.max-value-bytes`.
      set-too-large:
        status: [413]
        meaning: The set would exceed a limit, such as `max-set-members`.
      batch-too-large:
        status: [413]
        meaning: The batch exceeds `limits.max-batch-keys` or `limits.max-batch-bytes`. Split it.
      unsupported-media-type:
        status: [415]
        meaning: "`Content-Type` does not fit the request or the codec."
      misdirected-host:
        status: [421]
        meaning: A loopback listener does not accept the `Host` header, or no route names that host.
      version-required:
        status: [428]
        meaning: The write needs `Cocache-Version`.

  - title: The state of the key
    intro: The request was valid. Of all errors, only `key-not-found` means that a key does not exist.
    codes:
      key-not-found:
        status: [404]
        meaning: The key does not exist.
      member-not-found:
        status: [404]
        meaning: The set does not have the member.
      version-not-newer:
        status: [409]
        meaning: The key already has that version or a higher one, which `currentVersion` names.
      fill-refused:
        status: [409]
        meaning: >-
          The value of a remote lease was not stored, for example because the key was invalidated meanwhile.
          Do not repeat it as a `PUT`.
      precondition-failed:
        status: [412]
        meaning: The condition in `If-Match` or `If-None-Match` does not hold. Read the value or the tenant again.
      value-corrupt:
        status: [500]
        meaning: >-
          A value in a store is damaged, or was left by a namespace of another type. A `PUT` or `DELETE` of the key
          repairs it.
      not-cached:
        status: [504]
        meaning: The key is not cached, and the request does not allow a load.

  - title: The load failed
    intro: Fail your own request, and read the loader's log. `stale-if-error` can hide such failures.
    codes:
      loader-failed:
        status: [502]
        meaning: The loader returned an error. `loaderCode` has the loader's own code, if it set one.
      loader-limit:
        status: [502]
        meaning: The loader exceeded one of its [limits](limits.md).
      join-failed:
        status: [502]
        meaning: A join could not derive the right key.
      load-timeout:
        status: [504]
        meaning: The load took too long.
      loop-detected:
        status: [508]
        meaning: A route's request returned to the same instance through the origin. Correct `loader.http.origin`.

  - title: cocache protects itself or the origin
    intro: Wait for `Retry-After` if the response has it, or fail your own request.
    codes:
      request-timeout:
        status: [408]
        meaning: The body arrived too slowly.
      rate-limited:
        status: [429]
        meaning: >-
          The request exceeds `rate-limit`, a rate limit of its tenant, or the [limit](limits.md) on scans,
          deployments or waiting checks.
      overloaded:
        status: [503]
        meaning: A queue or a resource of the instance is full.
      loader-retry:
        status: [503]
        meaning: >-
          The loader cannot load the key now. With `loaderCode: circuit-open`, the namespace's circuit breaker is open.
      storage-quota-exceeded:
        status: [507]
        meaning: The namespace is over its storage quota. Delete keys, or raise `storage.max-bytes`. A cache soon evicts, so retry there.

  - title: The service is unavailable
    intro: Retry later. After `starting` or `draining`, or without a connection, try another instance if you can.
    codes:
      internal:
        status: [500]
        meaning: cocache failed. The service's log has the details.
      starting:
        status: [503]
        meaning: The instance is starting.
      draining:
        status: [503]
        meaning: The instance is shutting down.
      l1-unavailable:
        status: [503]
        meaning: Redis could not be read.
      write-failed:
        status: [503]
        meaning: >-
          Redis refused the write or did not confirm it. With `outcomeUnknown`, the write may have been applied, and
          [a retry needs care](http.md#conditional-writes).
      namespace-unavailable:
        status: [503]
        meaning: A tenant's namespace cannot be opened.
      max-lag-exceeded:
        status: [503]
        meaning: Invalidations from a database or a region are beyond `max-lag`.
      position-timeout:
        status: [503]
        meaning: The write that `Cocache-Position` names did not arrive within `region.position-timeout`.
      issuer-unavailable:
        status: [503]
        meaning: The signing keys of a [JWT](security.md#jwts) could not be fetched.
      tenants-unavailable:
        status: [503]
        meaning: >-
          The instance does not know its tenants yet, so it cannot judge the token, or it cannot read or write their
          records. With `outcomeUnknown`, read the tenant to see whether the change was made.
      client-gone:
        status: [499]
        meaning: The client left before the response began. This appears only in logs, traces and metrics.

  - title: Deployments
    intro: These errors answer [deployments and rollbacks](deployments.md).
    codes:
      not-deployable:
        status: [409]
        meaning: The namespace lacks `loader.deployable`.
      not-home-region:
        status: [409]
        meaning: >-
          This region is a follower. Send the deployment, or the change of a tenant, to the home region that the
          message names.
      version-unavailable:
        status: [409]
        meaning: >-
          The version has left the history, or its code was lost. The configured loader cannot be downloaded. For a rollback without `version`, there is no
          earlier code, or that code was rolled back.
      rolled-back:
        status: [409]
        meaning: A deployment with `if-changed` has code that a rollback replaced. Correct the code, or deploy it without `if-changed`.
      deployment-conflict:
        status: [409]
        meaning: Other deployments kept overtaking this one, or a newer release wrote the record.
      artifact-too-large:
        status: [413]
        meaning: The code exceeds `deploy.max-bytes`, or the [limit](limits.md) on the size of a script.
      invalid-artifact:
        status: [422]
        meaning: >-
          The code failed a check. `errors` has the line and column of a syntax error, and `limit` names an exceeded
          limit.
      deployments-unavailable:
        status: [503]
        meaning: >-
          Redis is down or full, or the instance cannot start a process, or has no memory for the code. With `outcomeUnknown`, check the history
          before you retry.

  - title: Tenant API
    intro: These errors answer requests that read or change [tenants](tenants.md).
    codes:
      tenant-not-found:
        status: [404]
        meaning: The tenant does not exist, the token cannot see it, or the backup to import lacks it.
      token-not-found:
        status: [404]
        meaning: The tenant has no token of that name.
      secret-not-found:
        status: [404]
        meaning: The tenant has no secret of that name.
      tenants-not-configured:
        status: [404]
        meaning: The instance's configuration has no `tenants` section.
      confirmation-required:
        status: [409]
        meaning: >-
          The request would lose data or tokens. Repeat it with the parameter that the message names: `drop-stores`,
          `tokens` or `force`.
      type-changed:
        status: [409]
        meaning: The namespace cannot change to that type. Remove it first, or use a new name.
      namespace-deleting:
        status: [409]
        meaning: The data of a removed namespace of that name is still being deleted. Try again in a minute.
      host-taken:
        status: [409]
        meaning: A route's host has another owner. Only the operator is told who that is.
      name-taken:
        status: [409]
        meaning: A database or an origin has another owner. Only the operator is told who that is.
      token-exists:
        status: [409]
        meaning: The tenant already has a token of that name. Revoke it, or use another name.
      limit-exceeded:
        status: [409]
        meaning: The change exceeds a limit of the plan or of the service, such as the number of tokens.
      plan-not-found:
        status: [409]
        meaning: The tenant's plan is not in this instance's configuration.
      conflict:
        status: [409]
        meaning: >-
          Another change came in between, so send the request again. The code also means that unreadable records or a
          missing `region.home` prevent the operation.
      request-too-large:
        status: [413]
        meaning: The body, definition, secret or backup exceeds its [limit](limits.md).
      invalid-definition:
        status: [422]
        meaning: The body is invalid. Each item of `errors` has `line`, `column`, `path` and `message`.

  - title: Admin API
    intro: These errors answer an operator's [operations](operations.md#admin-api). The HTTP API also has `verify`.
    codes:
      reload-in-progress:
        status: [409]
        meaning: Another reload is running.
      verify-in-progress:
        status: [409]
        meaning: Another `verify` is running.
      purge-incomplete:
        status: [409]
        meaning: After `purge`, an instance still runs the namespace's deployed code.
      cannot-inherit:
        status: [409]
        meaning: The namespace has no earlier deployments to restore, or its deployments changed during the request.
      config-invalid:
        status: [422]
        meaning: The configuration has errors, which `errors` lists. Nothing was changed.
      restart-required:
        status: [422]
        meaning: The configuration has a change that [needs a restart](configuration.md). Nothing was changed.

redis:
  - [LOADER loader-failed, The loader returned an error.]
  - [LOADER loader-limit, The loader exceeded one of its limits.]
  - [LOADER load-timeout, The load took too long.]
  - [LOADER loader-retry, The loader cannot load the key now.]
  - [LIMITED overloaded, A queue or a resource is full. Retry later.]
  - [LIMITED rate-limited, The command exceeds a rate limit. Retry later.]
  - [LIMITED starting, "The instance is starting. Retry later, or on another instance."]
  - [LIMITED draining, The instance is shutting down. Retry on another instance.]
  - - UNAVAILABLE
    - >-
      The cause is that of `l1-unavailable`, `max-lag-exceeded`, `issuer-unavailable`, `namespace-unavailable` or
      `tenants-unavailable`, but no code follows. Retry later.
  - [WRITEFAILED not-applied, The write was not applied.]
  - [WRITEFAILED outcome-unknown, "Redis did not confirm the write, so it may have been applied."]
  - [OOM storage-quota-exceeded, The namespace is over its storage quota.]
  - [WRONGTYPE, "The namespace's type does not support the command. Set commands need `type: set-store`."]
  - [NOAUTH, The connection has not authenticated.]
  - [WRONGPASS, The token is not valid.]
  - [NOPERM, The token may not run the command.]
  - [NOPROTO, "`HELLO` asked for an unsupported version of the protocol."]
  - [EXECABORT, "`EXEC` ran nothing, because an earlier command of the transaction was refused."]
  - [ERR, "Usually an invalid request. The HTTP API's code follows if there is one, as in `ERR invalid-ttl`."]
