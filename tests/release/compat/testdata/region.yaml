# One of two regions, as 0.3.0 has them.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s, timeout: "${SHUTDOWN_TIMEOUT}" }
auth:
  tokens:
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], namespaces: ["*"], scopes: [read, write, admin] }
    peer: { sha256: "${PEER_SHA256}", scopes: [replicate] }
defaults: { ttl: 1h }
namespaces:
  keyed: { type: cache }
  whole: { type: cache }
  tagged: { type: cache, tags: true }
  versioned: { type: versioned-cache }
region:
  name: "${REGION}"
  position-timeout: 20s
  peers:
    PEER: { url: "http://${PEER_ADDRESS}", token: "${PEER_TOKEN}" }
