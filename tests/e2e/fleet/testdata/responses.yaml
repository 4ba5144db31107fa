version: 1
listen:
  http: { address: "${HTTP}" }
  resp: { address: "${RESP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: "${REDIS}", command-timeout: 20s, eviction-policy: warn }
defaults:
  ttl: 1h
  absent-ttl: 10m
  lease-ttl: 5m
  lease-wait: 1m
  loads: { timeout: 2m }
  local: { max-age: 1h }
  loader:
    settings: { origin: "${ORIGIN}" }
    allow: { http: ["${ORIGIN}"], networks: [127.0.0.0/8] }
    limits: { timeout: 2m }
namespaces:
  api:
    loader:
      js: { inline: 'export const load = (key, ctx) => fetch(ctx.settings.origin + "/" + key, { redirect: "manual" })' }
  reader:
    loader:
      js: { inline: 'export const load = (key, ctx) => ctx.get("api", key)' }
      allow: { namespaces: [api] }
  pair: { type: join, left: api, right: api, on: { pointer: /id } }
  plain: { codec: raw }
  store: { type: store, codec: string }
