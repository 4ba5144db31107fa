# An HTTP cache whose every read goes to Redis. Tests may append namespaces.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
routes: [{ path: /, namespace: site }]
namespaces:
  site:
    local: { enabled: false }
    lease-ttl: 10m
    loads: { timeout: 5m }
    loader: { http: { origin: "${ORIGIN}" }, limits: { timeout: 5m } }
