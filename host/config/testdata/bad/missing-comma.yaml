version: 1
namespaces:
  users: { type: cache ttl: 10m }
