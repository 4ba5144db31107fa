# Both builds read this file.
version: 1
listen:
  http: { address: "${HTTP}" }
  resp: { address: "${RESP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
auth:
  tokens: # each token equals its name
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], namespaces: ["*"], scopes: [read, write, admin] }
    reader: { sha256: [3d0941964aa3ebdcb00ccef58b1bb399f9f898465e9886d5aec7f31090a0fb30], namespaces: ["*"], scopes: [read] }
limits: { max-batch-keys: 4, max-value-bytes: 16KiB }
defaults:
  ttl: 1h
  absent-ttl: 1h
  lease-ttl: 10m
  lease-wait: 1m
  loads: { timeout: 5m }
  loader:
    settings: { origin: "${ORIGIN}" }
    allow: { http: ["${ORIGIN}"], networks: [127.0.0.0/8] }
    limits: { timeout: 5m, max-output-bytes: 8KiB }
namespaces:
  cache: { type: cache, compress: { kind: zstd }, loader: { js: { file: loader.js } } }
  versioned-cache: { type: versioned-cache, compress: { kind: zstd }, loader: { js: { file: loader.js } } }
  store: { type: store, compress: { kind: zstd } }
  versioned-store: { type: versioned-store, compress: { kind: zstd } }
  set-store: { type: set-store, max-set-members: 3 }
  join: { type: join, left: store, right: cache, on: { pointer: /ref } }
  limited: { type: store, rate-limit: { per-second: 1, burst: 1 } }
