# Reference for every configuration field. Optional fields show their defaults. A commented-out
# field is an alternative or an example; lines that start with ## describe the next field.
#
# This file is generated from the field definitions:
#   go test ./host/config -run TestReference -update

version: 1                                   # version of the configuration format

## paths or glob patterns of files with more namespaces, auth.tokens and tenants.plans
include: []

watch: false                                 # reload when this file or any file it refers to changes

listen:                                      # network listeners (default: only http, on 127.0.0.1:8080)
  http:                                      # listener for the HTTP API
    address: "127.0.0.1:8080"                # host:port or unix:/path
    # mode: "0660"                           # file mode of a Unix socket (default: determined by the umask)
    # tls:                                   # TLS settings; the files are reloaded when they change
      # cert-file: server.pem                # server certificate and its intermediate certificates (PEM)
      # key-file: server-key.pem             # private key of the certificate (PEM)
      ## require client certificates signed by these CAs (PEM); this does not replace tokens
      # client-ca-file: clients.pem
    ## maximum open connections; further clients wait (default: derived from the open file limit)
    # max-connections: 10000
    ## Host header values that a loopback listener accepts in addition to localhost
    # hosts: [cache.internal]
    h2c: false                               # also accept HTTP/2 without TLS
    ## also serve /admin/v1/ and the admin page to tenants' own tokens, so that a tenant needs only this address
    tenant-api: false
  # resp:                                    # listener for the Redis protocol (RESP)
    # address: "127.0.0.1:6380"              # host:port or unix:/path
    # mode: "0660"                           # file mode of a Unix socket (default: determined by the umask)
    # tls:                                   # TLS settings; the files are reloaded when they change
      # cert-file: server.pem                # server certificate and its intermediate certificates (PEM)
      # key-file: server-key.pem             # private key of the certificate (PEM)
      ## require client certificates signed by these CAs (PEM); this does not replace tokens
      # client-ca-file: clients.pem
    ## maximum open connections; further clients wait (default: derived from the open file limit)
    # max-connections: 10000
  ## listener for routes, which serve namespaces under their own URLs and without a token
  # proxy:
    # address: "127.0.0.1:8000"              # host:port or unix:/path
    # mode: "0660"                           # file mode of a Unix socket (default: determined by the umask)
    # tls:                                   # TLS settings; the files are reloaded when they change
      # cert-file: server.pem                # server certificate and its intermediate certificates (PEM)
      # key-file: server-key.pem             # private key of the certificate (PEM)
      ## require client certificates signed by these CAs (PEM); this does not replace tokens
      # client-ca-file: clients.pem
    ## maximum open connections; further clients wait (default: derived from the open file limit)
    # max-connections: 10000
    ## Host header values that a loopback listener accepts in addition to localhost
    # hosts: [cache.internal]
    # h2c: false                             # also accept HTTP/2 without TLS
    # access-log: false                      # log a line for every request
    ## networks (CIDR) of load balancers whose Forwarded and X-Forwarded-* headers are kept
    # trusted-proxies: [10.0.0.0/8]
    # trust-unix-socket: true                # keep the Forwarded and X-Forwarded-* headers of clients on a Unix socket
  ## listener for health, metrics and the admin API (default: only health and metrics, on the http listener)
  # admin:
    # address: "127.0.0.1:9090"              # host:port or unix:/path
    # mode: "0660"                           # file mode of a Unix socket (default: determined by the umask)
    # tls:                                   # TLS settings; the files are reloaded when they change
      # cert-file: server.pem                # server certificate and its intermediate certificates (PEM)
      # key-file: server-key.pem             # private key of the certificate (PEM)
      ## require client certificates signed by these CAs (PEM); this does not replace tokens
      # client-ca-file: clients.pem
    ## maximum open connections; further clients wait (default: derived from the open file limit)
    # max-connections: 10000
    ## Host header values that a loopback listener accepts in addition to localhost
    # hosts: [cache.internal]
    # h2c: false                             # also accept HTTP/2 without TLS

