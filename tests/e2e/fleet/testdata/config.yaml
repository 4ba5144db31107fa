# Timeouts are long, so that a slow machine does not end a load, a lease or a wait.
version: 1
listen:
  http: { address: "${HTTP}" }
  resp: { address: "${RESP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: "${REDIS}", command-timeout: 20s, eviction-policy: warn }
limits: { max-batch-keys: 100 }
defaults:
  ttl: 1h
  absent-ttl: 1h
  lease-ttl: 5m
  lease-wait: 1m
  loads: { timeout: 2m }
  loader:
    settings: { origin: "${ORIGIN}" }
    allow: { http: ["${ORIGIN}"], networks: [127.0.0.0/8] }
    limits: { timeout: 2m }
namespaces:
  plain: { loader: &loader { js: { file: loader.js } } }
  prefixed: { loader: *loader }
  tagged: { tags: true, loader: *loader }
  gentle: { tags: true, stale-while-revalidate: 1h, loader: *loader }
  versioned: { type: versioned-cache, tags: true }
  limited: { tags: true, rate-limit: { per-second: 1, burst: 1 } }
  derived:
    tags: true
    loader:
      js: { inline: 'export const load = (key, ctx) => ctx.get("tagged", key)' }
      allow: { namespaces: [tagged] }
  store: { type: store }
  if-error: { ttl: 1s, stale-if-error: 1h, cache-control: "max-age=60", loader: *loader }
  revalidate: { ttl: 1s, stale-while-revalidate: 1h, stale-if-error: 1h, loader: *loader }
  slow: { stale-if-error: 1h, loads: { soft-timeout: 50ms }, loader: *loader }
  breaker: { loads: { circuit-breaker: { failures: 2, cooldown: 10m } }, loader: *loader }
  join: { type: join, left: store, right: if-error, on: { pointer: /ref } }
