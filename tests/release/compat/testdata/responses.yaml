# Loaders whose values are HTTP responses, as 0.3.0 has them.
version: 1
listen:
  http: { address: "${HTTP}" }
  proxy: { address: "${PROXY}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
auth:
  tokens: # the token equals its name
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], namespaces: ["*"], scopes: [read] }
defaults:
  ttl: 1h
  absent-ttl: 1h
  lease-ttl: 10m
  loads: { timeout: 5m }
  loader: { limits: { timeout: 5m } }
routes:
  - { path: /, namespace: proxied }
  - { path: "/scripted/{status}", namespace: scripted, key: "{status}" }
namespaces:
  proxied:
    compress: { kind: zstd }
    loader: { http: { origin: "${ORIGIN}" } }
  scripted:
    loader:
      js:
        inline: |
          export const load = (key) => new Response("status " + key, { status: +key, headers: { location: "/plain", "x-catalog": "winter" } })
