version: 1
listen:
  http: { address: "${HTTP}" }
  resp: { address: "${RESP}" }
  admin: { address: "${ADMIN}" }
redis: { $redis }
shutdown: { delay: 0s }
# Timeouts are long, so that a slow machine does not end a load or a lease.
defaults:
  lease-ttl: 5m
  loads: { timeout: 2m }
  loader: { limits: { timeout: 2m } }
namespaces:
  store: { type: store, codec: string, storage: &quota { max-bytes: 128KiB } }
  store.free: { type: store, codec: string }
  states: { type: versioned-store, codec: string, storage: *quota }
  sets: { type: set-store, storage: *quota }
  written: { type: cache, codec: string, storage: *quota }
  versions: { type: versioned-cache, codec: string, storage: *quota }
  evicting: { type: versioned-cache, codec: string, storage: *quota }
  loaded:
    codec: string
    storage: *quota
    loader:
      js:
        inline: export const load = (key) => key.padEnd(4096, "x")
  tagged:
    codec: string
    tags: true
    storage: *quota
    loader:
      js:
        inline: |
          export const load = (key, ctx) => ctx.value("v", { tags: Array.from({ length: 16 }, (_, i) => `${key}-${i}`.padEnd(64)) })
  seasons:
    codec: string
    tags: true
    storage: *quota
    loader:
      js:
        inline: |
          export const load = (key, ctx) => ctx.value(key.padEnd(4096, "x"), { tags: [key.split("-")[0]] })
  logs:
    loader:
      js: { file: chatty.js }
      settings: { origin: "${ORIGIN}" }
      secrets: { key: { value: "${SECRET}", expose: true } }
      allow: { http: ["${ORIGIN}"], networks: [127.0.0.0/8] }
  trap:
    codec: raw
    loader:
      wasm: { file: "${GUEST}" }
