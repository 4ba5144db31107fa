version: 1
redis:
  addresses: ["${REDIS}"]
  password: "${file:files/none}"
  username: "${file:files/zero}"
  key-prefix: "${1x}"
limits: { max-key-bytes: "${NUL}" }
namespaces:
  users:
    type: cache
    ttl: ${TTL}
    absent-ttl: ${TTL
    max-ttl: ${BARE}
