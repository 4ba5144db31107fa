# Routes with rules, as 0.4.0 has them.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
auth:
  tokens: # the token equals its name
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], namespaces: ["*"], scopes: [read, write, admin] }
defaults:
  ttl: 1h
  lease-ttl: 10m
  loads: { timeout: 5m }
  loader: { limits: { timeout: 5m } }
routes:
  - path: "/products/{id}"
    namespace: shop
    ttl: { override: "${LIFETIME}", status: { 404: 10m } }
    tags: [products, "product:{id}"]
    query: { ignore: ["utm_*"], sort: true }
    cookies: { ignore: ["_ga*"], bypass: [session], key: [currency] }
    vary: [X-Api-Version]
  - { path: "/orders/{id}", namespace: shop, invalidates: ["product:{id}"] }
  - { path: "/carts/{shop}", namespace: carts, key: "{shop}", loader-headers: [X-User] }
namespaces:
  shop:
    loader: { http: { origin: "${ORIGIN}" } }
  carts:
    tags: true
    loader:
      js: { inline: 'export const load = (shop, ctx) => ctx.headers["x-user"] + " " + crypto.randomUUID()' }
