# The peer of monitored.yaml.
version: 1
listen: { http: { address: "${HTTP}" } }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: the-key-of-both-regions, dir: "${STATE}" }
auth:
  tokens:
    operator: { sha256: "${OPERATOR_SHA256}", scopes: [replicate, replicate-tenants] }
tenants: { plans: { basic: {} } }
region: { name: us, home: eu, peers: { eu: { url: "http://${PEER}", token: operator } } }
