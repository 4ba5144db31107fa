version: 1
watch: True
shutdown: { delay: 0 }
redis: { addresses: "redis://127.0.0.1:6379" }
limits: { max-key-bytes: 2048, max-value-bytes: 1.5 Mi }
auth:
  tokens:
    app: { sha256: "${DIGEST}", scopes: read, namespaces: a }
x-common: &common
  ttl: 1h 30m
  ttl-jitter: 0
  loader:
    js: { file: users.js }
    allow: { http: "https://api.example.com" }
namespaces:
  a: *common
  b:
    <<: *common
    codec: raw
    absent-ttl: 0
  c: {}
