# Every field of a configuration, and what it means. Left out, a field has the value that stands
# here. Behind a # stands what has no default, or is another choice; ## only explains.
#
# This file is written from the fields that configurations are read by:
#   go test ./host/config -run TestReference -update

version: 1                                   # version of this format

## more files, with namespaces and auth.tokens alone; * is any name in a folder
include: []

watch: false                                 # whether to read all files again when one changes

listen:                                      # where requests are taken; left out: HTTP on loopback
  http:                                      # the HTTP interface
    address: "127.0.0.1:8080"                # host:port or unix:/path
    # mode: "0660"                           # permissions of a unix socket; left out: as the process makes files
    # tls:                                   # files that are read again when they change
      # cert-file: server.pem                # certificate with those between it and its authority, PEM
      # key-file: server-key.pem             # its key, PEM
      ## authorities of which clients must show a certificate, PEM; a token is asked for all the same
      # client-ca-file: clients.pem
    # max-connections: 10000                 # at the same time; left out: any number
    # hosts: [cache.internal]                # names beside localhost under which a loopback address is reached
    h2c: false                               # whether to speak HTTP/2 without TLS, too
  # resp:                                    # the interface for clients of Redis
    # address: "127.0.0.1:6380"              # host:port or unix:/path
    # mode: "0660"                           # permissions of a unix socket; left out: as the process makes files
    # tls:                                   # files that are read again when they change
      # cert-file: server.pem                # certificate with those between it and its authority, PEM
      # key-file: server-key.pem             # its key, PEM
      ## authorities of which clients must show a certificate, PEM; a token is asked for all the same
      # client-ca-file: clients.pem
    # max-connections: 10000                 # at the same time; left out: any number
  ## health, metrics and administration; left out: health and metrics with http
  # admin:
    # address: "127.0.0.1:9090"              # host:port or unix:/path
    # mode: "0660"                           # permissions of a unix socket; left out: as the process makes files
    # tls:                                   # files that are read again when they change
      # cert-file: server.pem                # certificate with those between it and its authority, PEM
      # key-file: server-key.pem             # its key, PEM
      ## authorities of which clients must show a certificate, PEM; a token is asked for all the same
      # client-ca-file: clients.pem
    # max-connections: 10000                 # at the same time; left out: any number
    # hosts: [cache.internal]                # names beside localhost under which a loopback address is reached
    # h2c: false                             # whether to speak HTTP/2 without TLS, too

## where values are kept; left out: in this process, gone with it, which stores refuse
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
  ## refuse | warn: what to do if there are stores and maxmemory-policy is neither noeviction nor volatile-*
  eviction-policy: refuse
  ## size limit in mode embedded (default 128MiB); cache entries are evicted, store data never is
  # embedded-max-bytes: 128MiB

auth:                                        # who may ask; left out: everybody on this machine, and nobody else
  anonymous: false                           # whether everybody may do everything, from other machines too
  # tokens:                                  # by a name for messages; cocache-run token new makes one
    # shop:
      ## digests of the token, which itself is in no file; two when one is to take the other's place
      # sha256: ["sha256:2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"]
      ## read | write | observe | admin: what it may do; admin implies observe, and nothing else is implied
      # scopes: [read]
      # namespaces: ["*"]                    # in which it may read and write; "*" is all of them
      # expires: "2030-01-01T00:00:00Z"      # after which it is refused; left out: never

limits:                                      # of requests
  max-key-bytes: 4KiB                        # length of a key, and of a member of a set
  max-value-bytes: 8MiB                      # length of a value
  max-batch-keys: 1000                       # keys of a batch
  max-batch-bytes: 64MiB                     # keys and values of a batch together
  ## bodies of a namespace's requests under way; memory takes some four times that
  max-inflight-bytes: 256MiB
  ## memory of all JS workers and Wasm instances above which idle ones are closed; default: a third of the container's or machine's memory
  # max-loader-memory: 2GiB

shutdown:                                    # how the process ends
  delay: 0s                                  # not ready, and still serving
  timeout: 30s                               # for requests under way

readiness:                                   # when the process asks for traffic
  require-redis: false                       # not ready while Redis is away

metrics:                                     # how many there are
  max-namespaces: 200                        # with series of their own, the busiest; the others share one name

## of all caches; stores take rate-limit and local from here, joins rate-limit and cache-control
# defaults:
  ## or any other field of users below, but for its type and where its loader is
  # ttl: 10m

