# The namespaces of config.yaml with the settings that the first release does not have.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
defaults:
  ttl: forever
  absent-ttl: forever
  lease-ttl: 10m
  loads: { timeout: 5m }
  loader:
    settings: { origin: "${ORIGIN}" }
    allow: { http: ["${ORIGIN}"], networks: [127.0.0.0/8] }
    limits: { timeout: 5m }
namespaces:
  cache: { tags: true, compress: { kind: zstd }, loader: { js: { file: loader.js } } }
  stale: { stale-if-error: 1h, loader: { js: { file: loader.js } } }
  versioned-cache: { type: versioned-cache, tags: true, loader: { js: { file: loader.js } } }
  store: { type: store }
  derived:
    tags: true
    loader:
      js: { inline: 'export const load = async (key, ctx) => [await ctx.get("cache", key), await ctx.get("store", key)]' }
      allow: { namespaces: [cache, store] }