## the shared Redis (default: embedded and not persistent; stores require an explicit setting)
redis:
  ## auto | standalone | sentinel | cluster | embedded: Redis topology; auto detects standalone or cluster
  mode: auto
  ## host:port or redis[s]:// URL of the server, cluster nodes or sentinels; required unless embedded
  addresses: ["127.0.0.1:6379"]
  db: 0                                      # database number
  username: ""                               # ACL user name
  password: ""                               # password; a ${file:...} is read again for each new connection
  # sentinel:                                # settings for mode: sentinel
    # master: mymaster                       # the master name in the sentinels' configuration
    # username: ""                           # ACL user name for the sentinels
    # password: ""                           # password for the sentinels
  tls:                                       # TLS for connections to Redis and to sentinels
    enabled: false                           # use TLS; required here unless the address is a rediss:// URL
    # ca-file: ca.pem                        # trusted CA certificates (PEM); default: the system's
    # cert-file: client.pem                  # client certificate (PEM)
    # key-file: client-key.pem               # private key of the client certificate (PEM)
    # server-name: redis.internal            # name to verify in the server's certificate; default: the host
  ## prefix of all keys and channels; instances with the same prefix share data
  key-prefix: "cocache:"
  command-timeout: 1s                        # timeout per Redis command
  heartbeat: 5s                              # heartbeat interval on the invalidation channel
  ## pubsub | sharded: how invalidations are published: ordinary or sharded pub/sub (Redis 7 clusters)
  broadcast: pubsub
  ## refuse | warn: what to do if maxmemory-policy can evict the data of stores, deployable namespaces or tenants
  eviction-policy: refuse
  ## auto | repeat | sweep: when Redis may have lost writes: repeat the recent invalidations, sweep all caches, or auto, which sweeps only if more may be lost
  after-failover: auto
  ## size limit in mode embedded; cache entries are evicted, store data never is (default: 128MiB)
  # embedded-max-bytes: 128MiB

# databases:                                 # PostgreSQL databases by name, for loaders' queries and invalidate-on
  # main:
    ## PostgreSQL connection URL of the primary, usually given as ${VAR} or ${file:/path}
    # url: "postgres://cocache@db.internal/shop"
    ## connection URL of a physical standby, which answers loaders' queries while it has caught up with the primary
    # standby-url: "postgres://cocache@standby.internal/shop"
    # limits:                                # limits of loaders' queries
      # max-connections: 8                   # maximum connections per namespace and instance
      ## maximum connections per instance, for all namespaces together (default: no limit)
      # max-total-connections: 40
      # timeout: 2s                          # timeout per query; loader.limits.timeout also applies
      # max-rows: 10000                      # maximum rows per query
      # max-bytes: 8MiB                      # maximum total size of the queries and results of one loader call
    # replication:                           # logical replication stream for invalidate-on
      # publication: cocache                 # name of an existing publication
      # slot: cocache                        # name of the replication slot, which is created if it is missing
      ## connection URL of a role with the REPLICATION attribute (default: the database's url)
      # url: "postgres://replicator@db.internal/shop"
      ## lag beyond which the namespaces that depend on this database stop serving cached values (default: no limit)
      # max-lag: 30s
      ## bypass | error: whether reads beyond max-lag call the loader (bypass) or fail (error)
      # on-max-lag: bypass

