version: 1
include: ["none/*.yaml"]
listen: { http: { address: "0.0.0.0:8080", hosts: [cache.internal] } }
redis: { mode: embedded }
auth:
  tokens: { old: { sha256: [1111111111111111111111111111111111111111111111111111111111111111], scopes: [observe], expires: 2020-01-01 } }
limits: { max-batch-bytes: 1MiB }
readiness: { require-redis: true }
namespaces:
  outside: { type: cache, lease-ttl: 1s, refresh-window: 1s, loads: { timeout: 20s, batch-window: off, max-queued: 5 } }
  alone: { type: cache, loads: { batch-keys: 7 }, loader: { js: { inline: "x" }, allow: { networks: [10.0.0.0/8] } } }
  far: { type: store, local: { enabled: false, max-age: 5m, max-entries: 10000 }, compress: { min-bytes: 2KiB } }
  module: { type: cache, loader: { wasm: { file: ../good/users.wasm, abi: cocache, entry: find } } }
  program:
    type: cache
    loader: { process: { file: ../good/program, dev: true, sha256: 275239824e00e61b0a220e61a41791c7e9b4bd726f8b0c27077a338f8131c9dc }, settings: { api-key: "${BARE}" } }
