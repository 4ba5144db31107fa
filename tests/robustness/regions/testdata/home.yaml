# A region with a home region. The test appends the region section.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}" }
redis: { addresses: "${REDIS}", command-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: the-key-that-all-regions-share, dir: "${STATE}" }
auth:
  tokens:
    client: { sha256: "${CLIENT_DIGEST}", namespaces: ["*"], scopes: [admin, read] }
    peer: { sha256: "${PEER_DIGEST}", scopes: [replicate, replicate-tenants] }
    log-only: { sha256: "${LOG_DIGEST}", scopes: [replicate] }
tenants:
  plans:
    basic: { allow: { http: "${ORIGIN}", networks: 127.0.0.0/8, hosts: [shop.example.com] } }