## exchange invalidations with fleets that have another Redis; adding or removing this section needs a restart
# region:
  # name: eu                                 # name of this region, by which its peers know it
  ## the region where tenants and deployments are changed, and from which the others copy them; the same in every region (default: each region has its own)
  # home: eu
  # peers:                                   # all other regions, by name
    # us:
      ## URL of the peer's HTTP listener, or of a load balancer in front of its instances
      # url: "https://cache.us.internal:8443"
      ## a token of the peer that has the replicate scope, and replicate-tenants if there is a home; usually given as ${VAR} or ${file:/path}
      # token: cck_example
      # ca-file: ca.pem                      # PEM file of the certificate authorities to trust instead of the system's
  ## records that the log keeps; a peer that falls further behind invalidates whole namespaces (default: 200000; embedded: 10000)
  # log-length: 1000000
  # log-max-bytes: 64MiB                     # Redis memory that the log may use, at least 1MiB (default: 16MiB)
  ## how long a read waits for the write that its Cocache-Position header names (default: 2s)
  # position-timeout: 5s
  ## lag beyond which shared namespaces stop serving cached values (default: no limit)
  # max-lag: 30s
  ## bypass | error: whether reads beyond max-lag call the loader (bypass) or fail (error)
  # on-max-lag: bypass

## authentication (default: none, which allows only loopback and Unix socket listeners)
auth:
  anonymous: false                           # allow every operation without a token, even from other machines
  # tokens:                                  # access tokens by name; generate one with cocache-run token new
    # shop:
      ## SHA-256 digests of the token; list two while rotating it
      # sha256: ["sha256:2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"]
      ## read | write | observe | admin | deploy | manage | replicate | replicate-tenants: permissions of the token; admin includes observe and manage, but not read, write, deploy or replicate
      # scopes: [read]
      ## namespaces that the token may access; "*" means all; required for read, write and deploy
      # namespaces: ["*"]
      ## namespace of the keys that a Redis client sends without a namespace prefix
      # default-namespace: users
      # expires: "2030-01-01T00:00:00Z"      # time after which the token is rejected (default: never)
  # oidc:                                    # identity providers whose JWTs are accepted as tokens, by name
    # github:
      ## exact value of the iss claim; its discovery document names the signing keys
      # issuer: "https://token.actions.githubusercontent.com"
      # audience: cocache                    # value that the aud claim must contain
      ## RS256 | RS384 | RS512 | PS256 | PS384 | PS512 | ES256 | ES384 | ES512 | EdDSA: accepted signature algorithms
      # algorithms: [RS256]
      # jwks-url: "https://login.example.com/keys" # URL of the signing keys, for an issuer without a discovery document
      ## the public signing keys as a JSON Web Key Set, usually given as ${file:/path}
      # jwks: "${JWKS:-}"
      # name-claim: sub                      # claim that names the holder in logs and deployment histories
      # rules:                               # rights by claims; the first rule that matches applies
        ## patterns that the claims must all match; * is any text, and a {placeholder} is one name
        # - claims: { repository: acme/shop, ref: refs/heads/main, event_name: push }
        #   tenant: shop                     # tenant that the JWT belongs to (default: none, like a token in this file)
        #   scopes: deploy                   # permissions, as for a token
        ## namespaces that the JWT may access (default with a tenant: all of the tenant's)
        #   namespaces: "*"
        ## namespace of the keys that a Redis client sends without a namespace prefix
        #   default-namespace: users

limits:                                      # size and resource limits
  max-key-bytes: 4KiB                        # maximum size of a key or a set member
  ## maximum size of a value, at most 512MiB; routes cache larger files on disk
  max-value-bytes: 8MiB
  max-batch-keys: 1000                       # maximum number of keys in a batch
  max-batch-bytes: 64MiB                     # maximum total size of the keys and values in a batch
  ## maximum total size of in-flight request bodies per tenant, or per namespace of this file; memory use is about four times this
  max-inflight-bytes: 256MiB
  ## memory of all JS workers and Wasm instances above which idle ones are closed, and pools stop growing; default: a third of the memory limit
  # max-loader-memory: 2GiB
  ## maximum memory of all namespaces' in-process caches, shared fairly between tenants; default: two thirds of the container's memory or of GOMEMLIMIT, or a quarter of the machine's
  # max-local-bytes: 1GiB
  ## memory for large answers and for the responses that routes are storing; beyond it, they wait or are streamed from the origin; default: a sixteenth of the memory limit
  # max-buffer-bytes: 256MiB
  ## how often each tenant may start a scan of Redis, as invalidate-all and verify do, across all instances
  max-scans-per-minute: 10

