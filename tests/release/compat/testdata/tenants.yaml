# Deployments, quotas and logs, which the first release does not have.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
auth:
  tokens: # the token equals its name
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], namespaces: ["*"], scopes: [read, write, admin, deploy] }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: "${DEPLOY_DIR}", max-bytes: 4KiB, compile-timeout: 1m }
defaults:
  ttl: 1h
  loads: { timeout: 5m }
  loader: { limits: { timeout: 5m } }
namespaces:
  deployed:
    loader: { deployable: true, js: { inline: 'export const load = () => "configured"' } }
  talkative:
    tags: true
    lease-ttl: 10m # a ticket must outlast the compilations of a busy machine
    loader:
      js: { inline: 'export const load = (key) => { console.warn("loading " + key); throw new Error("no row " + key) }' }
  metered: { type: store, storage: { max-bytes: 64KiB } }
