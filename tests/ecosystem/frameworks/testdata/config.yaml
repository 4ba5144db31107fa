# The tests append the redis section. ${NAME} is the digest of the token NAME.
version: 1
listen:
  http: { address: "127.0.0.1:0" }
  resp: { address: "127.0.0.1:0" }
shutdown: { delay: 0s }
auth:
  tokens:
    cache: { sha256: "${cache}", scopes: [read, write], namespaces: cache }
    store: { sha256: "${store}", scopes: [read, write], namespaces: store }
    bare: { sha256: "${bare}", scopes: [read, write], namespaces: bare, default-namespace: bare }
    sets: { sha256: "${sets}", scopes: [read, write], namespaces: sets }
    plain: { sha256: "${plain}", scopes: [read, write], namespaces: plain }
    loaded: { sha256: "${loaded}", scopes: [read, write], namespaces: loaded }
    several: { sha256: "${several}", scopes: [read, write], namespaces: [bare, store, sets, plain], default-namespace: bare }
    all: { sha256: "${all}", scopes: [read, write], namespaces: "*" }
    reader: { sha256: "${reader}", scopes: read, namespaces: store }
    writer: { sha256: "${writer}", scopes: write, namespaces: store }
namespaces:
  cache: { codec: raw, ttl: forever, redis-compat: true }
  store: { type: store, codec: raw, redis-compat: true, compress: { kind: zstd, min-bytes: 64 } }
  store2: { type: store, codec: raw, redis-compat: true }
  bare: { codec: raw, ttl: forever, redis-compat: true }
  sets: { type: set-store, redis-compat: true }
  plain: { ttl: 10m, max-ttl: 1h }
  loaded:
    redis-compat: true
    stale-ttl: 1m
    loader:
      js:
        isolation: trusted
        inline: 'export const load = (key) => key === "absent" ? null : 7'