shutdown:                                    # graceful shutdown
  delay: 0s                                  # how long to keep serving after reporting not ready
  timeout: 30s                               # how long to wait for in-flight requests

readiness:                                   # conditions for /readyz
  require-redis: false                       # report not ready while Redis is unavailable

metrics:                                     # Prometheus metrics
  ## how many of the busiest namespaces get their own series; the rest are aggregated
  max-namespaces: 200

# deploy:                                    # deployments to namespaces with loader.deployable
  ## secret that authenticates deployments in Redis; the same on every instance
  # key: "${DEPLOY_KEY:-}"
  # previous-key: "${OLD_DEPLOY_KEY:-}"      # the key that is being replaced, during a rotation
  ## directory for the disk copy of deployments and for queued invalidations (default: below $STATE_DIRECTORY or ~/.local/state)
  # dir: /var/lib/cocache
  # max-bytes: 32MiB                         # maximum size of an upload; a script is also limited to 2MiB
  # max-per-minute: 30                       # maximum deployment attempts per namespace and instance
  # max-history: 10                          # versions kept per namespace, including the live one
  ## time limit for compiling an upload, or a configured Wasm module, which gets at least 1m
  # compile-timeout: 2m
  # compile-memory: 1GiB                     # memory limit for compiling an upload

## this instance's disk, for the responses of routes that are too large or too slow for Redis
# disk:
  ## directory for the files (default: _bodies in deploy.dir, or else below $CACHE_DIRECTORY, $STATE_DIRECTORY or ~/.local/state)
  # dir: /var/cache/cocache
  ## maximum size of the files, shared fairly between tenants; 0 turns the disk off; default: a quarter of the free space, at most 10GiB, and 0 on tmpfs
  # max-bytes: 500GiB

## hosts and paths that listen.proxy serves from namespaces; the most specific host and path wins
# routes:
  # - host: api.example.com                  # host name, whose first label may be * (default: any host)
  #   path: "/users/{id}"                    # path prefix; with a key or a {parameter}, the whole path
  #   namespace: users                       # namespace that answers
  ## key to read, with the path's parameters in braces (default: the path and the query)
  #   key: "{id}"
  ## request headers that a JS or Wasm loader receives, and whose values select the entry
  #   loader-headers: X-User
  ## lets pages of other origins use the route (default: cocache adds no CORS headers)
  #   cors: ""
  ## lifetimes that replace the origin's; responses with private, no-store or Set-Cookie are still not shared
  #   ttl: ""
  #   tags: "product:{id}"                   # tags of the route's responses, with the path's parameters in braces
  #   invalidates: "product:{id}"            # tags that a write through the route invalidates
  #   query: ""                              # which query parameters belong to the key; a name may end in *
  ## what cookies mean; a name may end in *, and other cookies count as credentials
  #   cookies: ""
  ## request headers that select a response although its Vary header omits them
  #   vary: X-Api-Version
  ## give each Accept, Accept-Language and Origin its own entry if the origin states no lifetime; with false, a request that may fill lacks these headers
  #   implied-vary: false
  ## request headers that never change a response, besides the common ones; if the origin states no lifetime, any other selects a variant; a name may end in *
  #   harmless-headers: X-Client-Version
  #   bypass-headers: X-Preview              # request headers with which a request always goes to the origin
  #   drop-set-cookie: true                  # remove Set-Cookie from the route's responses, so that they can be cached
  ## networks (CIDR) of the clients that may invalidate with PURGE (default: PURGE goes to the origin)
  #   purge: 10.0.0.0/8
  ## secret that a PURGE must have in the header X-Purge-Secret; a tenant writes a secret's placeholder; while it is empty, every PURGE is refused; off trusts the addresses alone
  #   purge-secret: "$${PURGE_SECRET:-}"
  ## what the http loader does with Authorization, Cookie, API keys and the like: pass them to the origin, strip them, or key the cache by them; share sends Authorization but caches the response for everybody, for an origin that gives a token to whoever asks (default: pass)
  #   credentials: key
  ## share responses with public or s-maxage between requests with and without credentials; safe only if the origin never marks a protected response that way
  #   share-public: true
  #   credential-headers: X-Api-Key          # other request headers that identify a user
  #   credential-parameters: ticket          # other query parameters that identify a user or sign a URL
  #   pass-host: true                        # send the client's Host header to the origin, and start the key with it
  ## let a request with Cache-Control: no-cache, max-age=0 or no-store reach the origin
  #   client-reload: true

