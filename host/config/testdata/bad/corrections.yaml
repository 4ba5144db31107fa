version: 1
watch: yes
limits: { max-value-bytes: 64M, max-key-bytes: 1.5 }
auth:
  tokens:
    app:
      sha256: ${DIGEST}
      scopes: read, write
      namespaces: userz
namespaces:
  userProfiles: { ttl: never, rate-limit: 100 }
  users: { ttl: "${TTL:5m}", max-ttl: "${env:TTL}" }
  orders: { loader: { process: { file: files/program, dev: true, args: --port 1 } } }
