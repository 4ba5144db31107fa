# Caches whose invalidations are logged and whose keys are sampled, as in 0.5.0.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
auth:
  tokens: # the token equals its name
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], namespaces: ["*"], scopes: [read, write, admin] }
defaults: { ttl: 1h, ttl-jitter: "off" }
namespaces:
  logged: { type: cache, tags: true }
  sampled:
    lease-ttl: 10m
    loads: { timeout: 5m }
    loader:
      js: { inline: 'export const load = (key, ctx) => ctx.value(key, key.startsWith("brief") ? { ttl: "1s" } : {})' }
      limits: { timeout: 5m }