## tenants that are managed through the admin API; requires deploy.key, and turns authentication on
# tenants:
  # idle-timeout: 10m                        # how long a tenant's namespace stays open without requests
  # plans:                                   # plans by name; {} is a plan with safe defaults
    # basic:
      ## shared | process: whether scripts share sandboxed workers with other tenants
      # isolation: shared
      ## any | jwt: jwt accepts code only from JWTs whose rule names the tenant, and refuses inline scripts
      # code-from: any
      ## defaults for the tenants' namespaces; the top-level defaults do not apply to them
      # defaults:
        # ttl: 10m                           # or any other field of users below, except type and the loader's code
      # max:                                 # maximums of the numbers, sizes and durations in the tenants' namespaces
        # ttl: 10m                           # or any other field of users below, except type and the loader's code
      # limits:                              # limits of each tenant
        # namespaces: 16                     # maximum number of namespaces
        # routes: 64                         # maximum number of routes
        # rules: 128                         # maximum number of invalidate-on rules
        # tokens: 32                         # maximum number of unexpired tokens
        # secrets: 32                        # maximum number of secrets
        # changes-per-minute: 120            # maximum changes by the tenant itself, except revocations and deletions
        ## maximum keys per second in all of the tenant's namespaces, on each instance; 0 means no limit
        # keys-per-second: 0
        # admin-requests-per-second: 50      # maximum requests per second that name no key, on each instance
        ## maximum running requests, streams and Redis connections, on each listener of each instance
        # connections: 4096
        ## maximum connections of the tenant's loaders to databases, on each instance
        # database-connections: 16
        # origin-connections: 1024           # maximum connections of the tenant's loaders to origins, on each instance
      # allow:                               # what tenants may use; {tenant} stands for the tenant's name
        ## origins as scheme://host[:port]; the first label of the host may be *, and https://* grants every public HTTPS origin
        # http: ["https://*.example.com"]
        # networks: [10.0.0.0/8]             # private networks (CIDR) that those origins may resolve to
        # databases: [main]                  # names of databases
        ## tables whose invalidate-on rules may reveal rows that row-level security hides
        # row-security-tables: [public.orders]
        # hosts: ["{tenant}.example.com"]    # host names of routes; the first label may be *
        # purge: true                        # let routes accept PURGE, which trusts client addresses instead of a token

## defaults for caches; stores inherit only rate-limit, storage and local, joins only rate-limit, cache-control and cpu
# defaults:
  # ttl: 10m                                 # or any other field of users below, except type and the loader's code

