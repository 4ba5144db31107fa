# Both builds read this file, in both regions. servicetest.Fleet replaces the placeholders.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}" }
redis: { $redis }
region: { $region, home: eu, position-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: state, compile-timeout: 1m }
auth:
  tokens:
    operator: { sha256: $digest(operator), namespaces: ["*"], scopes: [read, write, admin, deploy] }
    peer: { sha256: $digest(peer), scopes: [replicate, replicate-tenants] }
tenants:
  plans:
    basic:
      defaults: { ttl: 1h, lease-ttl: 10m, loads: { timeout: 5m }, loader: { limits: { timeout: 5m } } }
      allow: { hosts: ["{tenant}.example.com"] }
defaults:
  ttl: 1h
  lease-ttl: 10m
  lease-wait: 1m
  loads: { timeout: 5m }
  loader:
    settings: { origin: "${ORIGIN}" }
    allow: { http: ["${ORIGIN}"], networks: [127.0.0.0/8] }
    limits: { timeout: 5m }
namespaces:
  cache: { tags: true, compress: { kind: zstd }, loader: { js: { file: "${LOADER}" } } }
  versioned-cache: { type: versioned-cache }
  store: { type: store }
  set-store: { type: set-store }
  derived:
    tags: true
    loader:
      js: { inline: 'export const load = async (key, ctx) => [await ctx.get("cache", key), await ctx.get("store", key)]' }
      allow: { namespaces: [cache, store] }
  pages: { loader: { http: { origin: "${ORIGIN}", default-ttl: 1h } } }
  handler:
    loader:
      js: { inline: 'export default { fetch: (request, env) => fetch(env.origin + new URL(request.url).pathname) }' }
routes:
  - { host: pages.test, path: "/{path...}", namespace: pages }
  - { host: handler.test, path: "/{path...}", namespace: handler }