namespaces:                                  # at least one, here or in included files
  users:
    ## cache | versioned-cache | store | versioned-store | set-store | join: what the namespace is
    type: cache
    loader:                                  # what reads the source; left out: values are put from outside
      # wasm:                                # a WebAssembly module
        # file: users.wasm                   # path, relative to this file
        # sha256: 93a44bbb96c751218e4c00d479e4c14358122a389acca16205b1e4d0dc5f9476 # of the file, if it must not change
        ## auto | cocache | extism | wasi: how it speaks to its host; auto asks its exports
        # abi: auto
        # entry: load                        # the function of an Extism plug-in that loads a key
        ## pooled | reset | fresh: what a call leaves to the next: all of the instance, nothing, or no instance
        # isolation: pooled
        # max-fuel: 500000000                # steps of one call; left out: time alone bounds it
      js:                                    # a script, JavaScript or TypeScript
        file: users.ts                       # path, relative to this file
        # inline: "export function load(key) { return key }" # the script itself, taken as written
        ## process | trusted: in a confined process of its own, or, for scripts of the operator, in this one
        isolation: process
        ## fresh | pooled: whether the top level runs for every call, or once per instance so that calls share its variables
        state: fresh
      # process:                             # a program that is trusted with what this process may do
        # file: users-loader                 # path, relative to this file
        # args: []                           # its arguments
        # sha256: 93a44bbb96c751218e4c00d479e4c14358122a389acca16205b1e4d0dc5f9476 # of the file; required unless dev
        ## whether the connection to it is encrypted; false for those not built with the Go library
        # auto-mtls: true
        # dev: false                         # whether sha256 may be left out, for a program that changes
      # settings:                            # texts for the loader
        # table: users
      ## values substituted for {{secret:name}} in request headers, query strings and form bodies
      # secrets:
        # api-key:
          # value: "${API_KEY:-}"            # the secret itself, as ${file:/path} or ${VAR}
          # expose: false                    # whether the loader itself may read it
          # origins: []                      # that may be sent it; left out: all that allow.http names
          # params: ["*"]                    # query and form parameters that may carry the secret; [] for headers only
      allow:                                 # what the loader may reach; nothing unless named
        # http: ["https://api.example.com"]  # origins: scheme://host[:port], * as the whole first label
        # networks: [10.0.0.0/8]             # private networks in which an origin may lie, as CIDR
        namespaces: []                       # others whose values it may read
      # fetch:                               # how the loader's HTTP requests connect to origins
        # tls:                               # PEM files for HTTPS origins; changes apply within a second
          # ca-file: ca.pem                  # certificate authorities to trust in addition to the system's
          # cert-file: client.pem            # client certificate
          # key-file: client-key.pem         # private key of the client certificate
        # proxy:                             # egress proxy; allow still applies, and HTTP_PROXY is ignored
          # url: "http://proxy.internal:3128" # http://host:port or https://host:port; empty for no proxy
          # username: ""                     # user name for Basic authentication
          # password: ""                     # password for Basic authentication
          # bypass: []                       # origins to connect to directly, written as in allow.http
          ## let only the proxy resolve names; allow.networks then covers only IP literals
          # remote-dns: false
      limits:                                # of one call of the loader
        # timeout: 2s                        # at most loads.timeout; left out: the smaller of 2s and that
        max-memory: 64MiB                    # of one instance; not for trusted scripts
        ## maximum concurrent calls; default: 256, as far as they fit in 8 times max-memory
        # max-instances: 8
        max-output-bytes: 8MiB               # length of an answer
        max-http-requests: 16                # of one call; not for programs
        max-http-bytes: 8MiB                 # bodies of one call together; not for programs
    ttl: 10m                                 # life of a value, or forever, as in stores that leave it out
    max-ttl: forever                         # longest ttl a caller or loader may name; or forever
    absent-ttl: 30s                          # forever | off: how long "not found" is cached; off or 0s disables it
    unknown-read: error                      # error | absent: answer of a read that could learn nothing
    local:                                   # copies in this process
      enabled: true                          # whether to keep any
      max-age: 5m                            # of a copy that Redis holds too
      max-entries: 10000                     # number of copies
      max-bytes: 64MiB                       # keys and values together
      degraded-max-age: 10s                  # of a copy made while Redis was away
    codec: json                              # json | string | msgpack | raw: what a value is, in Redis and on the wire
    compress:                                # which values are kept compressed in Redis, where that saves an eighth
      kind: off                              # off | zstd: how; switch it on when every instance knows it
      min-bytes: 1KiB                        # the shortest
    ## random variation of ttl; a TTL set by the loader is only shortened; or off
    ttl-jitter: 10%
    refresh-window: off                      # last part of a life in which a hit starts a refresh; or off
    ## how long a value may be shown on after its invalidation, to readers who would wait; or off
    stale-ttl: off
    lease-ttl: 10s                           # how long one instance may load before another takes over
    lease-wait: 3s                           # how long a reader waits for another's load; or off
    lease-poll:                              # pause between two looks at another's lease, growing
      min: 2ms                               # the first
      max: 50ms                              # the longest
    loads:                                   # calls of the loader
      timeout: 30s                           # of one whole load
      # max-concurrent: 64                   # at the same time; left out with a loader: its max-instances
      max-queued: 256                        # waiting for their turn
      queue-wait: 1s                         # longest wait for a turn
      ## how long a load waits for others, to be one call of a loader that takes batches; or off
      batch-window: off
      batch-keys: 100                        # most keys of such a call
    ## degrade | error: when Redis fails a read: load without it, or tell the caller
    read-failure: degrade
    ## retry | error: when Redis fails an invalidation: try again in the background, or tell the caller
    invalidate-failure: retry
    rate-limit: off                          # keys that clients may ask this process for; or off
    # rate-limit:
      # per-second: 2000                     # in the long run
      # burst: 500                           # at once; left out: as many as in a second
    cache-control: no-store                  # sent on 200 and 304
  prices:
    type: versioned-cache
    tombstone-ttl: 1d                        # how long the version of a value that was dropped is remembered
  sessions:
    type: store
  flags:
    type: versioned-store
  tags:
    type: set-store
    max-set-members: 100000                  # most members of a set
  user-with-price:
    type: join
    left: users                              # the namespace that is asked for the key
    right: prices                            # the namespace that is asked for what the left value names
    on:                                      # how the left value names a key: by a pointer, or by a script
      pointer: /priceId                      # where in the left value (RFC 6901)
      # js:                                  # a script that makes it, JavaScript or TypeScript
        # file: key.ts                       # path, relative to this file
        # inline: "export default (left) => left.priceId" # the script itself, taken as written