namespaces:                                  # namespaces by name; required unless there is include or tenants
  users:
    ## cache | versioned-cache | store | versioned-store | set-store | join: type of the namespace
    type: cache
    loader:                                  # code that loads a key on a miss; without it, clients write the values
      # wasm:                                # a WebAssembly module
        # file: users.wasm                   # path, relative to this file
        ## expected SHA-256 checksum of the file
        # sha256: 93a44bbb96c751218e4c00d479e4c14358122a389acca16205b1e4d0dc5f9476
        ## auto | cocache | extism | wasi: interface that the module implements; auto detects it from the exports
        # abi: auto
        # entry: load                        # exported function to call in an Extism plug-in
        ## pooled | reset | fresh: whether an instance is reused as is, reset after each call, or created for each call
        # isolation: pooled
        # max-fuel: 500000000                # maximum execution steps per call (default: limited only by the timeout)
      js:                                    # a JavaScript or TypeScript loader
        file: users.ts                       # path, relative to this file
        # inline: "export function load(key) { return key }" # source code of the script; ${…} is not substituted
        ## process | shared | trusted: run in sandboxed workers of its own, in sandboxed workers that namespaces share, or inside the service (only for scripts you trust)
        isolation: process
        ## fresh | pooled: whether the top level runs for every call, or once per instance so that calls share its variables
        state: fresh
      ## a process plug-in: an executable that runs unsandboxed, with the service's privileges
      # process:
        # file: users-loader                 # path, relative to this file
        # args: []                           # command-line arguments
        ## expected SHA-256 checksum of the file; required unless dev is true
        # sha256: 93a44bbb96c751218e4c00d479e4c14358122a389acca16205b1e4d0dc5f9476
        ## use mutual TLS to the plug-in; set to false if it is not built with the Go SDK
        # auto-mtls: true
        # dev: false                         # allow sha256 to be omitted during development
      ## the built-in loader that answers with the result of a PostgreSQL query, as JSON
      # sql:
        # database: main                     # name of the database to query
        # query: "select * from users where id = $1" # a SELECT statement in which $1 is the key
        # result: row                        # row | list: whether the value is the only row, or an array of all rows
        ## a row's key, with column names in braces; rows with another key than the requested one are ignored
        # key: "{id}"
        ## tags for each row, with column names in braces and {$1} for the key; requires tags: true
        # tags: ["org:{org_id}"]
        ## a SELECT statement for batch reads, in which $1 is an array of keys
        # batch-query: "select * from users where id = any($1)"
      ## a shared HTTP cache in front of one origin; its keys are paths with their queries
      # http:
        # origin: "http://127.0.0.1:3000"    # the server to cache, as scheme://host[:port]
        # h2c: true                          # use HTTP/2 without TLS, as a gRPC server needs
        ## headers to add to every request, in place of the client's; a value may contain {{secret:name}}
        # headers:
          # X-Client: cocache
        ## origins to which redirects of GET and HEAD are followed, written as in allow.http; the final response is cached under the first URL
        # follow-redirects: ["https://cdn.example.com"]
        ## lifetime of responses that state none; a request header that is not known to be harmless then selects a variant (default: the namespace's own ttl, or else off); or forever or off
        # default-ttl: off
        ## how long requests go straight to the origin after a response that cannot be shared
        # pass-ttl: 10s
        ## how long an expired response stays in Redis for a conditional request; or off
        # keep: 10m
      ## let tokens with the deploy scope replace the code, which becomes optional here
      deployable: false
      # settings:                            # string settings passed to the loader
        # table: users
      ## values substituted for {{secret:name}} in request headers, Basic credentials, query strings and form bodies
      # secrets:
        # api-key:
          ## the secret, usually given as ${file:/path} or ${VAR}; required without oauth
          # value: "${API_KEY:-example-key}"
          ## makes the secret an access token from the client-credentials flow, for use in headers
          # oauth:
            ## where tokens are requested; allow.http must have its origin
            # token-url: "https://login.example.com/oauth/token"
            # client-id: catalog             # the client's ID, or a secret's placeholder
            # client-secret: "{{secret:client}}" # the placeholder of the secret that has the client's password
            # scopes: []                     # scopes to request
            # params:                        # further parameters of the token request, such as audience
              # audience: https://api.example.com
          # expose: false                    # let the loader's code read the secret
          ## auto | everywhere | off: where responses are masked (default: auto, which covers credentials and echoes of the request)
          # mask: auto
          # origins: []                      # origins that may receive the secret (default: all of allow.http)
          # params: ["*"]                    # query and form parameters that may carry the secret; [] for headers only
      allow:                                 # what the loader may access; everything else is denied
        ## allowed origins as scheme://host[:port]; the first label of the host may be *
        # http: ["https://api.example.com"]
        # networks: [10.0.0.0/8]             # private networks (CIDR) that allowed origins may resolve to
        namespaces: []                       # other namespaces that the loader may read
        databases: []                        # databases that the loader may query
      ## server that gets a fetch handler's requests for its own host, as in fetch(request); allow.http must have it too
      # origin: "https://origin.example.com"
      # fetch:                               # how the loader's HTTP requests connect to origins
        ## PEM files or secrets for HTTPS origins; changes to files apply within a second
        # tls:
          # ca-file: ca.pem                  # certificate authorities to trust in addition to the system's
          # cert-file: client.pem            # client certificate
          # key-file: client-key.pem         # private key of the client certificate
          # ca: "{{secret:ca}}"              # like ca-file, as the placeholder of a secret
          ## client certificate, as the placeholder of a secret that also has the key, unless key is set; it replaces cert-file
          # cert: "{{secret:client-cert}}"
          # key: "{{secret:client-key}}"     # private key, as the placeholder of a secret
          ## 1.2 | 1.3: newest version of TLS (default: 1.3); use 1.2 if the origin asks for the client certificate only on some paths
          # max-version: 1.2
        # proxy:                             # egress proxy; allow still applies, and HTTP_PROXY is ignored
          # url: "http://proxy.internal:3128" # http://host:port or https://host:port; empty for no proxy
          # username: ""                     # user name for Basic authentication
          # password: ""                     # password for Basic authentication
          # bypass: []                       # origins to connect to directly, written as in allow.http
          ## let only the proxy resolve names; allow.networks then covers only IP literals
          # remote-dns: false
      limits:                                # resource limits of the loader
        ## timeout per call, at most loads.timeout (default: 2s, or loads.timeout if shorter)
        # timeout: 2s
        ## maximum memory per Wasm instance, JS worker or process plug-in; does not apply to trusted scripts
        max-memory: 64MiB
        ## maximum concurrent calls; default: 256, or fewer if they need more than 8 times max-memory
        # max-instances: 8
        max-output-bytes: 8MiB               # maximum size of a call's result
        max-http-requests: 64                # maximum HTTP requests per call; does not apply to process plug-ins
        ## maximum total size of HTTP response bodies per call; does not apply to process plug-ins
        max-http-bytes: 8MiB
    # invalidate-on:                         # PostgreSQL tables whose changes invalidate entries
      # - database: main                     # name of a database that has a replication section
      #   table: public.users                # table name, case-sensitive (default schema: public)
      #   key: "{id}"                        # key to invalidate for a changed row, with column names in braces
      #   tag: "org:{org_id}"                # tag to invalidate instead of a key; requires tags: true
      #   prefix: "org:{org_id}:"            # invalidate every key that starts with this text, instead of one key
    ## writes | deletes | off: what invalidates the key in other regions (default: writes; deletes with redis-compat and no loader)
    # cross-region: off
    ttl: 10m                                 # time to live of a value, or forever (the default for stores)
    max-ttl: forever                         # maximum TTL that a client or loader may set; or forever
    absent-ttl: 30s                          # how long "not found" is cached, or forever; off or 0s disables it
    ## error | absent: result of a read that has no loader to fall back on when Redis fails or an invalidation is pending
    unknown-read: error
    local:                                   # the copies in each instance's memory
      enabled: true                          # keep entries in process memory
      max-age: 5m                            # maximum age of a local entry
      ## maximum number of entries in memory (default: only limits.max-local-bytes applies)
      # max-entries: 100000
      ## maximum total size of the keys and values in memory (default: only limits.max-local-bytes applies)
      # max-bytes: 64MiB
      degraded-max-age: 10s                  # maximum age of an entry loaded while Redis was unavailable
    ## json | string | msgpack | raw: encoding of values, in Redis and in the APIs
    codec: json
    compress:                                # compression of values in Redis; used only where it saves at least 12.5%
      ## off | zstd: compression algorithm; enable it only after every instance supports it
      kind: off
      min-bytes: 1KiB                        # minimum size of a value to compress
    ## random variation of ttl; a TTL set by the loader is only shortened; or off
    ttl-jitter: 10%
    refresh-window: off                      # a hit this close to expiry starts a background refresh; or off
    ## how long an invalidated value may be served while it is being reloaded; or off
    stale-ttl: off
    ## how long an expired value is served while it is reloaded in the background; or off
    stale-while-revalidate: off
    stale-if-error: off                      # how long an expired value is served if reloading it fails; or off
    ## enable invalidation by tag, and invalidate values with the keys that their loader read (default with loader.allow.namespaces: true)
    tags: false
    ## how long one instance may load a key before another takes over; an http loader raises it to its timeout
    lease-ttl: 10s
    lease-wait: 3s                           # how long a read waits for another instance's load; or off
    lease-poll:                              # polling backoff while another instance holds the lease
      min: 2ms                               # initial interval
      max: 50ms                              # maximum interval
    loads:                                   # concurrency, queueing and batching of loads
      ## overall timeout of a load; 1m for an http loader in the configuration files
      timeout: 30s
      # max-concurrent: 256                  # maximum concurrent loads (default with a loader: its max-instances)
      max-queued: 256                        # maximum number of loads waiting for a slot
      queue-wait: 1s                         # maximum time that a load waits for a slot
      ## how long to collect misses into one call, if the loader supports batches; or off
      batch-window: off
      batch-keys: 100                        # maximum number of keys in a batched call
      ## how long a read waits for a load before it takes the value that stale-if-error keeps; or off
      soft-timeout: off
      ## longest pause between failing loads of one key; off also ignores the loader's retry delay
      max-backoff: 2s
      circuit-breaker:                       # suspends this instance's loads while the loader keeps failing
        failures: 0                          # consecutive failed loader calls that open the breaker; 0 disables it
        cooldown: 5s                         # interval between trial calls while the breaker is open
    ## degrade | error: when a Redis read fails, call the loader directly or return an error
    read-failure: degrade
    ## retry | error: when an invalidation fails in Redis, retry in the background or return an error
    invalidate-failure: retry
    ## soft limit on what the namespace keeps in Redis, for all instances together; or off
    storage: off
    # storage:
      # max-bytes: 1GiB                      # caches evict to stay below this size, and stores refuse to grow beyond it
    rate-limit: off                          # limit on the keys that clients request, per instance; or off
    # rate-limit:
      # per-second: 2000                     # sustained rate in keys per second
      # burst: 500                           # maximum burst in keys (default: the value of per-second)
    ## namespaces with the same name here have one share of CPU and memory; it creates no tenant (default: the namespace's name)
    # tenant: acme
    cpu: off                                 # the tenant's share of the CPU time of loaders; or off
    # cpu:
      # weight: 2                            # share of a saturated instance, relative to other tenants (default: 1)
      # max: "0.5"                           # CPUs that the tenant's loaders may use on each instance, even an idle one
    ## let Redis clients list keys (SCAN, KEYS, DBSIZE) and use FLUSHDB and MULTI
    redis-compat: false
    cache-control: no-store                  # Cache-Control header of 200 and 304 responses
  prices:
    type: versioned-cache
    tombstone-ttl: 1d                        # how long the version of a deleted value is kept to reject older writes
  sessions:
    type: store
  flags:
    type: versioned-store
  tags:
    type: set-store
    max-set-members: 100000                  # maximum number of members in a set
  user-with-price:
    type: join
    left: users                              # namespace that is read with the requested key
    right: prices                            # namespace that is read with the key derived from the left value
    on:                                      # how to derive the right key from the left value: pointer or js
      pointer: /priceId                      # JSON Pointer (RFC 6901) to the key in the left value
      # js:                                  # JavaScript or TypeScript function that returns the key
        # file: key.ts                       # path, relative to this file
        # inline: "export default (left) => left.priceId" # source code of the script; ${…} is not substituted
