# The test replaces "js: {}" with the code of a fixture, and appends the grants of the last loader.
version: 1
listen:
  http: { address: "${HTTP}" }
  proxy: { address: "${PROXY}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
auth:
  tokens: # the token equals its name
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], namespaces: ["*"], scopes: [read, write, deploy] }
defaults: { ttl: 1h, absent-ttl: 1h, ttl-jitter: "off", lease-ttl: 10m, loads: { timeout: 5m } }
namespaces:
  orgs: { type: store, codec: raw }
  versioned:
    type: versioned-cache
    codec: raw
    loader:
      js: {}
      limits: { timeout: 5m, max-memory: 256MiB }
  fixture:
    codec: raw
    tags: true
    loader:
      js: {}
      settings: { table: users }
      secrets: { api-key: { value: open-sesame, expose: true } }
      limits: { timeout: 5m, max-memory: 256MiB }
