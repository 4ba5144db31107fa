version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}" }
redis: { mode: sentinel, addresses: ["${SENTINEL}"], sentinel: { master: mymaster } }
region: { name: "${REGION}", home: eu, peers: { PEER: { url: "http://${PEER_ADDRESS}", token: "${PEER_TOKEN}" } } }
shutdown: { delay: 0s }
deploy: { key: the-key-that-all-regions-share, dir: "${STATE}", max-per-minute: 600 }
limits: { max-scans-per-minute: 600 }
auth:
  tokens:
    operator: { sha256: "${OPERATOR_DIGEST}", scopes: [admin] }
    peer: { sha256: "${PEER_DIGEST}", scopes: [replicate, replicate-tenants] }
tenants:
  plans:
    basic:
      allow: { http: "${ORIGIN}", networks: 127.0.0.0/8, hosts: ["{tenant}.example.com"], purge: true }
      max: { loader: { limits: { timeout: 30s } } }
