# Tenants that are created through the API, as 0.3.0 has them.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: "${DEPLOY_KEY}", previous-key: "${PREVIOUS_KEY}", dir: "${DEPLOY_DIR}", compile-timeout: 1m }
tenants:
  plans:
    basic:
      defaults: { ttl: 1h, lease-ttl: 10m, loads: { timeout: 5m }, loader: { limits: { timeout: 5m } } }
      allow: { http: ["${ORIGIN}"], networks: [127.0.0.0/8], hosts: ["{tenant}.example.com"] }
auth:
  tokens: # the token equals its name
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], scopes: [admin] }
